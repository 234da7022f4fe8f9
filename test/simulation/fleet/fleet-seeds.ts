/** Plays seeds of the simulated fleet in worker threads. */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { Broken } from './story.ts';

/**
 * From this seed on, a third of the seeds open with an interrupted recovery, and another third have a pair. Lower seeds
 * keep the days that tests pin.
 */
export const FIRST_FRESH_SEED = 1_000_000_000;
const PAIR_EVERY = 3;

export const hasPair = (seed: number) => seed >= FIRST_FRESH_SEED && (seed - FIRST_FRESH_SEED) % PAIR_EVERY === 0;

export interface FleetJob {
  readonly seed: number;
  /** The guard to switch off. */
  readonly control: string | null;
  /** The kind of action that operators give most of the time. */
  readonly action?: string | undefined;
  /** Tell every step and script too. */
  readonly hasTrace: boolean;
}

export interface FleetOutcome {
  readonly seed: number;
  readonly violation: Broken | null;
  readonly seen: Readonly<Record<string, number>>;
  readonly virtualMs: number;
  readonly lines: readonly string[];
}

export interface FleetRange extends Partial<FleetJob> {
  readonly seed: number;
  readonly count: number;
  /** No more seeds are begun once this many have failed, or this many milliseconds have passed. */
  readonly maxFailures?: number;
  readonly forMs?: number;
  /** The seeds without a pair are left out, and do not count. */
  readonly isPairsOnly?: boolean;
}

/** Most of a seed's objects then die before their first collection. */
const resourceLimits = { maxYoungGenerationSizeMb: 192 };

export type FleetSeeds = Awaited<ReturnType<typeof startFleetSeeds>>;

export async function startFleetSeeds(threads: number) {
  const workers = Array.from(
    { length: threads },
    () => new Worker(new URL('./fleet-worker.ts', import.meta.url), { resourceLimits }),
  );
  const [controls = []] = await Promise.all(workers.map((worker) => answerOf<string[]>(worker)));
  return {
    controls,
    run: (range: FleetRange) => run(workers, range),
    close: () => Promise.all(workers.map((worker) => worker.terminate())),
  };
}

/** In the order of the seeds. */
async function run(workers: readonly Worker[], range: FleetRange): Promise<FleetOutcome[]> {
  const { count, control = null, hasTrace = false, maxFailures = 1, forMs = Number.POSITIVE_INFINITY } = range;
  const endMs = performance.now() + forMs;
  const outcomes: FleetOutcome[] = [];
  let [begun, failures] = [0, 0];
  let next = range.isPairsOnly ? Math.max(range.seed, FIRST_FRESH_SEED) : range.seed;
  const work = async (worker: Worker) => {
    while (begun < count && failures < maxFailures && performance.now() < endMs) {
      while (range.isPairsOnly && !hasPair(next)) next += 1;
      begun += 1;
      worker.postMessage({ seed: next++, control, action: range.action, hasTrace } satisfies FleetJob);
      const outcome = await answerOf<FleetOutcome>(worker);
      if (outcome.violation !== null) failures += 1;
      outcomes.push(outcome.violation === null && !hasTrace ? { ...outcome, lines: [] } : outcome);
    }
  };
  await Promise.all(workers.map(work));
  return outcomes.toSorted((one, other) => one.seed - other.seed);
}

async function answerOf<T>(worker: Worker): Promise<T> {
  return (await once(worker, 'message'))[0] as T;
}
