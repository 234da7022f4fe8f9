/** A deposed leader's leftover entries are never applied after a later leader's new writes. */
import { describe, expect, it } from 'vitest';
import { crc32Of } from '../shared/basics/digest.ts';
import { type Ballot, ballotOf, type MemberSlot, type Slot } from '../shared/contract/cluster/ballot.ts';
import { decodeBarrier, encodeBarrier } from '../shared/contract/cluster/barrier.ts';
import type { PaxosEntry } from '../shared/contract/cluster/peer.ts';
import { exampleMember } from '../programs/simulator/example-member.ts';
import { DiskCluster } from '../programs/simulator/under-test/disk-cluster.ts';
import {
  entries,
  entry,
  heartbeat,
  HIGH,
  LoneCore,
  LOW,
  MID,
  range,
  requestId,
  voters,
} from '../programs/simulator/under-test/lone-core.ts';
import { PAXOS_RULES } from './rules.ts';

function barrier(slot: Slot, ballot: Ballot, acceptedUnder = ballot): PaxosEntry {
  const value = encodeBarrier({ generationKey: 0, ballot });
  return { slot, ballot: acceptedUnder, value, digest: crc32Of(value) };
}

/** The proposals of a candidate that gets this report. Its own barrier is left out. */
function recovered(candidate: LoneCore, reported: readonly PaxosEntry[] = []): string[] {
  const { written } = candidate.campaign().promise(2, { entries: reported });
  return written.slice(0, -1);
}

describe('a new leader', () => {
  it("proposes a barrier entry, which voids older leaders' leftovers, after the recovered slots, and new values once that is decided", () => {
    const node = new LoneCore({ accepted: entries(1, 2, LOW) }, { generationKey: 7 }).campaign();
    const [sent] = node.promise(2).sent('accept', 2);
    expect(sent?.entries.map(({ value }) => decodeBarrier(value))).toEqual([
      null,
      null,
      { generationKey: 7, ballot: node.ballot },
    ]);
    node.sync();
    expect(node.propose(1).written).toEqual([]);
    expect(node.accepted(2, 2).written).toEqual([]);
    expect(node.accepted(2, 3).written).toEqual(['p1']);
  });

  it("answers no read before its barrier entry, which voids older leaders' leftovers, is decided", () => {
    const node = new LoneCore({ promised: LOW, decidedUpTo: 4 }).lead();
    node.sync();
    node.give({ kind: 'read', request: requestId(1) });
    expect(node.reply(2).of('readReady')).toEqual([]);
    expect(node.accepted(2, 5).of('readReady')).toMatchObject([{ readSlot: 5 }]);
  });

  it.each([0, 9])('of a cluster restored at slot %i adds no log entry until a client writes', (seedSlot) => {
    const node = new LoneCore({ decidedUpTo: seedSlot }, { seedSlot }).lead();
    node.give({ kind: 'read', request: requestId(1) });
    expect(node.reply(2).of('readReady')).toMatchObject([{ readSlot: seedSlot }]);
    expect(node.status).toMatchObject({ role: 'leader', acceptedUpTo: seedSlot, undecidedSlots: 0 });
    node.propose(2);
    node.sync();
    expect(node.status.acceptedUpTo).toBe(seedSlot + 1);
    expect(node.accepted(2, seedSlot + 1).written).toEqual(['p2']);
  });

  it('delays its barrier entry, which voids leftover entries, while no client writes and a voter is absent or ahead, as a disk may have lost slots', () => {
    const node = new LoneCore({ promised: LOW, decidedUpTo: 4 });
    node.hear(2, { kind: 'transferLeadership', ballot: LOW });
    node.sync();
    node.run(10, [2]);
    node.promise(2, { fromSlot: 5, decidedUpTo: 4 });
    expect(node.run(300, [2]).written).toEqual([]);
    node.hear(3, heartbeat({ decidedUpTo: 5 }));
    node.reply(3);
    expect(node.run(100, [2]).written).toEqual([]);
    expect(node.run(200, [2, 3], { decidedUpTo: 4 }).written).toEqual(['barrier']);
  });

  it("proposes no barrier entry to void older leaders' leftovers after an entry that ends the current configuration", () => {
    const node = new LoneCore({ accepted: [entry(1, LOW, voters(3, 2))] }).lead();
    node.propose(1);
    node.sync();
    expect(node.status.acceptedUpTo).toBe(1);
  });
});

describe("a candidate that knows of a barrier (the entry with which a new leader voids older leaders' leftover entries)", () => {
  it('discards the entries of older ballots after the barrier, and keeps those before it', () => {
    const node = new LoneCore({ promised: MID, accepted: entries(1, 5, LOW) });
    expect(recovered(node, [barrier(2, MID), entry(3, MID, 'new')])).toEqual(['v1', 'barrier', 'new', '', '']);
  });

  it('keeps the entries that followed a barrier which a later leader has proposed again', () => {
    const node = new LoneCore({ promised: HIGH, accepted: [barrier(1, MID, HIGH), entry(2, MID), entry(3, LOW)] });
    expect(recovered(node)).toEqual(['barrier', 'v2', '']);
  });

  it('discards a leftover entry that would end the current configuration', () => {
    const node = new LoneCore({ accepted: [barrier(1, MID), entry(2, LOW, voters(2, 2)), entry(3, LOW)] });
    expect(recovered(node)).toEqual(['barrier', '', '']);
  });

  const withLeftovers = (options = {}) =>
    new LoneCore({ promised: MID, decidedUpTo: 2, accepted: entries(3, 4, LOW) }, options);

  it('remembers a barrier that it learned, restarted with, or got in a snapshot', () => {
    const known = { generationKey: 0, ballot: MID };
    const learned = withLeftovers();
    learned.catchUp(3, [barrier(3, MID)]);
    expect(recovered(learned)).toEqual(['']);
    expect(recovered(withLeftovers({ barrier: known }))).toEqual(['', '']);
    const installed = withLeftovers();
    installed.give({ kind: 'snapshotInstalled', slot: 3, configuration: voters(3), barrier: known });
    expect(recovered(installed)).toEqual(['']);
  });

  it('is not misled by a lower barrier after a higher one, or by one from before a disaster recovery', () => {
    const node = withLeftovers({ barrier: { generationKey: 0, ballot: MID } });
    node.catchUp(3, [barrier(3, LOW, MID)]);
    expect(recovered(node)).toEqual(['']);
    expect(recovered(withLeftovers({ barrier: { generationKey: 5, ballot: HIGH } }))).toEqual(['v3', 'v4']);
  });

  it('campaigns with a ballot above that of a barrier that it knows only from a snapshot', () => {
    const node = withLeftovers({ barrier: { generationKey: 0, ballot: HIGH } });
    expect(node.campaign().ballot).toBe(ballotOf(10, 1));
  });
});

describe('writes that failed at a leader that was cut off', () => {
  type Story = (cluster: DiskCluster, old: MemberSlot, next: MemberSlot) => void;
  const heal = (cluster: DiskCluster) => {
    cluster.cut.clear();
    cluster.run(3000);
  };
  const failOver: Story = (cluster, old) => {
    heal(cluster);
    cluster.give(cluster.leader(), { kind: 'transfer', target: old });
  };
  const stories: Record<string, Story> = {
    'a failover to the old leader': failOver,
    "the old leader's return during an election": (cluster, _, next) => {
      cluster.stop(next);
      heal(cluster);
    },
    'a restart of all nodes': (cluster, old, next) => {
      heal(cluster);
      for (const member of [1, 2, 3]) cluster.restart(member);
      failOver(cluster, old, next);
    },
    'a membership change': (cluster, old, next) => {
      const { memberSlot: _, ...member } = exampleMember(4);
      expect(cluster.change(next, { kind: 'addLearner', member })).toBeNull();
      failOver(cluster, old, next);
    },
  };

  function play(story: Story, rules = PAXOS_RULES): string[] {
    const cluster = new DiskCluster([1, 2, 3], {}, rules);
    cluster.run(2000);
    const old = cluster.leader();
    cluster.propose(old, 'first', 1);
    cluster.isolate(old);
    for (const sequence of range(2, 17)) {
      cluster.propose(old, `failed ${sequence}`, sequence);
      cluster.give(old, { kind: 'abandon', request: requestId(sequence, old) });
    }
    cluster.run(3000);
    const next = cluster.leader();
    cluster.propose(next, 'final', 1);
    story(cluster, old, next);
    cluster.run(3000);
    expect(cluster.status(old).decidedUpTo).toBeGreaterThanOrEqual(17);
    return cluster.delivered(old);
  }

  it.each(Object.entries(stories))('are never applied after %s', (_, story) => {
    expect(play(story)).toEqual(['first', 'final']);
    expect(play(story, { ...PAXOS_RULES, needsBarrier: () => false }).at(-1)).toBe('failed 17');
  });
});
