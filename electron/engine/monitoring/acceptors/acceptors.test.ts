import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { HeldSlot } from '../../../../cluster-node/shared/contract/cluster/held-slots.ts';
import type { StoredMember } from '../../state/store/records.ts';
import type { NodeObservation } from '../status/observed-cluster.ts';
import { type AcceptorsParts, askSlotRows } from './acceptors.ts';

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
function acceptors(silentForMs: number): AcceptorsParts {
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
      (_, at): HeldSlot => ({ slot: at + 1, state: 'value', ballot: 1025, digest: at, kind: 'command', valueBytes: 3 }),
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
    agents: { call } as unknown as AcceptorsParts['agents'],
    store: { listMembers: () => members },
    observations: { node: () => ({ sample: {}, observedAtUnixMs: 5000 - silentForMs }) as NodeObservation },
    history: { query: () => Promise.reject(new Error('not asked')) },
    clock: () => 5000,
  };
}

test('who hangs is unknown with the reason once the time is over, and holds nobody up for longer', async () => {
  const asked = askSlotRows(acceptors(800), { clusterId: 'c-test0001', fromSlot: 8, count: 3 });
  await vi.advanceTimersByTimeAsync(3000);
  const { acceptors: told, rows } = await asked;
  expect(told.map(({ name, reason }) => [name, reason])).toEqual([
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

test('the newest slots end with the last that anybody has; who was silent before is waited for only a moment', async () => {
  const asked = askSlotRows(acceptors(4000), { clusterId: 'c-test0001', fromSlot: null, count: 4 });
  await vi.advanceTimersByTimeAsync(500);
  expect((await asked).rows.map(({ slot }) => slot)).toEqual([6, 7, 8, 9]);
});
