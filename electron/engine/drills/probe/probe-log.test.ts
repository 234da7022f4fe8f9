import { expect, it } from 'vitest';
import { ProbeCallStats } from './probe-log.ts';

it("a chaos drill's statistics report the longest time without an acknowledged write, even if it has not ended yet", () => {
  let now = 1000;
  const log = new ProbeCallStats(() => now);
  const write = (atMs: number) => log.answered({ calledAt: atMs - 5, returnedAt: (now = atMs), isWrite: true });
  write(1100);
  write(1900);
  log.answered({ calledAt: 2000, returnedAt: (now = 2040), isWrite: false });
  expect(log.longestGapMs).toBe(800);
  now = 3500;
  log.failed({ kind: 'timeout', message: 'no answer' }, 2000);
  expect([log.gapMs, log.longestGapMs]).toEqual([1600, 1600]);
  log.end();
  now = 90_000;
  expect(log.figures()).toMatchObject({
    operations: 4,
    writes: 2,
    errors: 1,
    writeGapMs: 1600,
    writeGaps: [
      { fromMs: 900, toMs: 2500 },
      { fromMs: 100, toMs: 900 },
    ],
    p50Ms: 40,
    p99Ms: 1500,
    errorKinds: [{ text: 'timeout: no answer', count: 1 }],
    seconds: [
      { second: 0, writes: 2, errors: 0, slowestMs: 5 },
      { second: 1, writes: 0, errors: 0, slowestMs: 40 },
      { second: 2, writes: 0, errors: 1, slowestMs: 1500 },
    ],
  });
});

it("a chaos drill's statistics do not count time spent connecting as write downtime, and count calls that were held up", () => {
  let now = 0;
  const log = new ProbeCallStats(() => now, 100);
  for (const calledAt of [2000, 2400]) log.answered({ calledAt, returnedAt: (now = calledAt + 250), isWrite: true });
  expect(log.figures()).toMatchObject({ writeGapMs: 400, writes: 2, operations: 6, p50Ms: 250 });
});
