/** Reports a failure to the run at once, so that it survives an interruption, and any other result when its file ends. */
import type { Reporter, TestCase, TestModule, TestRunEndReason, TestSuite, Vitest } from 'vitest/node';
import { skipReasonsIn } from '../count-reporter.ts';
import { type Result, reportResult } from './result.ts';

interface UnhandledError {
  readonly message?: string;
  readonly VITEST_TEST_PATH?: string;
}

const firstLine = (error: { readonly message?: string } | undefined) => error?.message?.split('\n', 1)[0] ?? '';

export default class ResultReporter implements Reporter {
  /** The files that have begun, by their module IDs. */
  readonly #names = new Map<string | undefined, string>();
  readonly #running = new Set<string>();
  readonly #failed = new Set<string>();
  /** Errors that name no file, such as that of a worker that has died. */
  readonly #strayErrors: UnhandledError[] = [];

  onInit({ state }: Vitest): void {
    // Vitest calls a file passed although it has thrown outside its tests, and tells reporters only at the end of the run.
    const catchError = state.catchError.bind(state);
    state.catchError = (...details) => {
      const known = state.getUnhandledErrors().length;
      catchError(...details);
      for (const error of state.getUnhandledErrors().slice(known) as UnhandledError[]) {
        const name = this.#names.get(error.VITEST_TEST_PATH);
        if (name === undefined) this.#strayErrors.push(error);
        else void this.#fail(name, `unhandled error: ${firstLine(error)}`);
      }
    };
  }

  onTestModuleQueued({ moduleId, relativeModuleId: name }: TestModule): void {
    this.#names.set(moduleId, name);
    this.#running.add(name);
  }

  async onTestCaseResult(test: TestCase): Promise<void> {
    const { state, errors } = test.result();
    if (state === 'failed') await this.#fail(test.module.relativeModuleId, `${test.name}: ${firstLine(errors[0])}`);
  }

  async onTestSuiteResult(suite: TestSuite): Promise<void> {
    const [ofHook] = suite.errors();
    if (ofHook) await this.#fail(suite.module.relativeModuleId, firstLine(ofHook));
  }

  async onTestModuleEnd(module: TestModule): Promise<void> {
    const name = module.relativeModuleId;
    this.#running.delete(name);
    if (!this.#failed.has(name)) await reportResult({ name, ...outcomeOf(module) });
  }

  async onTestRunEnd(modules: readonly TestModule[], _: unknown, reason: TestRunEndReason): Promise<void> {
    const [error] = this.#strayErrors;
    if (reason === 'interrupted' || error === undefined) return;
    const suspects = this.#running.size > 0 ? this.#running : modules.slice(-1).map((one) => one.relativeModuleId);
    for (const name of suspects) await this.#fail(name, `unhandled error: ${firstLine(error)}`);
  }

  /** Reports only the first failure of a file. */
  async #fail(name: string, detail: string): Promise<void> {
    if (this.#failed.has(name)) return;
    this.#failed.add(name);
    await reportResult({ name, outcome: 'failed', detail });
  }
}

function outcomeOf(module: TestModule): Omit<Result, 'name'> {
  if (!module.ok()) return { outcome: 'failed', detail: firstLine(module.errors()[0]) };
  const [skipped] = skipReasonsIn(module);
  if (skipped !== undefined) return { outcome: 'notRun', detail: `skipped: ${skipped}` };
  const [unfinished] = module.children.allTests('pending');
  return unfinished
    ? { outcome: 'failed', detail: `${unfinished.name}: did not end` }
    : { outcome: 'passed', detail: '' };
}
