import { describe, expect, it } from 'vitest';
import { exampleMember } from '../programs/simulator/example-member.ts';
import {
  entries,
  entry,
  establishedLeader,
  HIGH,
  LoneCore,
  LOW,
  MID,
  OPTIONS,
  range,
  requestId,
  slotsOf,
  voters,
} from '../programs/simulator/under-test/lone-core.ts';
import { FollowerProgress } from './follower.ts';

describe('a leader decides a slot', () => {
  it('when a quorum has it on disk, counting itself like any other', () => {
    const node = establishedLeader();
    node.propose(1);
    expect(node.accepted(2, 3).delivered).toEqual([]);
    expect(node.sync().delivered).toEqual(['p1']);
    node.propose(2);
    node.accepted(2, 4);
    expect(node.accepted(3, 4).delivered).toEqual(['p2']);
  });

  it('not for a copy that is not yet durable, has another ballot, or is on a non-voter', () => {
    const members = [...voters(3).members, { ...exampleMember(4), role: 'learner' } as const];
    const node = new LoneCore(
      { promised: MID, decidedUpTo: 1 },
      { configuration: { ...voters(4), members } },
    ).establish();
    node.propose(1);
    node.sync();
    node.accepted(2, 2, { receivedUpTo: 3 });
    for (const ballot of [LOW, HIGH]) node.accepted(3, 5, { ballot });
    for (const member of [4, 9]) node.accepted(member, 3);
    node.run(200, [2, 3]);
    expect(node.status).toMatchObject({ role: 'leader', decidedUpTo: 2 });
  });

  it('not for its own copy from an earlier ballot', () => {
    const node = new LoneCore();
    node.accept(LOW, entries(1, 2, LOW));
    expect(node.lead().accepted(2, 2).delivered).toEqual([]);
  });

  it('only after it has proposed the slot itself, even if the followers already acknowledge later slots', () => {
    const node = new LoneCore(
      { promised: MID, accepted: [entry(1, LOW), entry(2, LOW, 'stale')] },
      { maxBatchBytes: 2 },
    );
    node.campaign().promise(2, { entries: entries(1, 2, MID) });
    node.accepted(2, 2);
    expect(node.accepted(3, 2).delivered).toEqual(['v1', 'v2']);
  });

  it('and tells all followers at once if nothing else is undecided, without needing a tick', () => {
    const node = establishedLeader();
    node.propose(1);
    node.sync();
    expect(node.core.restsUntilMs).toBe(node.nowMs + 50);
    expect(node.accepted(2, 3).sent('accept')).toMatchObject([2, 3].map((to) => ({ to, entries: [], decidedUpTo: 3 })));
    expect(node.core.restsUntilMs).toBe(node.nowMs + 50);
    expect(node.run(10).sent('accept')).toEqual([]);
  });

  it('but tells a follower without reading clients only at the next tick, unless that follower forwarded a waiting write or has reconnected', () => {
    const node = establishedLeader();
    const notified = (slot: number) => {
      node.sync();
      return node
        .accepted(2, slot)
        .sent('accept')
        .map(({ to }) => to);
    };
    node.give({ kind: 'localReaders', member: 3, hasLocalReaders: false });
    node.propose(1);
    expect(notified(3)).toEqual([2]);
    expect(node.core.restsUntilMs).toBe(node.nowMs + 10);
    expect(node.run(10).sent('accept', 3)).toMatchObject([{ decidedUpTo: 3 }]);
    node.hear(3, { kind: 'forward', request: requestId(1, 3), value: Buffer.from('x'), hops: 0 });
    expect(notified(4)).toEqual([2, 3]);
    node.give({ kind: 'link', member: 3, up: true });
    node.propose(2);
    expect(notified(5)).toEqual([2, 3]);
  });

  it('and, if other slots are undecided, tells the node that forwarded the write at once and the others at the next tick', () => {
    const node = establishedLeader();
    node.hear(3, { kind: 'forward', request: requestId(1, 3), value: Buffer.from('x'), hops: 0 });
    node.sync();
    node.propose(1);
    expect(node.accepted(2, 3).sent('accept')).toMatchObject([{ to: 3, entries: [], decidedUpTo: 3 }]);
    expect(node.core.restsUntilMs).toBe(-Infinity);
    expect([node.run(10), node.run(10)].map((effects) => effects.sent('accept').length)).toEqual([2, 0]);
    expect(node.core.restsUntilMs).toBe(node.nowMs + 30);
    node.sync();
    node.propose(2);
    expect(node.accepted(2, 4).sent('accept')).toEqual([]);
  });
});

describe("a leader's batches of log entries", () => {
  it('are sent once per disk sync, within their size limit, with the entries taken over from earlier leaders first', () => {
    const node = new LoneCore({ accepted: entries(1, 5, LOW) }, { maxBatchBytes: 4 }).lead();
    for (const sequence of [1, 2, 3]) expect(node.propose(sequence).written).toEqual([]);
    node.propose(4, 'oversized');
    expect(node.status.undecidedSlots).toBe(10);
    const batches = (syncs: number) => range(1, syncs).map(() => node.sync().written.join());
    expect(batches(4)).toEqual(['v3,v4', 'v5', 'barrier', '']);
    expect(node.accepted(2, 6).written).toEqual(['p1', 'p2']);
    expect(batches(3)).toEqual(['p3', 'oversized', '']);
  });

  it('taken over from earlier leaders stay within the limit of undecided slots', () => {
    const node = new LoneCore({ accepted: entries(1, 5, LOW) }, { maxUndecidedSlots: 2 }).lead();
    expect(node.sync().written).toEqual([]);
    expect(node.accepted(2, 1).written).toEqual(['v3']);
  });

  it('hold at most 2048 slots, and are sent as each follower makes room', () => {
    const node = establishedLeader({ maxUndecidedSlots: 4096 });
    for (const sequence of range(1, 2050)) node.propose(sequence, String(sequence).padStart(18));
    const effects = node.sync();
    expect(effects.written).toHaveLength(2048);
    // The window of 16 KiB holds the first message and 325 entries of 50 bytes.
    expect(effects.sent('accept', 2).flatMap((accept) => slotsOf(accept.entries))).toEqual(range(4, 328));
    expect(node.accepted(2, 328).sent('accept', 2)[0]?.entries[0]?.slot).toBe(329);
  });

  it('are resent from the last slot that a follower has on disk, only to reachable followers that lack them', () => {
    const node = establishedLeader({ configuration: voters(5) });
    node.run(500, [2, 3]);
    expect(node.propose(1).sent('accept')).toMatchObject([{ to: 2 }, { to: 3 }]);
    node.accepted(2, 3);
    node.accepted(3, 2, { receivedUpTo: 3 });
    expect(node.run(90, [2, 3]).sent('accept')).toEqual([]);
    expect(node.run(100, [2, 3]).sent('accept')).toMatchObject([{ to: 3, entries: [{ slot: 3 }], decidedUpTo: 2 }]);
  });

  it('are replaced by an empty accept with the decided slot for a follower that lacks only decided slots, or has not promised the ballot', () => {
    const node = new LoneCore({ decidedUpTo: 3 }).campaign();
    expect(node.promise(2).sent('accept', 3)).toMatchObject([
      { entries: [{ slot: 4 }] },
      { entries: [], decidedUpTo: 3 },
    ]);
    node.sync();
    node.accepted(2, 4);
    const notice = { to: 3, entries: [], decidedUpTo: 4 };
    expect(node.run(100).sent('accept')).toMatchObject([notice]);
    expect(node.reply(3, { promised: 0 }).sent('accept')).toMatchObject([notice]);
  });
});

describe("the leader's record of a follower's progress", () => {
  const answer = (durableUpTo: number, receivedUpTo: number) =>
    ({ kind: 'accepted', ballot: LOW, durableUpTo, receivedUpTo }) as const;
  const overdueAt = (follower: FollowerProgress) => range(0, 3000).find((ms) => follower.isOverdue(ms));

  it('ignores outdated acknowledgements, and frees the send window for the entries that have arrived', () => {
    const follower = new FollowerProgress(OPTIONS, 0, 0);
    const { roomBytes } = follower;
    for (const upTo of [2, 4]) follower.onSent(upTo, 100, 0);
    for (const message of [answer(1, 2), answer(0, 1)]) follower.onAccepted(message, 0);
    expect(follower).toMatchObject({ durableUpTo: 1, receivedUpTo: 2, sentUpTo: 4, roomBytes: roomBytes - 100 });
    follower.restartSending(0);
    expect(follower).toMatchObject({ durableUpTo: 1, receivedUpTo: 1, sentUpTo: 1, roomBytes });
    follower.onAccepted(answer(1, 5), 0);
    expect(follower).toMatchObject({ sentUpTo: 5, roomBytes });
  });

  it.for([
    [0, 0, 1400],
    [0, 1, 1150],
    [1, 1, 1150],
  ] as const)(
    'doubles its resend timeout twice, and resets it on progress (%i durable and %i received slots)',
    ([durable, received, atMs]) => {
      const follower = new FollowerProgress(OPTIONS, 0, 0);
      for (const upTo of [1, 2]) follower.onSent(upTo, 1, upTo * 10);
      expect(overdueAt(follower)).toBe(110);
      for (const expected of [1200, 1400, 1400]) {
        follower.restartSending(1000);
        expect(overdueAt(follower)).toBe(expected);
      }
      follower.onAccepted(answer(0, durable), 1020);
      follower.onAccepted(answer(durable, received), 1050);
      expect(overdueAt(follower)).toBe(atMs);
    },
  );
});
