/** Keeps one vitest running in a sandbox. Each request runs in a fresh worker, which loads the sources again. */
import { join, relative, resolve } from 'node:path';
import { BaseSequencer, createVitest, type TestSpecification } from 'vitest/node';
import { killProcessTree } from './process-tree.ts';

/** Files in the order in which they run. Without `testIds`, all tests of the file run. */
export type RunRequest = readonly { readonly file: string; readonly testIds?: string[] }[];

export interface PassedTest {
  readonly id: string;
  readonly file: string;
  readonly name: string;
  readonly cpuSeconds: number;
  readonly wallSeconds: number;
  readonly hits: readonly string[];
}

export interface Failure {
  readonly kind: 'test' | 'error' | 'cpuLimit' | 'memoryLimit' | 'idleLimit';
  readonly testId?: string;
  readonly message: string;
}

export interface RunResult {
  readonly passed: readonly PassedTest[];
  readonly failure: Failure | null;
}

class RequestOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return files;
  }
}

const isMeasuring = process.argv.includes('--measure');
const starting = createVitest({
  config: false,
  watch: false,
  cache: false,
  reporters: [{}],
  bail: 1,
  isolate: false,
  maxWorkers: 1,
  // A busy machine must not fail a test. The sandbox detects hangs.
  testTimeout: 0,
  hookTimeout: 0,
  expect: { poll: { timeout: 3_600_000 } },
  experimental: { viteModuleRunner: false, nodeLoader: false },
  sequence: { sequencer: RequestOrder },
  setupFiles: ['../../run/equal-bytes.ts', ...(isMeasuring ? ['measure-tests.ts'] : [])].map((file) =>
    join(import.meta.dirname, file),
  ),
}).then(async (vitest) => (await vitest.standalone(), vitest));

async function run(request: RunRequest): Promise<RunResult> {
  const vitest = await starting;
  vitest.state.filesMap.clear();
  vitest.state.idMap.clear();
  const { testModules, unhandledErrors } = await vitest.runTestSpecifications(
    request.map(({ file, ...filter }) => vitest.getRootProject().createSpecification(resolve(file), filter)),
  );
  const passed = testModules
    .flatMap(({ children }) => [...children.allTests('passed')])
    .map((test) => ({
      id: test.id,
      file: relative('.', test.module.moduleId),
      name: test.fullName,
      wallSeconds: (test.diagnostic()?.duration ?? 0) / 1000,
      ...(test.meta().measured ?? { cpuSeconds: 0, hits: [] }),
    }));
  const [failed] = testModules.flatMap(({ children }) => [...children.allTests('failed')]);
  if (failed) {
    const message = `${failed.module.relativeModuleId} > ${failed.fullName}: ${failed.result().errors?.[0]?.message}`;
    return { passed, failure: { kind: 'test', testId: failed.id, message } };
  }
  const suites = testModules.flatMap((module) => [module, ...module.children.allSuites()]);
  const [error] = [...suites.flatMap((suite) => suite.errors()), ...unhandledErrors];
  return { passed, failure: error ? { kind: 'error', message: JSON.stringify(error, ['name', 'message']) } : null };
}

process.on('message', (request: RunRequest) => void run(request).then((result) => process.send?.(result)));
process.on('disconnect', () => killProcessTree(process.pid));
