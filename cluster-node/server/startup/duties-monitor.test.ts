import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { temporaryDisk } from '../../../test/fixtures/temporary-disk.ts';
import { serializeDuties } from '../../shared/contract/services/duties.ts';
import { DutiesFileMonitor } from './duties-monitor.ts';

test.each([
  ['valid', serializeDuties({ duties: { revision: 7 }, secrets: {} }), 7],
  ['damaged', '{', 0],
  ['missing', null, 0],
])('a starting node waits to load a %s file of alert and backup settings', async (_, text, revision) => {
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const path = join(temporaryDisk(), 'duties.json');
  if (text !== null) writeFileSync(path, text);
  const watch = new DutiesFileMonitor(path, pino({ enabled: false }));
  const started = watch.start();
  await watch.loaded;
  expect(watch.revision).toBe(revision);
  await started;
});

test("a node's alert and backup settings never count as unknown while their file is being read for the first time after its creation", async () => {
  const path = join(temporaryDisk(), 'duties.json');
  const watch = new DutiesFileMonitor(path, pino({ enabled: false }));
  await watch.poll();
  writeFileSync(path, serializeDuties({ duties: { revision: 1 }, secrets: {} }));
  const reading = watch.poll();
  expect([watch.areUnknown, watch.revision]).toEqual([false, 0]);
  await reading;
  expect([watch.areUnknown, watch.revision]).toEqual([false, 1]);
});

test.each([
  ['damaged', (path: string) => writeFileSync(path, '{')],
  ['unreadable', (path: string) => mkdirSync(path)],
])('alert and backup settings are unknown until first read, and while their file is %s', async (_, create) => {
  const path = join(temporaryDisk(), 'duties.json');
  const watch = new DutiesFileMonitor(path, pino({ enabled: false }));
  const check = () => watch.poll().then(() => watch.areUnknown);
  expect([watch.areUnknown, await check()]).toEqual([true, false]);
  create(path);
  expect([await check(), await check()]).toEqual([true, true]);
  rmSync(path, { recursive: true });
  expect(await check()).toBe(false);
});

test("a subscriber is told of each change to a node's file of alert and backup settings, but not while the file is damaged", async () => {
  const path = join(temporaryDisk(), 'duties.json');
  const watch = new DutiesFileMonitor(path, pino({ enabled: false }));
  const heard: (number | undefined)[] = [];
  watch.follow((file) => heard.push(file?.duties.revision));
  const withRevision = (revision: number) => serializeDuties({ duties: { revision }, secrets: {} });
  for (const text of [withRevision(1), '{', withRevision(20)]) {
    writeFileSync(path, text);
    await watch.poll();
    await watch.poll();
  }
  rmSync(path);
  await watch.poll();
  expect(heard).toEqual([undefined, 1, 20, undefined]);
});
