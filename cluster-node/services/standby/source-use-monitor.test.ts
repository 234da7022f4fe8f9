import { expect, it } from 'vitest';
import { SourceUseMonitor } from './source-use-monitor.ts';

type Answer = number | null | 'silent';

/** The source gives one answer every 10 s. Returns whether clients are expected after each. */
async function expectationsAfter(answers: readonly Answer[], { atFirst = false } = {}): Promise<boolean[]> {
  const arrival = { expectsClients: atFirst, expectClients: (are: boolean) => void (arrival.expectsClients = are) };
  const seen: boolean[] = [];
  const nowMs = () => seen.length * 10_000;
  const monitor = new SourceUseMonitor({
    async usedMsAgo() {
      const answer = answers[seen.length] ?? null;
      if (answer === 'silent') throw new Error('no response');
      return answer;
    },
    arrival,
    clock: { nowMs, nowUnixMs: nowMs, sleep: async () => undefined },
    signal: new AbortController().signal,
  });
  while (seen.length < answers.length) {
    await monitor.check();
    seen.push(arrival.expectsClients);
  }
  return seen;
}

it('a standby regards its source cluster as having clients from the first sign of one until 30 s after the last', async () => {
  expect(await expectationsAfter([null, 0, null, null, null])).toEqual([false, true, true, true, false]);
  expect(await expectationsAfter([0, 10_000, 20_000, 30_000])).toEqual([true, true, true, false]);
});

it('a standby does not regard its source cluster as having clients if the last one left 30 s ago or more', async () => {
  expect(await expectationsAfter([30_000, 40_000])).toEqual([false, false]);
});

it('a standby still regards its source cluster as having clients while the source is unreachable, and for 30 s after its return', async () => {
  const lost = Array<Answer>(10).fill('silent');
  const seen = await expectationsAfter([0, ...lost, null, null, null, null]);
  expect(seen.indexOf(false)).toBe(seen.length - 1);
});

it("a standby's new leader assumes that the source cluster has the clients that the old leader found, until it has seen none for 30 s", async () => {
  expect(await expectationsAfter([null, null, null, null], { atFirst: true })).toEqual([true, true, true, false]);
});
