/**
 * Prints the cause of a failure at once, because a run may go on for half an hour. Closes the run with what was skipped and why,
 * and one line that tools can read: `N passed, N failed, N skipped`.
 */
import { dirname } from 'node:path/posix';
import type { Reporter, TestCase, TestModule, TestSuite } from 'vitest/node';
import { filesThatNeedLinux } from './groups.ts';

export default class CountReporter implements Reporter {
  onTestModuleEnd(module: TestModule): void {
    const ofHooks = [module, ...module.children.allSuites()].flatMap((part) => part.errors());
    const ofTests = [...module.children.allTests('failed')].flatMap((test) => test.result().errors ?? []);
    for (const { stack, message, diff = '' } of [...ofHooks, ...ofTests])
      process.stdout.write(`failed in ${module.relativeModuleId}: ${stack ?? message}\n${String(diff)}\n`);
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    const states = modules.flatMap((module) => [...module.children.allTests()].map(stateOf));
    const count = (state: string) => states.filter((found) => found === state).length;
    // A file that does not load, or a hook that fails, fails without a failed test.
    const brokenFiles = modules.filter((module) => module.state() === 'failed' && !hasFailedTest(module)).length;
    process.stdout.write(`\n${describeSkipped(modules)}`);
    for (const [folder, files] of Map.groupBy(filesThatNeedLinux, (file) => dirname(file).split('/', 2).join('/')))
      process.stdout.write(`skipped in ${folder}, for want of Linux: ${files.length} of its test files\n`);
    process.stdout.write(
      `${count('passed')} passed, ${count('failed') + brokenFiles} failed, ${count('skipped')} skipped\n`,
    );
  }
}

function stateOf(test: TestCase): string {
  return test.result().state;
}

function hasFailedTest(module: TestModule): boolean {
  return [...module.children.allTests('failed')].length > 0;
}

/** A line for each reason, with how many tests it keeps from running. */
function describeSkipped(modules: readonly TestModule[]): string {
  const counts = new Map<string, number>();
  for (const module of modules) {
    const skipped = [...module.children.allTests('skipped')];
    const told = skipped.map(reasonOf);
    const ofFile = told.find((reason) => reason !== null) ?? `${module.relativeModuleId}, ${skipped[0]?.name}`;
    for (const reason of told) counts.set(reason ?? ofFile, (counts.get(reason ?? ofFile) ?? 0) + 1);
  }
  return [...counts].map(([reason, tests]) => `skipped ${tests}: ${reason}\n`).join('');
}

/** As it is told where a test skips itself, in its name, or in the name of a group that it is in: "skipped: …". */
function reasonOf(test: TestCase): string | null {
  const result = test.result();
  const texts = [(result.state === 'skipped' && result.note) || ''];
  for (let part: TestCase | TestSuite | TestModule = test; part.type !== 'module'; part = part.parent)
    texts.push(part.name);
  const reasons = texts.flatMap((text) => /^skipped: (.+)$|\(skipped: (.+)\)$/.exec(text)?.slice(1) ?? []);
  return reasons.find((reason) => reason !== undefined) ?? (texts[0] || null);
}
