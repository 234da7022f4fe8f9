import { expect, test } from 'vitest';
import { PutRequest, RangeRequest } from '../../../../shared/contract/etcd/rpc.ts';
import { encodeCommand } from '../../../../kv/command.ts';
import { KeyValueMachine } from '../../../../kv/machine.ts';
import { waitUntilApplied } from './wait-until-applied.ts';

test('a client call waits for a partly applied log entry to finish, but only until its timeout', async () => {
  const machine = new KeyValueMachine();
  const key = Buffer.from('a');
  const success = [
    { request: { $case: 'requestPut', value: PutRequest.create({ key }) } },
    { request: { $case: 'requestRange', value: RangeRequest.create({ key, rangeEnd: Buffer.from('b') }) } },
  ] as const;
  const envelope = { request: { origin: 1, boot: 1, sequence: 1 }, acknowledgedBelow: 1 };
  machine.begin(
    1,
    encodeCommand(envelope, { kind: 'txn', request: { compare: [], success: [...success], failure: [] } }),
  );
  await expect(waitUntilApplied({ machine }, 1)).rejects.toThrow('timed out');
  const waiting = waitUntilApplied({ machine }, 60_000);
  while (!machine.isSettled) machine.continueEntry();
  await expect(waiting).resolves.toBeUndefined();
});
