import { pino } from 'pino';
import { expect, test } from 'vitest';
import { compileAfterStart } from './compile-after-start.ts';

async function stepsWith(leaseCount: number) {
  const steps: string[] = [];
  const run = async () => ({ steps: steps.push('warm-up'), isComplete: true });
  await compileAfterStart({ leaseCount, warmUp: { run } }, pino({ enabled: false }), {
    tuneV8Compilers: (mode) => void steps.push(mode),
    warmUpElections: async () => [steps.push('rehearsal')],
    sleep: async (ms) => void steps.push(`${ms} ms`),
  });
  return steps;
}

test('a node with few leases compiles eagerly from its start', async () => {
  expect(await stepsWith(499)).toEqual(['eager', 'warm-up', '1500 ms', 'rehearsal']);
});

test('a node with many leases lets their holders reconnect first', async () => {
  expect(await stepsWith(500)).toEqual(['sparing', '10000 ms', 'eager', 'warm-up', '1500 ms', 'rehearsal']);
});
