import { expect, it } from 'vitest';
import { drillCalls } from './drills.ts';

const order = { text: '', source: '', seed: 0, clusterId: 'c-00000001', mayStopWrites: false, on: { nodes: 3 } };

it.each<[string, 'check' | 'run' | 'simulate', number, (value: number) => object]>([
  ['characters of a file', 'check', 100_000, (length) => ({ text: 'x'.repeat(length) })],
  ['characters of its path', 'check', 4096, (length) => ({ source: 'x'.repeat(length) })],
  ['seed', 'check', 2 ** 32 - 1, (seed) => ({ seed })],
  ['characters of a reason', 'run', 500, (length) => ({ why: 'x'.repeat(length) })],
  ['simulated nodes', 'simulate', 15, (nodes) => ({ on: { nodes } })],
])('the API for fault-injection drills limits the %s in its call "%s" to %d', (_, name, max, fields) => {
  const schema = drillCalls[name]['~orpc'].inputSchema;
  const isTaken = (value: number) => schema?.safeParse({ ...order, ...fields(value) }).success;
  expect([max, max + 1].map(isTaken)).toEqual([true, false]);
});
