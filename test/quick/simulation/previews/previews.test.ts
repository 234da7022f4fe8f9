import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { expect, onTestFinished, test } from 'vitest';
import type { Compared } from '../../../simulation/previews/calm-day.ts';

/** The line of a step beside them covers these. */
const WITHOUT_A_LINE = [
  'Stop the node',
  'Store and record the next generation',
  'Write a key and read it from every node',
];

test('each change runs the steps that its preview has shown', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'synod-previews-'));
  const worker = new Worker(new URL('../../../simulation/previews/worker.ts', import.meta.url), { workerData: folder });
  onTestFinished(async () => {
    await worker.terminate();
    rmSync(folder, { recursive: true, force: true });
  });
  const [compared] = (await once(worker, 'message')) as [Compared[]];
  expect(compared.filter(({ ran }) => ran.length === 0)).toEqual([]);
  expect([...new Set(compared.flatMap(({ silent }) => silent))]).toEqual(WITHOUT_A_LINE);
  for (const { title, previewed, ran } of compared) expect.soft(previewed, title).toEqual(ran);
});
