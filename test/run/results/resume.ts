/** Runs the steps that have no pass that counts for this tree, and describes what is known about all steps. */
import { type CleanUp, runScript, say, VITEST } from '../test-run.ts';
import { type Result, resultSchema } from './result.ts';
import type { Summary, TreeResults } from './tree-results.ts';

const MAX_DETAIL_LENGTH = 300;

/** `options` are vitest's. */
export async function resumeTestFiles(
  results: TreeResults,
  files: readonly string[],
  { options, env = process.env }: { readonly options: readonly string[]; readonly env?: NodeJS.ProcessEnv },
): Promise<void> {
  const pending = results.pending(files);
  if (pending.length < files.length)
    say(`${files.length - pending.length} of ${files.length} files have passed already. --again runs them again.`);
  const [last] = pending.slice(-1);
  if (last === undefined) return;
  const reported: Result[] = [];
  const onMessage = (message: unknown) => {
    const result = resultSchema.parse(message);
    reported.push(result);
    results.add(result);
  };
  const hasPassed = await runScript([...VITEST, ...options, ...pending], { env, onMessage });
  if (hasPassed || reported.some(({ outcome }) => outcome === 'failed')) return;
  const unfinished = pending.find((file) => !reported.some(({ name }) => name === file));
  if (unfinished !== undefined)
    results.add({ name: unfinished, outcome: 'failed', detail: 'vitest failed before this file had ended' });
  else if (reported.every(({ outcome }) => outcome === 'passed'))
    results.add({ name: last, outcome: 'failed', detail: 'vitest failed after all files had passed' });
}

/** Cleans up, and returns the failures to do so on this tree. They count like those of any other step. */
export async function recordCleanUp(results: TreeResults, cleanUp: CleanUp): Promise<Summary['failures']> {
  const name = 'clean-up';
  if (await cleanUp()) results.add({ name, outcome: 'passed', detail: '' });
  else results.add({ name, outcome: 'failed', detail: 'the tests may have left processes or files behind' });
  return results.summarize([name]).failures;
}

/** The exit code is the result, unless the script reports one itself. */
export async function resumeScript(results: TreeResults, name: string, words: readonly string[]): Promise<void> {
  if (results.pending([name]).length === 0) return;
  say(`\n> ${words.join(' ')}`);
  const reported: Result[] = [];
  const hasPassed = await runScript(words, { onMessage: (message) => reported.push(resultSchema.parse(message)) });
  const own = reported.findLast(({ outcome }) => hasPassed === (outcome === 'passed'));
  const detail = own?.detail ?? (hasPassed ? '' : `node ${words.join(' ')}`);
  results.add({ name, outcome: own?.outcome ?? (hasPassed ? 'passed' : 'failed'), detail });
}

/** One line for each failure and for each step that was skipped. */
export function problemLines({ failures, notRun }: Summary): string[] {
  const describe = ({ name, detail }: Result) => `${name}: ${detail.slice(0, MAX_DETAIL_LENGTH)}`;
  return [
    ...failures.map((one) => `FAIL ${describe(one)}${one.hasPassedSince ? ' (passed when it was run again)' : ''}`),
    ...notRun.filter(({ detail }) => detail !== '').map((one) => `not run ${describe(one)}`),
  ];
}

/** A step that has failed and then passed counts as failed. */
export function countsOf({ passed, failures, notRun }: Summary): string {
  const failed = new Set(failures.map(({ name }) => name));
  const count = (all: readonly Result[]) => all.filter(({ name }) => !failed.has(name)).length;
  return `${count(passed)} passed, ${failed.size} failed, ${count(notRun)} not run`;
}

/** What the reader must know about the stored results. */
export function noticeLines(results: TreeResults, { failures }: Summary): string[] {
  return [
    results.isIncomplete && 'Some results were not stored: the tree changed during the run, or git cannot list it.',
    failures.some(({ hasPassedSince }) => hasPassedSince) &&
      `A failure counts until a file changes that can affect its step. If its cause was outside the tree, delete its line in ${results.path}.`,
  ].filter((line) => line !== false);
}
