import { createReadStream, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { VirtualTimeScheduler } from '../../../../../cluster-node/programs/simulator/scheduler.ts';
import { newId } from '../../../../../electron/engine/state/store/ids.ts';
import { VirtualProcess, VirtualTime } from '../../../../simulation/fleet/virtual/virtual-time.ts';

async function inVirtualTime<T>(seed: number, work: (time: VirtualTime) => Promise<T>): Promise<T> {
  const time = new VirtualTime(new VirtualTimeScheduler(seed));
  try {
    return await work(time);
  } finally {
    time.restore();
  }
}

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'synod-virtual-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

test('in virtual time, a sleep of a day ends on time, or when its abort signal times out', async () => {
  const endsMs = await inVirtualTime(1, (time) =>
    time.finish(
      Promise.all([
        sleep(86_400_000).then(() => performance.now()),
        sleep(86_400_000, 0, { signal: AbortSignal.timeout(5000) }).catch(() => performance.now()),
      ]),
      100_000_000,
    ),
  );
  expect(endsMs).toEqual([86_400_000, 5000]);
});

test('in virtual time, generated IDs depend only on the seed', async () => {
  const idOf = (seed: number) => inVirtualTime(seed, async () => newId('c'));
  expect(await idOf(1)).toBe(await idOf(1));
  expect(await idOf(1)).not.toBe(await idOf(2));
});

test('a simulated process writes a file and reads it back within one second of virtual time', async () => {
  const path = join(newFolder(), 'file');
  const work = () => writeFile(path, 'kept').then(() => text(createReadStream(path)));
  expect(await inVirtualTime(1, (time) => time.finish(new VirtualProcess().run(work), 1000))).toBe('kept');
});

test('a simulated process that is killed runs none of its remaining work', async () => {
  const folder = newFolder();
  await inVirtualTime(1, async (time) => {
    const process = new VirtualProcess();
    void process.run(async () => {
      await writeFile(join(folder, 'before'), '');
      await sleep(200);
      await writeFile(join(folder, 'after'), '');
    });
    await time.runUntil(100);
    process.kill();
    await time.runUntil(1000);
  });
  expect(['before', 'after'].map((name) => existsSync(join(folder, name)))).toEqual([true, false]);
});
