/** Finds the tests that a mutant can affect, and runs them, likeliest and cheapest first, until one fails. */
import { type Mutant, mutatedSource } from './mutants.ts';
import { probedSource } from './probed-source.ts';
import type { Sandbox } from './sandbox.ts';
import type { Failure, PassedTest, RunResult } from './vitest-host.ts';

export interface Verdict {
  /** `unreached`: no test runs the code with values for which the mutant differs. `overBudget`: some tests were left out. */
  readonly status: 'caught' | 'survived' | 'unreached' | 'overBudget';
  readonly failure?: Failure;
}

interface TrialOptions {
  readonly tests: readonly PassedTest[];
  readonly lastFiles: readonly string[];
  readonly budgetCpuSeconds: number;
}

const BASELINE_LIMITS = { cpuSeconds: 1200, idleSeconds: 300 };
/** Vitest runs a file's tests in their written order, so expensive tests wait for a later run. */
const FIRST_STAGE_CPU_SECONDS = 0.8;

/** Runs the unmutated tests with probes, each file in its own worker. Throws if a test fails. */
export function measureTests(sandbox: Sandbox, files: readonly string[], mutants: readonly Mutant[]) {
  const byFile = [...Map.groupBy(mutants, ({ file }) => file)];
  const probed = new Map(byFile.map(([file, own]) => [file, probedSource(sandbox.read(file), own)]));
  return sandbox.withFiles(probed, async () => {
    const tests: PassedTest[] = [];
    sandbox.setMeasuring(true);
    for (const file of files) {
      const { passed, failure } = await sandbox.run([{ file }], BASELINE_LIMITS);
      if (failure) throw new Error(`${file} fails without a mutant: ${failure.message}`);
      tests.push(...passed);
    }
    sandbox.setMeasuring(false);
    return tests;
  });
}

export class Trial {
  /** Tests that fail when they run alone without a mutant. Their failures do not count. */
  readonly unreliable = new Set<PassedTest>();
  readonly #options: TrialOptions;
  readonly #caught = new Map<PassedTest, Mutant[]>();

  constructor(options: TrialOptions) {
    this.#options = options;
  }

  async judge(mutant: Mutant, sandbox: Sandbox): Promise<Verdict> {
    const tests = this.#orderedTests(mutant);
    if (tests.length === 0) return { status: 'unreached' };
    const stages = inStages(tests, this.#options.budgetCpuSeconds);
    const mutated = new Map([[mutant.file, mutatedSource(mutant)]]);
    for (const stage of stages) {
      const { failure } = await sandbox.withFiles(mutated, () => runTests(sandbox, stage));
      if (!failure) continue;
      const test = stage.find(({ id }) => id === failure.testId);
      if (test && !this.#caught.has(test) && (await runTests(sandbox, [test])).failure) {
        this.unreliable.add(test);
        return this.judge(mutant, sandbox);
      }
      if (test) this.#caught.set(test, [...(this.#caught.get(test) ?? []), mutant]);
      return { status: 'caught', failure: { ...failure, message: failure.message.slice(0, 300) } };
    }
    return { status: stages.flat().length < tests.length ? 'overBudget' : 'survived' };
  }

  #orderedTests({ id, file }: Mutant): PassedTest[] {
    const isLast = (test: PassedTest) => Number(this.#options.lastFiles.includes(test.file));
    const cost = (test: PassedTest) => {
      const caughtNearby = this.#caught.get(test)?.filter((other) => other.file === file).length ?? 0;
      const isOwnTest = test.file === file.replace(/\.ts$/, '.test.ts');
      return (test.cpuSeconds + 0.02) / (1 + 2 * caughtNearby + (isOwnTest ? 4 : 0));
    };
    return this.#options.tests
      .filter((test) => test.hits.includes(id) && !this.unreliable.has(test))
      .sort((a, b) => isLast(a) - isLast(b) || cost(a) - cost(b));
  }
}

/** Groups the tests that fit the budget into runs, each of which may cost five times as much as all before it. */
function inStages(tests: readonly PassedTest[], budgetCpuSeconds: number): PassedTest[][] {
  const stages: PassedTest[][] = [];
  let total = 0;
  let stageEnd = -1;
  for (const test of tests) {
    if (total + test.cpuSeconds > budgetCpuSeconds) continue;
    total += test.cpuSeconds;
    if (total > stageEnd) {
      stages.push([]);
      stageEnd = Math.max(FIRST_STAGE_CPU_SECONDS, 5 * stageEnd, total);
    }
    stages.at(-1)?.push(test);
  }
  return stages;
}

function runTests(sandbox: Sandbox, tests: readonly PassedTest[]): Promise<RunResult> {
  const byFile = [...Map.groupBy(tests, ({ file }) => file)];
  return sandbox.run(
    byFile.map(([file, own]) => ({ file, testIds: own.map(({ id }) => id) })),
    {
      cpuSeconds: tests.reduce((total, test) => total + 3 * test.cpuSeconds, 5 + byFile.length / 4),
      idleSeconds: tests.reduce((total, test) => total + Math.max(0, test.wallSeconds - test.cpuSeconds), 5),
    },
  );
}
