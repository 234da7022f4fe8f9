/** Runs system test files, and closes with a summary that includes the earlier results that still count. */
import { ALLOW_SKIPS } from '../skips.ts';
import { type CleanUp, say } from '../test-run.ts';
import { countsOf, noticeLines, problemLines, recordCleanUp, resumeTestFiles } from './resume.ts';
import type { TreeResults } from './tree-results.ts';

/** `options` are vitest's. Says whether all files have passed, and no failure counts. */
export async function runSystemTests(
  results: TreeResults,
  files: readonly string[],
  { options, cleanUp }: { readonly options: readonly string[]; readonly cleanUp: CleanUp },
): Promise<boolean> {
  await resumeTestFiles(results, files, { options });
  const ofCleanUp = await recordCleanUp(results, cleanUp);
  const ofFiles = results.summarize(files);
  const summary = { ...ofFiles, failures: [...ofFiles.failures, ...ofCleanUp] };
  for (const line of [...problemLines(summary), ...noticeLines(results, summary)]) say(line);
  say(`Files on this tree: ${countsOf(ofFiles)}`);
  const allowsSkips = process.env[ALLOW_SKIPS] === '1';
  return summary.failures.length === 0 && summary.notRun.every(({ detail }) => allowsSkips && detail !== '');
}
