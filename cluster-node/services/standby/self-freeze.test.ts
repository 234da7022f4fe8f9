import { setImmediate as nextIteration } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { AdminState } from '../../kv/admin/admin-state.ts';
import { NEW_STANDBY } from '../../kv/admin/standby-state.ts';
import { type FreezeNote, SelfFreeze, takeReplacement } from './self-freeze.ts';

function replacedCluster() {
  const cluster = { admin: new AdminState(new Map()), hasQuorum: true };
  const start = (isDetached = false) =>
    new SelfFreeze(
      { successorId: 'c-standby1', isDetached },
      {
        admin: () => cluster.admin,
        async propose(operation) {
          if (!cluster.hasQuorum) throw new Error('no leader');
          if (operation.kind === 'admin') cluster.admin.change(operation.request);
        },
      },
    );
  const poll = (node: SelfFreeze) => nextIteration(node.poll());
  return { cluster, start, poll };
}

test("a node told at startup that a standby has replaced its cluster refuses clients until the cluster's freeze is committed, which can be undone", async () => {
  const { cluster, start, poll } = replacedCluster();
  const node = start();
  cluster.hasQuorum = false;
  await poll(node);
  expect([node.isPending, cluster.admin.freeze]).toEqual([true, null]);
  cluster.hasQuorum = true;
  await poll(node);
  expect([node.isPending, cluster.admin.freeze, cluster.admin.awaitsSuccessor]).toEqual([false, 'replaced', true]);
  for (const alarm of cluster.admin.alarms) cluster.admin.change({ verb: 'alarm disarm', alarm });
  await poll(node);
  expect([node.isPending, cluster.admin.freeze]).toEqual([false, null]);
});

test("a cluster that its standby replaced, and that was detached from it while down, stays frozen and no longer waits for that standby's calls", async () => {
  const { cluster, start, poll } = replacedCluster();
  await poll(start());
  await poll(start(true));
  expect([cluster.admin.freeze, cluster.admin.awaitsSuccessor]).toEqual(['replaced', false]);
});

test('a replaced cluster that has since become a standby itself does not freeze itself when its nodes start', async () => {
  const { cluster, start, poll } = replacedCluster();
  cluster.admin.restore({ auth: cluster.admin.auth.content(), alarms: [], places: [], standby: NEW_STANDBY });
  await poll(start());
  expect(cluster.admin.freeze).toBeNull();
});

/** A console has started the node at the time 1000, and it has crashed without a quorum. */
async function crashedNode({ lastWriteUnixMs }: { lastWriteUnixMs: number }) {
  const noteWith = (stored: FreezeNote | null) => ({
    readSync: () => stored,
    write: async (value: FreezeNote | null) => void (stored = value),
  });
  const notes = { given: noteWith({ successorId: 'c-standby1', isDetached: false }), pending: noteWith(null) };
  const admin = new AdminState(new Map());
  const start = () =>
    new SelfFreeze(takeReplacement(notes, 1000), {
      admin: () => admin,
      propose: async (operation) => operation.kind === 'admin' && admin.change(operation.request),
      onSettled: () => void notes.pending.write(null),
      lastWriteBeforeStart: async () => lastWriteUnixMs,
    });
  await nextIteration(start());
  return { notes, admin, start };
}

test("a node of a cluster that its standby replaced still refuses clients after a crash without a quorum, until the cluster's freeze is committed", async () => {
  const { notes, admin, start } = await crashedNode({ lastWriteUnixMs: 900 });
  const restarted = start();
  expect([notes.given.readSync(), restarted.isPending]).toEqual([null, true]);
  await nextIteration(restarted.poll());
  expect([restarted.isPending, admin.freeze]).toEqual([false, 'replaced']);
  for (const alarm of admin.alarms) admin.change({ verb: 'alarm disarm', alarm });
  expect(start().isPending).toBe(false);
});

test('a node that was down while its cluster was frozen for a failover, unfrozen and written to does not freeze the cluster again', async () => {
  const { notes, admin, start } = await crashedNode({ lastWriteUnixMs: 1100 });
  const restarted = start();
  await nextIteration(restarted.poll());
  expect([restarted.isPending, admin.freeze, notes.pending.readSync()]).toEqual([false, null, null]);
});
