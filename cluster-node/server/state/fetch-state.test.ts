import { expect, test } from 'vitest';
import { firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import type { PaxosCoreInput } from '../../paxos/interface.ts';
import { LogClosedError } from '../../storage/errors.ts';
import { fetchStateFromPeer } from './fetch-state.ts';

const configuration = firstConfiguration([
  { memberSlot: 1, nodeId: 'n-test0001', name: 'node-1', address: '127.0.0.1', peerPort: 1, clientPort: 2 },
]);
const fetched = { machine: new KeyValueMachine(), configuration };

async function outcomeOf(installSnapshot: () => Promise<void>): Promise<PaxosCoreInput[]> {
  const reported: PaxosCoreInput[] = [];
  const around = {
    snapshots: { fetch: async () => fetched },
    storage: { installSnapshot },
    state: { prepare: () => undefined, machine: new KeyValueMachine() },
    alarms: { raise: () => undefined },
    submit: (input: PaxosCoreInput) => reported.push(input),
  };
  await fetchStateFromPeer({ from: 2, minSlot: 1 }, around);
  return reported;
}

test('the Paxos core is told of a snapshot fetched from a peer once the log has recorded its installation on disk', async () => {
  expect(await outcomeOf(async () => undefined)).toEqual([
    { kind: 'snapshotInstalled', slot: 0, configuration, barrier: null, restFrom: 2 },
  ]);
});

test("installing a peer's snapshot ends quietly if the log was closed meanwhile, but throws any other failure", async () => {
  expect(await outcomeOf(() => Promise.reject(new LogClosedError()))).toEqual([]);
  await expect(outcomeOf(() => Promise.reject(new Error('a bug')))).rejects.toThrow('a bug');
});
