import { expect, test } from 'vitest';
import { NEW_STANDBY } from '../../kv/admin/standby-state.ts';
import { encodeCommand, type KvOperation } from '../../kv/command.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { InvariantError } from '../../shared/basics/invariant.ts';
import { firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import { RequestOp } from '../../shared/contract/etcd/rpc.ts';
import { AlarmRegistry } from '../events/alarms.ts';
import { NodeMembership } from '../members/membership.ts';
import { StateManager, type StateManagerDeps } from './state-manager.ts';

const configuration = firstConfiguration([
  { memberSlot: 1, nodeId: 'n-test0001', name: 'node-1', address: '127.0.0.1', peerPort: 1, clientPort: 2 },
]);

function machineAt(slot: number): KeyValueMachine {
  const machine = new KeyValueMachine();
  for (let next = 1; next <= slot; next++) machine.apply(next, new Uint8Array(0));
  return machine;
}

const nothing = () => undefined;
const alarms = new AlarmRegistry({ record: () => undefined });

function keeperAt(slot: number, deps: Partial<StateManagerDeps> = {}, machine = machineAt(slot)): StateManager {
  return new StateManager(machine, {
    membership: new NodeMembership(configuration, { named: [], contacts: [] }),
    snapshots: { take: nothing, renew: nothing },
    check: { onApplied: nothing, onInstalled: nothing, onSnapshotDue: nothing, onSnapshot: nothing },
    alarms,
    onConfiguration: () => undefined,
    ...deps,
  });
}

test('applying an entry clears the alarm that the node is too far behind', () => {
  alarms.raise({ kind: 'fetchFailed', text: 'this node is too far behind' });
  keeperAt(1).apply(2, new Uint8Array(0));
  expect(alarms.list()).toEqual([]);
});

test('two fetched snapshots that become durable together are installed one after the other', () => {
  const keeper = keeperAt(1);
  keeper.prepare({ machine: machineAt(3), configuration });
  keeper.prepare({ machine: machineAt(5), configuration });
  keeper.install(3);
  expect(keeper.machine.appliedUpTo).toBe(3);
  keeper.install(5);
  expect(keeper.machine.appliedUpTo).toBe(5);
  // An older one that comes late changes nothing.
  keeper.install(3);
  expect(keeper.machine.appliedUpTo).toBe(5);
});

test.for([
  { slot: 2, isTaken: false },
  { slot: 131_072, isTaken: true },
  { slot: 1_048_576, isTaken: true },
])('applying slot $slot triggers a scheduled snapshot: $isTaken', ({ slot, isTaken }) => {
  let taken = 0;
  keeperAt(slot - 1, { snapshots: { take: () => taken++, renew: nothing } }).apply(slot, new Uint8Array(0));
  expect(taken).toBe(Number(isTaken));
});

test.for([1, 2, 4])('slot %i after slot 2 violates an invariant, and is not applied', (slot) => {
  const keeper = keeperAt(2);
  expect(() => keeper.apply(slot, new Uint8Array(0))).toThrow(InvariantError);
  expect(keeper.machine.appliedUpTo).toBe(2);
});

test.for([false, true])(
  'a standby takes a new snapshot after compacting past a key that one revision deleted and put again (loaded: %s)',
  async (isLoaded) => {
    let machine = machineAt(0);
    machine.admin.restore({ auth: machine.admin.auth.content(), alarms: [], places: [], standby: NEW_STANDBY });
    const next = (operation: KvOperation) => {
      const sequence = machine.appliedUpTo + 1;
      return [
        sequence,
        encodeCommand({ request: { origin: 1, boot: 1, sequence }, acknowledgedBelow: sequence }, operation),
      ] as const;
    };
    const [put, deletion] = (['requestPut', 'requestDeleteRange'] as const).map(($case) =>
      RequestOp.create({ request: { $case, value: { key: Buffer.from('a') } } }),
    ) as [RequestOp, RequestOp];
    for (const success of [[put], [deletion], [put], [deletion, put], [put]]) {
      const request = { revision: machine.revision + 1, endedLease: 0n, txn: { compare: [], success, failure: [] } };
      machine.apply(...next({ kind: 'follow', request }));
    }
    if (isLoaded) machine = await KeyValueMachine.restore(machine.snapshot().chunks());
    const renewedAt: number[] = [];
    const renew = () => renewedAt.push(machine.keys.compactedUpTo);
    const keeper = keeperAt(0, { snapshots: { take: nothing, renew } }, machine);
    for (const compactTo of [4, 5, 6])
      keeper.apply(...next({ kind: 'standby', request: { after: machine.admin.standby?.version ?? 0, compactTo } }));
    expect(renewedAt).toEqual([5]);
  },
);
