import { expect, test } from 'vitest';
import { InvariantError } from '../../shared/basics/invariant.ts';
import { firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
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

function keeperAt(slot: number, deps: Partial<StateManagerDeps> = {}): StateManager {
  return new StateManager(machineAt(slot), {
    membership: new NodeMembership(configuration, { named: [], contacts: [] }),
    snapshots: { take: () => undefined },
    check: { onApplied: nothing, onInstalled: nothing, onSnapshotDue: nothing, onSnapshot: nothing },
    alarms,
    onConfiguration: () => undefined,
    ...deps,
  });
}

test('a node that goes on is not too far behind any more', () => {
  alarms.raise({ kind: 'fetchFailed', text: 'this node is too far behind' });
  keeperAt(1).apply(2, new Uint8Array(0));
  expect(alarms.list()).toEqual([]);
});

test('two states of peers that a slow disk let through together take over one after the other', () => {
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
])('the snapshot of slot $slot is taken: $isTaken', ({ slot, isTaken }) => {
  let taken = 0;
  keeperAt(slot - 1, { snapshots: { take: () => taken++ } }).apply(slot, new Uint8Array(0));
  expect(taken).toBe(Number(isTaken));
});

test.for([1, 2, 4])('slot %i after slot 2 violates an invariant, and is not applied', (slot) => {
  const keeper = keeperAt(2);
  expect(() => keeper.apply(slot, new Uint8Array(0))).toThrow(InvariantError);
  expect(keeper.machine.appliedUpTo).toBe(2);
});
