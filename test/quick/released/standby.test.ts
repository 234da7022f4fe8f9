/** Snapshots and log entries of a standby and its source, as 0.8.0 stores them. A misread one lets both sides serve. */
import { expect, test } from 'vitest';
import { KeyValueMachine } from '../../../cluster-node/kv/machine.ts';
import stored from '../../fixtures/released/stored/4997cc13a-standby.json' with { type: 'json' };

const restore = (snapshot: string) => KeyValueMachine.restore([Buffer.from(snapshot, 'base64')]);
const snapshotOf = (machine: KeyValueMachine) =>
  Buffer.concat(Array.from(machine.snapshot().chunks(), (chunk) => Buffer.from(chunk))).toString('base64');

test('a standby cluster restored from a snapshot of release 0.8.0 still refuses clients and knows its primary', async () => {
  const { admin, revision, keyCount } = await restore(stored.following);
  expect([admin.isClosed, revision, keyCount]).toEqual([true, 2, 1]);
  expect(admin.standby).toMatchObject({ stage: 'following', sourceId: '1234', syncedAtUnixMs: 1_799_522_728_702 });
});

test("a promoted standby's snapshot of 0.8.0 restores as open to clients, with its leases and users", async () => {
  const { admin, leases } = await restore(stored.promoted);
  expect([admin.isClosed, leases.get(7n)?.ttl, admin.auth.users.get('app')?.name]).toEqual([false, 600, 'app']);
  expect(admin.standby).toMatchObject({ stage: 'promoted', openedAt: 7, isSourceFrozen: true, isLossy: false });
});

// Nodes compare their snapshots, also while a cluster has two releases.
test("replaying the log that release 0.8.0 wrote during a standby's promotion produces the same snapshot as 0.8.0 did", async () => {
  const machine = await restore(stored.following);
  for (const entry of stored.log) machine.apply(machine.appliedUpTo + 1, Buffer.from(entry, 'base64'));
  expect(snapshotOf(machine)).toBe(stored.promoted);
});

test.for(['frozen', 'replaced'] as const)('a primary left %s by a promotion in 0.8.0 stays closed', async (freeze) => {
  const { admin } = await restore(stored[freeze]);
  expect([admin.isClosed, admin.freeze]).toEqual([true, freeze]);
});
