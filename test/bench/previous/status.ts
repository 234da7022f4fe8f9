/** The time of `synod status` without a running console, for a healthy cluster of three nodes. */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { resultOf } from '../../fixtures/aged/aged-cluster.ts';
import { copyWithSmallRuntime } from '../../fixtures/light.ts';
import { Synod } from '../../fixtures/released/synod.ts';
import type { Measurement, ShownRow } from '../etcd/results.ts';
import { median } from '../node/figures.ts';
import { rotated } from '../paired.ts';

const CALLS_PER_ROUND = 5;

export const statusRow: ShownRow = {
  name: 'status',
  description: '`synod status` for three nodes, without a console, ms',
  figure: 'ms',
  isHigherBetter: false,
};

interface Build {
  readonly title: string;
  readonly dist: string;
}

export async function measureStatus(
  builds: readonly Build[],
  { rounds, scale }: { readonly rounds: number; readonly scale: number },
): Promise<Measurement[]> {
  await using cleanup = new AsyncDisposableStack();
  const entrants: { title: string; synod: Synod }[] = [];
  for (const { title, dist } of builds) entrants.push({ title, synod: await createCluster(dist, cleanup) });
  const measurements: Measurement[] = [];
  for (let round = 1; round <= rounds; round++) {
    const calls = entrants.map((entrant) => ({ ...entrant, ms: [] as number[] }));
    for (let pass = 0; pass < CALLS_PER_ROUND * scale; pass++)
      for (const { synod, ms } of rotated(calls, round + pass)) ms.push(await timeStatus(synod));
    for (const { title: contestant, ms } of calls) {
      const seconds = ms.reduce((sum, one) => sum + one) / 1000;
      measurements.push({ contestant, round, rows: [statusRow.name], seconds, figures: { ms: median(ms) } });
    }
  }
  return measurements;
}

async function createCluster(dist: string, cleanup: AsyncDisposableStack): Promise<Synod> {
  const folder = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'status-'))).path;
  // A release may pin another runtime than the installed one, and would have to download it.
  const synod = new Synod(copyWithSmallRuntime(dist, join(folder, 'dist')), folder);
  cleanup.defer(() => synod.close());
  cleanup.defer(async () => void (await synod.callQuickly(['lab', 'down', '--confirm', 'lab'])));
  await resultOf(synod, 'lab up --hosts 3');
  await resultOf(synod, 'cluster create c --hosts host-1,host-2,host-3');
  // The first call fills the caches.
  await timeStatus(synod);
  return synod;
}

async function timeStatus(synod: Synod): Promise<number> {
  const beganMs = performance.now();
  const { exitCode, stderr } = await synod.start(['status']).ended;
  if (exitCode !== 0) throw new Error(`synod status ended with ${exitCode}: ${stderr}`);
  return performance.now() - beganMs;
}
