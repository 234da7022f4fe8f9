/**
 * `npm run bench -- idle [--seconds N]`
 *
 * Runs an idle lab cluster of this tree beside one of the previous release, without a console. Prints the CPU time and
 * the disk writes of the median node as JSON. The default of 15 minutes includes one write of the recorder's minutes.
 */
import { globSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { readProcFile } from '../../cluster-node/monitoring/metrics/read-proc.ts';
import type { ClusterView } from '../../electron/contract/model/model.ts';
import { median, total } from '../../electron/shared/statistics.ts';
import { resultOf } from '../fixtures/aged/aged-cluster.ts';
import { builtCommand } from '../fixtures/built.ts';
import { Synod } from '../fixtures/released/synod.ts';
import { PREVIOUS_RELEASE, releasedCommand } from '../fixtures/released-bundle.ts';

/** The recorder saves the seconds after a start for up to two minutes. */
const WARM_UP_MS = 120_000;

export async function benchIdle(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { seconds: { type: 'string', default: '900' } } });
  const seconds = Number(values.seconds);
  const [previous, current] = await Promise.all(
    [releasedCommand(PREVIOUS_RELEASE), builtCommand].map((script) => measure(script, seconds)),
  );
  process.stdout.write(`${JSON.stringify({ seconds, previous, current }, null, 2)}\n`);
}

async function measure(script: string, seconds: number) {
  const folder = mkdtempSync(join(tmpdir(), 'idle-'));
  const synod = new Synod(script, folder);
  try {
    await resultOf(synod, 'lab up --hosts 3');
    await resultOf(synod, 'cluster create c --hosts host-1,host-2,host-3');
    const { clusters } = await resultOf<{ clusters: ClusterView[] }>(synod, 'status');
    const pids = clusters.flatMap(({ nodes }) => nodes.flatMap(({ sample }) => sample?.pid ?? []));
    await sleep(WARM_UP_MS);
    const before = pids.map((pid) => ({ pid, ...countersOf(pid) }));
    await sleep(seconds * 1000);
    const rateOf = (name: 'cpuMs' | 'bytes') =>
      median(before, (one) => (countersOf(one.pid)[name] - one[name]) / seconds);
    return { cpuMsPerSecond: rateOf('cpuMs'), writtenBytesPerSecond: rateOf('bytes') };
  } finally {
    await synod.callQuickly(['lab', 'down', '--confirm', 'lab']);
    synod.close();
    rmSync(folder, { recursive: true });
  }
}

function countersOf(pid: number) {
  const threads = globSync(`${pid}/task/*/schedstat`, { cwd: '/proc' });
  return {
    cpuMs: total(threads, (path) => Number.parseInt(readProcFile(path)) / 1e6),
    bytes: Number(/^write_bytes: (\d+)/m.exec(readProcFile(`${pid}/io`))?.[1]),
  };
}
