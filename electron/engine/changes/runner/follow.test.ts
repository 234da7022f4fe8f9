import { expect, test } from 'vitest';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { type Change, NOW, observedExample } from '../../monitoring/status/observed-under-test.ts';
import { ObservationStore } from '../../monitoring/telemetry/observations.ts';
import { awaitHostReports, catchUpTargetSlot, hasReportsSince, isInSync } from './follow.ts';

const OLD = { ageMs: 500 };
const NEW = { ageMs: 50 };
const statusWith = (change: Record<number, Change>) => clusterStatusOf(observedExample({ voters: 3, change }));
const isHeard = (change: Record<number, Change>) => hasReportsSince(statusWith(change), NOW - 100);

test('an admin operation waits for a fresh status report from a node that was unhealthy, but not from a healthy or long silent one', () => {
  const withThird = (change: Change) => isHeard({ 1: NEW, 2: NEW, 3: { ...OLD, ...change } });
  const justStarted = { believedLeader: 0, quorumConnected: false };
  expect(withThird({})).toBe(true);
  expect(withThird({ sample: justStarted })).toBe(false);
  expect(withThird({ sample: justStarted, ...NEW })).toBe(true);
  expect(withThird({ sample: false })).toBe(false);
  expect(withThird({ ageMs: 60_000 })).toBe(true);
  expect(withThird({ never: true })).toBe(false);
});

test('an admin operation waits for a fresh status report from a leader that had not heard from a follower yet', () => {
  const peers = statusWith({}).members[0]?.sample?.peers ?? [];
  const sample = { peers: peers.map((peer) => (peer.memberSlot === 3 ? { ...peer, heardMsAgo: null } : peer)) };
  const stale = { 1: { sample, ...OLD }, 2: NEW, 3: NEW };
  expect(statusWith(stale).working).toEqual([1, 2]);
  expect(isHeard(stale)).toBe(false);
  expect(isHeard({ ...stale, 1: { sample, ...NEW } })).toBe(true);
});

test('the slot that a node must catch up to is the highest that any node has decided', () => {
  expect(catchUpTargetSlot(statusWith({ 2: { sample: { decidedUpTo: 1200 } }, 3: { sample: false } }))).toBe(1200);
});

test('a node that has decided a slot but not applied it has not caught up', () => {
  const { members } = statusWith({ 2: { sample: { appliedUpTo: 999 } } });
  expect(members.map((member) => isInSync(member, { head: 1000, exceptPid: null }))).toEqual([true, false, true]);
});

test("neither a restarted node's old process nor a node without a status report counts as caught up", () => {
  const { members } = statusWith({ 2: { sample: { pid: 7 } }, 3: { sample: false } });
  expect(members.map((member) => isInSync(member, { head: 1000, exceptPid: 7 }))).toEqual([true, false, false]);
});

test("a wait for host status reports that has no abort signal of its own ends when the admin console's backend shuts down", async () => {
  const engine = new AbortController();
  const port = { observations: new ObservationStore(undefined, engine.signal), status: () => statusWith({}) };
  const waiting = awaitHostReports(port, { clusterId: 'c' }, () => false);
  engine.abort(new Error('closing'));
  await expect(waiting).rejects.toThrow('closing');
});
