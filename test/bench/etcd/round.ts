/** One round: every contestant gets a new cluster, and each row is measured on all of them before the next row begins. */
import { setTimeout as sleep } from 'node:timers/promises';
import { measureLoad } from '../load/measure.ts';
import { atRest, type BenchCluster, leaderOf, warmedUp } from '../node/clusters.ts';
import { rotated } from '../paired.ts';
import type { Contestant } from './contestants.ts';
import type { Measurement } from './results.ts';
import { INITIAL_OBJECTS, quietScaleOf, type Row, type Workload } from './rows.ts';

const START_DEADLINE_MS = 90_000;
/** Idle rows are measured at least this long after a cluster's start. */
const IDLE_AFTER_MS = 45_000;
const REST_DEADLINE_MS = 90_000;

interface RoundOptions {
  readonly round: number;
  readonly rows: readonly Row[];
  readonly scale: number;
  /** All nodes have run for this long before the first row. */
  readonly ageMs: number;
  /** Receives each cluster, and closes them. */
  readonly cleanup: AsyncDisposableStack;
}

export async function* measureRound(
  contestants: readonly Contestant[],
  { round, rows, scale, ageMs, cleanup }: RoundOptions,
): AsyncGenerator<Measurement> {
  const entrants: { title: string; cluster: BenchCluster; startedAtMs: number }[] = [];
  // One after the other, because a node warms up only while its host is idle.
  for (const { title, start } of rotated(contestants, round)) {
    const starting = start();
    cleanup.defer(() => starting.then((cluster) => cluster.close()).catch(() => {}));
    const cluster = await starting;
    entrants.push({ title, cluster, startedAtMs: await prepare(cluster, scale) });
  }
  for (const { startedAtMs } of entrants) await sleep(Math.max(0, startedAtMs + ageMs - performance.now()));
  let pass = 0;
  for (const [workload, sharing] of Map.groupBy(rows, (row) => row.workload)) {
    const isIdle = sharing.some((row) => row.isIdle);
    for (const { title, cluster, startedAtMs } of rotated(entrants, pass++)) {
      if (isIdle) await sleep(Math.max(0, startedAtMs + IDLE_AFTER_MS * quietScaleOf(scale) - performance.now()));
      const beganMs = performance.now();
      const result = await measure(cluster, workload, scale);
      const seconds = (performance.now() - beganMs) / 1000;
      yield { contestant: title, round, rows: sharing.map(({ name }) => name), seconds, ...result };
    }
  }
}

/** Gives the cluster data, and then new processes that have served no read or write. Returns the time of their start. */
async function prepare(cluster: BenchCluster, scale: number): Promise<number> {
  await measureLoad(cluster, 'create', Math.ceil(INITIAL_OBJECTS * scale));
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of cluster.nodes) node.start();
  await leaderOf(cluster, START_DEADLINE_MS);
  const startedAtMs = performance.now();
  await warmedUp(cluster, quietScaleOf(scale));
  return startedAtMs;
}

/** Also waits for the work that the nodes do afterwards, so that no other measurement pays for it. */
async function measure(
  cluster: BenchCluster,
  workload: Workload,
  scale: number,
): Promise<Pick<Measurement, 'figures' | 'error'>> {
  const result = await workload(cluster, scale).then(
    (figures) => ({ figures }),
    (error: Error) => {
      revive(cluster);
      return { figures: {}, error: error.message };
    },
  );
  if (await atRest(cluster.nodes, REST_DEADLINE_MS)) return result;
  return { error: `the nodes were still busy after ${REST_DEADLINE_MS / 1000} s`, ...result };
}

/** A failed workload may have left a node killed or paused. */
function revive({ nodes }: BenchCluster): void {
  for (const node of nodes)
    if (node.hasEnded()) node.start();
    else process.kill(node.pid(), 'SIGCONT');
}
