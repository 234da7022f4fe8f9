/** A barrier as 0.6.0 stores it. One that is not recognised would let a deposed leader's writes into the log. */
import { expect, test } from 'vitest';
import { KeyValueMachine } from '../../../cluster-node/kv/machine.ts';
import {
  decodeBarrier,
  encodeBarrier,
  generationKeyOf,
} from '../../../cluster-node/shared/contract/cluster/barrier.ts';
import { barrierInSnapshot } from '../../../cluster-node/shared/formats/snapshot-format.ts';

const GENERATION_ID = 'c-ywgtld73/2/1798442248377';
const barrier = { generationKey: generationKeyOf(GENERATION_ID), ballot: 2049 };

test("a barrier entry, which fences off a deposed leader's writes, as release 0.6.0 logged it decodes, and encodes to the same bytes", () => {
  const entry = Buffer.from('01030000000054a7cd99000000000000000000000801', 'hex');
  expect(decodeBarrier(entry)).toEqual(barrier);
  expect(Buffer.from(encodeBarrier(barrier))).toEqual(entry);
});

test("both a node and a disaster recovery read the barrier against a deposed leader's writes from a snapshot of release 0.6.0", async () => {
  const snapshot = Buffer.from(
    'AUAAAAABAAAAAQAAAAAAAAABAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAABYAAAAAAAAAAhIAAAAAAJnNp1QAAAAAAQgAAAAAAAAHFAAAAAAAAAAAAAAAAAAAAAAAAADqgLaG',
    'base64',
  );
  expect((await KeyValueMachine.restore([snapshot])).barrier).toEqual(barrier);
  expect(barrierInSnapshot(snapshot, GENERATION_ID)).toBe(2049);
});
