/**
 * Writes seconds into a history file until it is killed, and tells on stdout what became of them. Arguments: the file, and
 * `kill` (tells each second that is on its way to the disk) or `fill FOLDER` (fills the disk, then frees it again).
 */
import { appendFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { MetricFrame } from '../../../electron/engine/monitoring/telemetry/rings/frame.ts';
import { HistoryStore } from '../../../electron/engine/monitoring/telemetry/store/history-store.ts';
import { dist } from '../../fixtures/built.ts';
import { until } from '../../fixtures/until.ts';

const [path = '', what = '', folder = ''] = process.argv.slice(2);
const T = 1_700_000_000_000;
const program = join(dist, 'history/thread.js');
const store = new HistoryStore({ program, path, nowUnixMs: T, onNotice: () => {} });
let second = 0;

/** Resolves once the thread has dealt with it. */
async function write(): Promise<void> {
  const frame = new MetricFrame(T + second * 1000);
  for (let node = 0; node < 50; node++)
    frame.put(`n-${String(node).padStart(8, '0')}`, { decidedUpTo: second, fsyncP99Ms: node });
  store.put(frame);
  second += 1;
  await until('the second is dealt with', () => store.status.waitingSeconds === 0 && store.status.state === 'ready');
}

function fill(): void {
  for (let bytes = 65_536; bytes >= 512; bytes /= 2)
    try {
      for (;;) appendFileSync(join(folder, 'ballast'), Buffer.alloc(bytes));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
    }
}

if (what === 'kill')
  for (;;) {
    await write();
    process.stdout.write(`${second - 1}\n`);
  }

await write();
fill();
while (store.status.droppedSeconds < 5) await write();
process.stdout.write(`${JSON.stringify({ full: store.status, second })}\n`);
rmSync(join(folder, 'ballast'));
for (let more = 0; more < 70; more++) await write();
await store.close();
process.stdout.write(`${JSON.stringify({ freed: store.status, second })}\n`);
