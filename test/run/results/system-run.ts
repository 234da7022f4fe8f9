/** Runs system test files, and closes with a summary that includes the earlier runs on this tree. */
import { ALLOW_SKIPS } from '../skips.ts';
import { say } from '../test-run.ts';
import { countsOf, noticeLines, problemLines, resumeTestFiles } from './resume.ts';
import type { TreeResults } from './tree-results.ts';

/** `options` are vitest's. Says whether all files have passed, and none has ever failed on this tree. */
export async function runSystemTests(
  results: TreeResults,
  files: readonly string[],
  options: readonly string[],
): Promise<boolean> {
  await resumeTestFiles(results, files, { options });
  const summary = results.summarize(files);
  for (const line of [...problemLines(summary), ...noticeLines(results, summary)]) say(line);
  say(`Files on this tree: ${countsOf(summary)}`);
  const allowsSkips = process.env[ALLOW_SKIPS] === '1';
  return summary.failures.length === 0 && summary.notRun.every(({ detail }) => allowsSkips && detail !== '');
}
