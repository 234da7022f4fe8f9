import { expect, test } from 'vitest';
import { firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import type { PaxosCoreEvent, PaxosCoreStatus, PaxosCoreInput } from '../../paxos/interface.ts';
import { exampleMember } from '../../programs/simulator/example-member.ts';
import { bestLeaderSuccessor, LeaderHandover } from './handover.ts';

function leading() {
  const listeners = new Set<(event: PaxosCoreEvent) => void>();
  const submitted: PaxosCoreInput[] = [];
  let status = { role: 'leader', believedLeader: 1, transferTarget: 0 } as PaxosCoreStatus;
  const handover = new LeaderHandover({
    self: 1,
    status: () => status,
    submit: (input) => submitted.push(input),
    onEvent: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    nameOf: (member) => `node-${member}`,
  });
  const tell = (event: PaxosCoreEvent) => {
    for (const listener of listeners) listener(event);
  };
  const change = (part: Partial<PaxosCoreStatus>) => {
    status = { ...status, ...part };
  };
  return { handover, submitted, tell, change };
}

test('a second leadership transfer is refused while one runs, and the first one completes', async () => {
  const { handover, submitted, tell, change } = leading();
  const first = handover.to(2, 10_000);
  expect(handover.underWay).not.toBeNull();
  const refused = { outcome: 'failed', believedLeader: 1, reason: 'a leadership transfer to node-2 is in progress' };
  expect(await handover.to(3, 10_000)).toEqual(refused);
  tell({ kind: 'transferFailed', target: 3, reason: 'of another one' });
  change({ believedLeader: 2, role: 'follower' });
  tell({ kind: 'leaderChanged', leader: 2, ballot: 1026 });
  expect(await first).toEqual({ outcome: 'transferred', believedLeader: 2, reason: 'node-2 is the leader' });
  expect(submitted).toEqual([{ kind: 'transfer', target: 2 }]);
  expect(handover.underWay).toBeNull();
});

test('a leadership transfer whose target stood for election and failed ends when the old leader leads again', async () => {
  const { handover, tell } = leading();
  const handingOver = handover.to(2, 10_000);
  tell({ kind: 'steppedDown', ballot: 1025, reason: 'transfer' });
  tell({ kind: 'leaderChanged', leader: 1, ballot: 3073 });
  const reason = 'node-2 did not take over; node-1 is the leader again';
  expect(await handingOver).toEqual({ outcome: 'failed', believedLeader: 1, reason });
});

test('a leadership transfer is refused while the Paxos core still runs an earlier one whose caller gave up', async () => {
  const { handover, tell, change } = leading();
  expect(await handover.to(2, 1)).toMatchObject({ outcome: 'unknown' });
  change({ transferTarget: 2 });
  expect(await handover.to(3, 1)).toMatchObject({
    outcome: 'failed',
    reason: 'a leadership transfer to node-2 is in progress',
  });
  change({ transferTarget: 0 });
  const third = handover.to(3, 10_000);
  tell({ kind: 'transferFailed', target: 3, reason: 'the target is not connected' });
  expect(await third).toMatchObject({ outcome: 'failed', reason: 'the target is not connected' });
});

test('the best target of a leadership transfer is the recently heard voter with the most decided slots', () => {
  const { members, ...rest } = firstConfiguration([1, 2, 3, 4].map(exampleMember));
  const learner = members.map((member) => (member.memberSlot === 4 ? { ...member, role: 'learner' as const } : member));
  const peer = (member: number, heardMsAgo: number | null, decidedUpTo: number) =>
    ({ member, heardMsAgo, roundTripMs: 1, isDiskFull: false, decidedUpTo }) as const;
  const status = (...peers: PaxosCoreStatus['peers']) =>
    ({ peers, configuration: { ...rest, members: learner } }) as PaxosCoreStatus;
  expect(bestLeaderSuccessor(status(peer(2, 10, 5), peer(3, 10, 7), peer(4, 10, 9)), 100)).toBe(3);
  expect(bestLeaderSuccessor(status(peer(2, 10, 5), peer(3, 10, 7)), 100, { inMaintenance: 3 })).toBe(2);
  expect(bestLeaderSuccessor(status(peer(2, null, 5), peer(3, 10, 7)), 100, { inMaintenance: 3 })).toBe(3);
  expect(bestLeaderSuccessor(status(peer(2, null, 5), peer(3, 200, 7), peer(4, 10, 9)), 100)).toBeUndefined();
});
