/** One contestant's round: the rows in order, on a new cluster. */
import { setTimeout as sleep } from 'node:timers/promises';
import { measureLoad } from '../load/measure.ts';
import { atRest, type BenchCluster, leaderOf } from '../node/clusters.ts';
import type { Measurement } from './results.ts';
import { INITIAL_OBJECTS, type Row } from './rows.ts';

/** A Synod node has finished its warm-up this long after it begins to serve. etcd has no warm-up. */
const AFTER_START_MS = { synod: 30_000, etcd: 5000 };
const START_DEADLINE_MS = 90_000;
const MAX_REST_MS = 450;

export type Outcome = Omit<Measurement, 'contestant' | 'round'>;

/** Gives the cluster data, and then new processes that have served no read or write. */
export async function prepare(cluster: BenchCluster, scale: number): Promise<void> {
  await measureLoad(cluster, 'create', Math.ceil(INITIAL_OBJECTS * scale));
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of cluster.nodes) node.start();
  await leaderOf(cluster, START_DEADLINE_MS);
  await sleep(AFTER_START_MS[cluster.name] * scale);
}

export async function* measureRows(
  cluster: BenchCluster,
  rows: readonly Row[],
  scale: number,
): AsyncGenerator<Outcome> {
  for (const [workload, sharing] of Map.groupBy(rows, (row) => row.workload)) {
    const beganMs = performance.now();
    const result = await atRest(cluster.nodes, MAX_REST_MS)
      .then(async () => ({ figures: await workload(cluster, scale) }))
      .catch((error: Error) => ({ figures: {}, error: error.message }));
    yield { rows: sharing.map(({ name }) => name), seconds: (performance.now() - beganMs) / 1000, ...result };
    if ('error' in result) revive(cluster);
  }
}

/** A failed workload may have left a node killed or paused. */
function revive({ nodes }: BenchCluster): void {
  for (const node of nodes)
    if (node.hasEnded()) node.start();
    else process.kill(node.pid(), 'SIGCONT');
}
