import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { CaughtUpMonitor } from './caught-up.ts';

const START = 1_700_000_000_000;

function watched() {
  const clocks = { ms: 0, unixMs: START };
  const reads: PromiseWithResolvers<void>[] = [];
  const watch = new CaughtUpMonitor({
    read: () => {
      const read = Promise.withResolvers<void>();
      reads.push(read);
      return read.promise;
    },
    hasLeader: () => true,
    nowMs: () => clocks.ms,
    nowUnixMs: () => clocks.unixMs,
  });
  const pass = async (ms: number, unixMs = ms) => {
    await nextTurn();
    Object.assign(clocks, { ms: clocks.ms + ms, unixMs: clocks.unixMs + unixMs });
    watch.prove();
  };
  watch.prove();
  return { watch, reads, pass };
}

test('a node records that it had all acknowledged writes as of the start of a linearizable read, and only once that read is answered', async () => {
  const { watch, reads, pass } = watched();
  await pass(5000);
  expect([watch.take(), reads.length]).toEqual([null, 1]);
  reads[0]?.resolve();
  await pass(10);
  expect(watch.take()).toBe(START);
  reads[1]?.reject(new Error('no leader'));
  await pass(1000);
  expect([watch.take(), reads.length]).toEqual([null, 3]);
});

test('the time up to which a node has all acknowledged writes is computed from the elapsed time after the wall clock was set back', async () => {
  const clock = { ms: 5000, unixMs: 900_000 };
  const read = () => Promise.resolve();
  const watch = new CaughtUpMonitor({
    read,
    hasLeader: () => true,
    nowMs: () => clock.ms,
    nowUnixMs: () => clock.unixMs,
  });
  watch.prove();
  await new Promise(setImmediate);
  Object.assign(clock, { ms: 5300, unixMs: 100_000 });
  expect(watch.take()).toBe(99_700);
});

test.each([
  { what: 'the host was suspended', unixMs: 91_000, expected: START },
  { what: 'the clock was set back', unixMs: -91_000, expected: START - 91_000 },
])('the time up to which a node has all writes is not overstated if $what in a read', async ({ unixMs, expected }) => {
  const { watch, reads, pass } = watched();
  reads[0]?.resolve();
  await pass(0, unixMs);
  expect(watch.take()).toBe(expected);
});
