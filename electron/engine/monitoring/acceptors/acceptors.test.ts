import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import type { StoredSlot } from '../../../../cluster-node/shared/contract/cluster/stored-slots.ts';
import type { HistoryQuery } from '../../../contract/monitoring/history.ts';
import type { StoredMember } from '../../state/store/records.ts';
import type { NodeObservation } from '../status/observed-cluster.ts';
import { MetricHistory } from '../telemetry/history.ts';
import { queryHistory } from '../telemetry/query.ts';
import { MetricFrame } from '../telemetry/rings/frame.ts';
import { type AcceptorsDeps, fetchSlotRows, estimateDecisionTime } from './acceptors.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const configuration = { configId: 1, fromSlot: 1, voters: [1, 2, 3], quorumSizes: null };
const members = [3, 1, 2].map(
  (memberSlot) =>
    ({
      memberSlot,
      nodeId: `n-test000${memberSlot}`,
      name: `node-${memberSlot}`,
      hostId: `h-test000${memberSlot}`,
    }) as StoredMember,
);

/** Three members have accepted slots 1 to 9. The third never answers. */
function acceptors(silentForMs: number): AcceptorsDeps {
  const answer = (fromSlot: number, upToSlot: number) => ({
    frontiers: {
      promised: 1025,
      acceptedUpTo: 9,
      decidedUpTo: 8,
      appliedUpTo: 8,
      firstSlot: 1,
      firstHole: null,
      configuration,
    },
    slots: Array.from(
      { length: 9 },
      (_, at): StoredSlot => ({
        slot: at + 1,
        state: 'value',
        ballot: 1025,
        digest: at,
        kind: 'command',
        valueBytes: 3,
      }),
    ).filter(({ slot }) => slot >= fromSlot && slot <= upToSlot),
  });
  const call = (
    hostId: string,
    _: string,
    { window: { fromSlot, count } }: { window: { fromSlot: number | null; count: number } },
  ) =>
    hostId === 'h-test0003'
      ? new Promise(() => undefined)
      : Promise.resolve(answer(fromSlot ?? 10 - count, (fromSlot ?? 10 - count) + count - 1));
  return {
    agents: { call } as unknown as AcceptorsDeps['agents'],
    store: { listMembers: () => members },
    observations: { node: () => ({ sample: {}, observedAtUnixMs: 5000 - silentForMs }) as NodeObservation },
    history: { query: () => Promise.reject(new Error('not asked')) },
    clock: () => 5000,
  };
}

test("the Paxos slot view shows a hanging acceptor's slots as unknown after the 3 s timeout, with the reason", async () => {
  const asked = fetchSlotRows(acceptors(800), { clusterId: 'c-test0001', fromSlot: 8, count: 3 });
  await vi.advanceTimersByTimeAsync(3000);
  const { acceptors: reported, rows } = await asked;
  expect(reported.map(({ name, reason }) => [name, reason])).toEqual([
    ['node-1', null],
    ['node-2', null],
    ['node-3', 'no response within 3 s'],
  ]);
  expect(rows.map(({ cells }) => cells.map(({ state }) => state))).toEqual([
    ['value', 'value', 'unknown'],
    ['value', 'value', 'unknown'],
    ['none', 'none', 'unknown'],
  ]);
  expect(rows.map(({ judgement }) => judgement.state)).toEqual(['chosen', 'chosen', 'empty']);
});

test('the view of the newest Paxos slots ends at the highest slot of any acceptor, and waits only briefly for one known to be unresponsive', async () => {
  const asked = fetchSlotRows(acceptors(4000), { clusterId: 'c-test0001', fromSlot: null, count: 4 });
  await vi.advanceTimersByTimeAsync(500);
  expect((await asked).rows.map(({ slot }) => slot)).toEqual([6, 7, 8, 9]);
});

describe('the estimate of when a Paxos slot was decided', () => {
  const nodeIds = ['n-test0001', 'n-test0002'];
  const START = 1_800_000_000_000;

  /** History with fifty minutes of samples. `decided` returns how far each node was at a second. null: no sample. */
  function historyOf(decided: (second: number) => readonly [number | null, number | null]) {
    const history = new MetricHistory();
    for (let second = 0; second < 3000; second++) {
      const frame = new MetricFrame(START + second * 1000);
      for (const [at, decidedUpTo] of decided(second).entries()) frame.put(nodeIds[at] as string, { decidedUpTo });
      history.append(frame);
    }
    return { query: (question: HistoryQuery) => queryHistory(history, question, START + 3_000_000) };
  }

  test('finds the exact second if the metrics history has one-second samples', async () => {
    const log = historyOf((second) => [100 * second, second < 700 ? null : 100 * second - 30]);
    const at = (slot: number) => estimateDecisionTime(log, { slot, nodeIds, nowUnixMs: START + 3_000_000 });
    expect(await at(123_450)).toEqual({ afterUnixMs: START + 1_234_000, byUnixMs: START + 1_235_000 });
    expect(await at(100)).toEqual({ afterUnixMs: START, byUnixMs: START + 1000 });
  });

  test('gives no lower bound before the first sample, and dates an unsampled slot after the last sample', async () => {
    const log = historyOf((second) => [5000 + second, null]);
    const at = (slot: number) => estimateDecisionTime(log, { slot, nodeIds, nowUnixMs: START + 3_000_000 });
    expect(await at(17)).toMatchObject({ afterUnixMs: null });
    expect(await at(9_999_999)).toEqual({ afterUnixMs: START + 2_999_000, byUnixMs: START + 3_000_000 });
    const silent = historyOf(() => [null, null]);
    expect(await estimateDecisionTime(silent, { slot: 17, nodeIds, nowUnixMs: START + 3_000_000 })).toBeNull();
  });

  test('gives a range as wide as the gap for a slot decided in a period without samples', async () => {
    const log = historyOf((second) => (second > 500 && second < 900 ? [null, null] : [second, null]));
    expect(await estimateDecisionTime(log, { slot: 600, nodeIds, nowUnixMs: START + 3_000_000 })).toEqual({
      afterUnixMs: START + 500_000,
      byUnixMs: START + 900_000,
    });
  });
});
