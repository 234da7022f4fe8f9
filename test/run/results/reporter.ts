/** Reports each test file's result to the run as soon as the file has ended. */
import type { Reporter, TestModule, TestRunEndReason, Vitest } from 'vitest/node';
import { skipReasonsIn } from '../count-reporter.ts';
import { type Result, reportResult } from './result.ts';

interface UnhandledError {
  readonly message?: string;
  readonly VITEST_TEST_PATH?: string;
}

const firstLine = (error: { readonly message?: string } | undefined) => error?.message?.split('\n', 1)[0] ?? '';

export default class ResultReporter implements Reporter {
  #unhandledErrors: () => readonly UnhandledError[] = () => [];
  readonly #reported = new Set<UnhandledError>();
  readonly #running = new Set<TestModule>();

  onInit({ state }: Vitest): void {
    this.#unhandledErrors = () => state.getUnhandledErrors() as UnhandledError[];
  }

  onTestModuleQueued(module: TestModule): void {
    this.#running.add(module);
  }

  async onTestModuleEnd(module: TestModule): Promise<void> {
    for (const other of this.#running) if (other.moduleId === module.moduleId) this.#running.delete(other);
    // Vitest calls a file passed although it has thrown outside its tests, and says so only at the end of the run.
    const uncaught = this.#unhandledErrors().filter((error) => error.VITEST_TEST_PATH === module.moduleId);
    for (const error of uncaught) this.#reported.add(error);
    await reportResult({ name: module.relativeModuleId, ...outcomeOf(module, uncaught[0]) });
  }

  /** The remaining errors came after their file had ended, or from a worker that has died. */
  async onTestRunEnd(modules: readonly TestModule[], _: unknown, reason: TestRunEndReason): Promise<void> {
    if (reason === 'interrupted') return;
    for (const error of this.#unhandledErrors().filter((one) => !this.#reported.has(one))) {
      const own = modules.filter(({ moduleId }) => moduleId === error.VITEST_TEST_PATH);
      const suspects = [own, [...this.#running], modules.slice(-1)].find(({ length }) => length > 0) ?? [];
      for (const { relativeModuleId: name } of suspects)
        await reportResult({ name, outcome: 'failed', detail: `unhandled error: ${firstLine(error)}` });
    }
  }
}

function outcomeOf(module: TestModule, uncaught: UnhandledError | undefined): Omit<Result, 'name'> {
  const [failed] = module.children.allTests('failed');
  if (failed) return { outcome: 'failed', detail: `${failed.name}: ${firstLine(failed.result().errors?.[0])}` };
  if (uncaught) return { outcome: 'failed', detail: `unhandled error: ${firstLine(uncaught)}` };
  const [ofHook] = [module, ...module.children.allSuites()].flatMap((part) => part.errors());
  if (!module.ok()) return { outcome: 'failed', detail: firstLine(ofHook) };
  const [skipped] = skipReasonsIn(module);
  if (skipped !== undefined) return { outcome: 'notRun', detail: `skipped: ${skipped}` };
  const [unfinished] = module.children.allTests('pending');
  return unfinished
    ? { outcome: 'failed', detail: `${unfinished.name}: did not end` }
    : { outcome: 'passed', detail: '' };
}
