import { expect, test } from 'vitest';
import { type Barrier, decodeBarrier, encodeBarrier, generationKeyOf } from '../shared/contract/cluster/barrier.ts';
import { slotValueKindOf } from '../shared/contract/cluster/stored-slots.ts';
import { TxnRequest } from '../shared/contract/etcd/rpc.ts';
import { barrierInSnapshot } from '../shared/formats/snapshot-format.ts';
import { encodeCommand } from './command.ts';
import { KeyValueMachine } from './machine.ts';

const emptyTransaction = (origin: number, { generationKey, ballot }: Barrier, sequence = 0) =>
  encodeCommand(
    { request: { origin, boot: generationKey, sequence }, acknowledgedBelow: ballot },
    { kind: 'txn', request: TxnRequest.create() },
  );

test("a new leader's barrier entry, which voids older leaders' leftover entries, is encoded as a command of the oldest format from no real member", () => {
  const barrier = { generationKey: generationKeyOf('c-k3v9x0qa/2/1766745000000'), ballot: 2 ** 40 + 1026 };
  expect(Buffer.from(encodeBarrier(barrier))).toEqual(Buffer.from(emptyTransaction(0, barrier)));
  expect(decodeBarrier(encodeBarrier(barrier))).toEqual(barrier);
  expect(slotValueKindOf(encodeBarrier(barrier))).toBe('noOp');
  for (const origin of [1, 256]) expect(decodeBarrier(emptyTransaction(origin, barrier))).toBeNull();
  expect(decodeBarrier(encodeBarrier({ ...barrier, ballot: 2 ** 48 }))?.ballot).toBe(2 ** 48 - 1);
});

test('the state machine does not execute the barrier entries of new leaders, and its snapshots keep the highest one since the last cluster recovery', async () => {
  const machine = new KeyValueMachine();
  const apply = (value: Uint8Array) => machine.apply(machine.appliedUpTo + 1, value);
  const bytes = () => Buffer.concat(Array.from(machine.snapshot().chunks(), (chunk) => Buffer.from(chunk)));
  apply(emptyTransaction(1, { generationKey: generationKeyOf('c-second'), ballot: 4 }, 4));
  expect([machine.barrier, barrierInSnapshot(bytes(), 'c-second')]).toEqual([null, null]);
  const latest = { generationKey: generationKeyOf('c-second'), ballot: 2049 };
  for (const barrier of [{ generationKey: 9, ballot: 9217 }, latest, { ...latest, ballot: 1025 }])
    expect(apply(encodeBarrier(barrier))).toBeNull();
  expect(machine).toMatchObject({ revision: 1, barrier: latest });
  expect((await KeyValueMachine.restore([bytes()])).barrier).toEqual(latest);
  expect(['c-second', 'c-third'].map((id) => barrierInSnapshot(bytes(), id))).toEqual([2049, null]);
});
