/** Measures what a test file costs, from before its imports to after its last hook. reporter.ts collects the figures. */
import { afterAll, TestRunner } from 'vitest';
import type { Cost } from './table.ts';

declare module 'vitest' {
  interface TaskMeta {
    cost?: Cost;
  }
}

/** Call this in a setup file. */
export function meterFile(cpuSeconds: () => number): void {
  // Unlike `performance.now`, `uptime` is not replaced by fake timers.
  const before = { cpu: cpuSeconds(), wall: process.uptime() };
  const { file } = TestRunner.getCurrentSuite();
  afterAll(() => {
    file.meta.cost = { cpuSeconds: cpuSeconds() - before.cpu, wallSeconds: process.uptime() - before.wall };
  });
}
