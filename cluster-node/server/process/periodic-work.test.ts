import { expect, test } from 'vitest';
import { PeriodicTasks } from './periodic-work.ts';

test('periodic tasks with equal periods run at the same timer ticks, without drift', () => {
  const work = new PeriodicTasks();
  const runs = { first: [] as number[], second: [] as number[] };
  work.add({ reloadDuties: (nowMs) => runs.first.push(nowMs) });
  work.runDue(-300);
  work.add({ recordSample: (nowMs) => runs.second.push(nowMs) });
  for (let nowMs = 0; nowMs < 3500; nowMs += 90) work.runDue(nowMs);
  expect(runs).toEqual({ first: [-300, 0, 1080, 2070, 3060], second: [0, 1080, 2070, 3060] });
});

test('a periodic task that is woken by an event runs once at the next timer tick, and keeps its regular schedule', () => {
  const work = new PeriodicTasks();
  const runs: number[] = [];
  work.add({ checkMemory: (nowMs) => runs.push(nowMs), recordSample: () => undefined });
  for (let nowMs = 0; nowMs <= 1000; nowMs += 100) {
    if (nowMs === 300) work.wake('checkMemory');
    if (nowMs === 600) work.wake('recordSample');
    work.runDue(nowMs);
  }
  expect(runs).toEqual([0, 300, 1000]);
});

test('a periodic task does not make up for the runs that it missed while the process stalled', () => {
  const work = new PeriodicTasks();
  const runs: number[] = [];
  work.add({ recordSample: (nowMs) => runs.push(nowMs) });
  for (const nowMs of [0, 5900, 6000, 6800, 6900]) work.runDue(nowMs);
  expect(runs).toEqual([0, 5900, 6900]);
});

test('a periodic task that hangs is not started again, and delays no other task', async () => {
  const work = new PeriodicTasks();
  const disk = Promise.withResolvers<void>();
  const runs = { files: 0, leases: 0 };
  work.add({
    checkDataFiles: () => {
      runs.files += 1;
      return disk.promise;
    },
    expireLeases: () => (runs.leases += 1),
  });
  for (const nowMs of [0, 1000, 2000]) work.runDue(nowMs);
  expect(runs).toEqual({ files: 1, leases: 3 });
  disk.resolve();
  await disk.promise;
  work.runDue(3000);
  expect(runs).toEqual({ files: 2, leases: 4 });
});
