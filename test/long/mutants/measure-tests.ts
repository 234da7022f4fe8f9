/** A setup file of the unmutated run. Attaches to each test its CPU time and the mutants that it reaches. */
import { aroundEach } from 'vitest';
import { takeHits } from './probe.ts';

declare module 'vitest' {
  interface TaskMeta {
    measured?: { readonly cpuSeconds: number; readonly hits: readonly string[] };
  }
}

takeHits();
/** What ran while modules loaded, or in `beforeAll`, may affect every later test of the file. */
const sharedHits: string[] = [];

aroundEach(async (runTest, { task }) => {
  sharedHits.push(...takeHits());
  const before = process.cpuUsage();
  await runTest();
  const { user, system } = process.cpuUsage(before);
  task.meta.measured = { cpuSeconds: (user + system) / 1e6, hits: [...sharedHits, ...takeHits()] };
});
