/**
 * Prints the cause of a failure at once, because a run may go on for half an hour, and a line for each part that has ended.
 * Closes the run with what was skipped and why, and one line that tools can read: `N passed, N failed, N skipped`. A skip
 * counts as a failure unless SYNOD_ALLOW_SKIPS is set.
 */
import { dirname } from 'node:path/posix';
import type { Reporter, TestCase, TestModule, TestSpecification, TestSuite, Vitest } from 'vitest/node';
import { filesThatNeedLinux } from './groups.ts';
import { ALLOW_SKIPS } from './skips.ts';

const SKIP_ADVICE = `A skipped test fails the run. Run "npm run test:setup" and the tests as root, or accept skips with ${ALLOW_SKIPS}=1.`;

const say = (line: string) => void process.stdout.write(`${line}\n`);
const testsIn = (modules: readonly TestModule[], state: 'passed' | 'failed' | 'skipped') =>
  modules.flatMap((module) => [...module.children.allTests(state)]);
/** The unit tests are several projects. */
const partOf = ({ project }: TestModule | TestSpecification) => project.name.replace(/^unit-.*/, 'unit');

export default class CountReporter implements Reporter {
  #files: readonly TestSpecification[] = [];
  readonly #ended: TestModule[] = [];
  /** vitest also calls a test skipped if its name was not asked for. */
  #namePattern: RegExp | undefined;

  onInit({ config }: Vitest): void {
    this.#namePattern = config.testNamePattern;
  }

  onTestRunStart(files: readonly TestSpecification[]): void {
    this.#files = files;
  }

  onTestModuleEnd(module: TestModule): void {
    const ofHooks = [module, ...module.children.allSuites()].flatMap((part) => part.errors());
    const ofTests = testsIn([module], 'failed').flatMap((test) => test.result().errors ?? []);
    for (const { stack, message, diff = '' } of [...ofHooks, ...ofTests])
      say(`failed in ${module.relativeModuleId}: ${stack ?? message}\n${String(diff)}`);
    this.#ended.push(module);
    const isOfPart = (other: TestModule | TestSpecification) => partOf(other) === partOf(module);
    const ended = this.#ended.filter(isOfPart);
    if (ended.length === this.#files.filter(isOfPart).length && !this.#files.every(isOfPart))
      say(
        `${ended.every((one) => one.ok()) ? 'ok  ' : 'FAIL'} ${partOf(module)} tests (${testsIn(ended, 'passed').length} passed)`,
      );
  }

  onTestRunEnd(modules: readonly TestModule[], unhandledErrors: readonly unknown[]): void {
    const allowsAll = process.env[ALLOW_SKIPS] === '1';
    // After a failed hook, its tests are skipped.
    const reasons = this.#namePattern ? [] : modules.filter((module) => module.ok()).flatMap(skipReasonsIn);
    const refused = allowsAll ? [] : reasons;
    for (const [reason, { length }] of Map.groupBy(reasons, String))
      say(`${allowsAll ? '' : 'FAIL '}skipped ${length}: ${reason}`);
    for (const [folder, files] of Map.groupBy(filesThatNeedLinux, (file) => dirname(file).split('/', 2).join('/')))
      say(`skipped in ${folder}, for want of Linux: ${files.length} of its test files`);
    if (refused.length > 0) {
      say(SKIP_ADVICE);
      process.exitCode = 1;
    }
    if (this.#namePattern && testsIn(modules, 'passed').length + testsIn(modules, 'failed').length === 0) {
      say(`FAIL no test that matches ${String(this.#namePattern)} was run`);
      process.exitCode = 1;
    }
    // A file that does not load, or a hook that fails, fails without a failed test.
    const brokenFiles = modules.filter((module) => !module.ok() && testsIn([module], 'failed').length === 0);
    const failed = testsIn(modules, 'failed').length + brokenFiles.length + unhandledErrors.length + refused.length;
    const skipped = testsIn(modules, 'skipped').length - refused.length;
    say(`${testsIn(modules, 'passed').length} passed, ${failed} failed, ${skipped} skipped`);
  }
}

/** The reason of each skipped test. One that gives none shares that of its file. */
export function skipReasonsIn(module: TestModule): string[] {
  const skipped = testsIn([module], 'skipped');
  const told = skipped.map(reasonOf);
  const ofFile = told.find((reason) => reason !== null);
  return told.map((reason) => reason ?? ofFile ?? `${module.relativeModuleId}, ${skipped[0]?.name}`);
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
