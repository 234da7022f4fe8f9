import { describe, expect, it } from 'vitest';
import {
  entries,
  entry,
  heartbeat,
  HIGH,
  LoneCore,
  LOW,
  MID,
  voters,
} from '../programs/simulator/under-test/lone-core.ts';

const leading = (leaderBallot: number, decidedUpTo: number) =>
  heartbeat({ believedLeader: 2, leaderBallot, decidedUpTo });

describe("a leader's notice to a follower that slots are decided", () => {
  it.for([
    [LOW, []],
    [MID, ['v1', 'v2']],
    [HIGH, []],
  ] as const)('of ballot %i decides only the entries accepted under that ballot', ([ballot, delivered]) => {
    const node = new LoneCore({ accepted: entries(1, 3, MID) });
    expect(node.hear(2, leading(ballot, 2)).delivered).toEqual(delivered);
  });

  it('counts only if the leader itself sends it', () => {
    expect(new LoneCore({ accepted: entries(1, 1, LOW) }).hear(3, leading(LOW, 1)).delivered).toEqual([]);
  });

  it('is kept until the entries arrive, whatever older notices follow', () => {
    const node = new LoneCore();
    expect(node.accept(MID, entries(2, 3, MID), 2).sent('catchUpRequest')).toMatchObject([{ to: 3, fromSlot: 1 }]);
    node.accept(MID, [], 1);
    node.hear(2, leading(LOW, 3));
    expect(node.catchUp(2, [entry(1, LOW)]).delivered).toEqual(['v1', 'v2']);
  });

  it('is not carried over to a higher ballot', () => {
    const node = new LoneCore();
    node.accept(LOW, [], 2);
    const effects = node.accept(MID, entries(1, 2, MID));
    expect([effects.delivered, effects.sent('catchUpRequest')]).toEqual([[], []]);
  });

  it("is written to the follower's log once, with the next write or heartbeat", () => {
    const node = new LoneCore({ accepted: entries(1, 2, LOW) });
    expect(node.accept(LOW, [], 1).records).toEqual([]);
    expect(node.run(100).records).toEqual([{ kind: 'decided', upTo: 1 }]);
    expect(node.accept(LOW, [entry(3, LOW)], 2).records).toMatchObject([{ kind: 'accepted' }, { upTo: 2 }]);
  });
});

describe('a lagging node that fetches decided entries from its peers', () => {
  it('replaces an older acceptance on disk before it records the decision', () => {
    const effects = new LoneCore({ accepted: [entry(1, LOW, 'stale')] }).catchUp(2, [entry(1, MID)]);
    expect(effects.delivered).toEqual(['v1']);
    expect(effects.records).toEqual([
      { kind: 'promised', ballot: MID },
      { kind: 'accepted', entry: entry(1, MID) },
      { kind: 'decided', upTo: 1 },
    ]);
  });

  it.for([LOW, MID])(
    'under ballot %i keeps a local copy that is at least as new, and reports a conflicting value',
    (ballot) => {
      const node = new LoneCore({ accepted: entries(1, 2, MID) });
      expect(node.catchUp(2, [entry(1, ballot), entry(2, ballot, 'other'), entry(3, ballot)]).all).toMatchObject([
        { kind: 'deliver', entry: entry(1, MID) },
        { event: { kind: 'contradicted', from: 2, slot: 2 } },
        { message: { kind: 'catchUpRequest', fromSlot: 2 } },
      ]);
    },
  );

  it('skips slots that it knows, and stops at a gap in the slots or a corrupt value', () => {
    const node = new LoneCore({ decidedUpTo: 1 });
    expect(node.catchUp(2, [...entries(1, 2, LOW), entry(4, LOW)]).delivered).toEqual(['v2']);
    expect(node.catchUp(2, [{ ...entry(3, LOW), digest: 1 }, entry(4, LOW)])).toMatchObject({
      delivered: [],
      events: [{ kind: 'digestMismatch', from: 2, slot: 3 }],
    });
  });

  it('asks for one page of entries after another until it has everything', () => {
    const node = new LoneCore();
    const after = (slot: number) => node.catchUp(2, [entry(slot, LOW)], { decidedUpTo: 3 }).sent('catchUpRequest');
    expect([1, 1, 2, 3].map(after)).toMatchObject([[{ fromSlot: 2 }], [], [{ fromSlot: 3 }], []]);
  });

  it('alternates between silent peers, and waits up to four times as long until one answers', () => {
    const node = new LoneCore();
    const askedIn = (ms: number) =>
      node
        .run(ms, [2, 3], { decidedUpTo: 9, believedLeader: 9 })
        .sent('catchUpRequest')
        .map(({ to }) => to);
    expect(askedIn(60)).toEqual([2]);
    for (const [ms, member] of [
      [200, 2],
      [400, 3],
      [800, 3],
      [800, 2],
    ] as const)
      expect([askedIn(ms - 10), askedIn(10)]).toEqual([[], [member]]);
    node.catchUp(2, [entry(1, LOW)], { decidedUpTo: 9 });
    expect(askedIn(200)).toHaveLength(1);
  });

  it('does not repeat a request that brought nothing, and tries another peer', () => {
    const node = new LoneCore();
    node.accept(LOW, [], 5);
    node.catchUp(2, [], { decidedUpTo: 5 });
    expect(node.accept(LOW, [], 5).sent('catchUpRequest')).toEqual([]);
    expect(node.run(60, [2, 3], { decidedUpTo: 5, believedLeader: 2 }).sent('catchUpRequest')).toMatchObject([
      { to: 3 },
    ]);
  });

  it('asks only peers that are ahead, and only while its own decided slot does not advance', () => {
    const node = new LoneCore({ accepted: entries(1, 1, LOW) });
    expect(node.run(100, [2], leading(LOW, 0)).sent('catchUpRequest')).toEqual([]);
    node.hear(2, leading(LOW, 5));
    expect([node.run(50), node.run(50)].map((effects) => effects.sent('catchUpRequest').length)).toEqual([0, 1]);
  });
});

describe('a lagging peer that asks this node for log entries', () => {
  const ask = (node: LoneCore, fromSlot: number) => node.hear(3, { kind: 'catchUpRequest', fromSlot });

  it('gets only decided entries, from memory or from disk', () => {
    const node = new LoneCore({ decidedUpTo: 1 });
    node.accept(LOW, entries(2, 4, LOW), 3);
    const answer = [{ to: 3, fromSlot: 2, entries: entries(2, 3, LOW), decidedUpTo: 3, snapshotSlot: 0 }];
    expect(ask(node, 2).sent('catchUpEntries')).toMatchObject(answer);
    expect(ask(node, 4).sent('catchUpEntries')).toMatchObject([{ entries: [] }]);
    const read = node.give({ kind: 'logRead', to: 3, fromSlot: 2, entries: entries(2, 4, LOW), snapshotSlot: 1 });
    expect(read.sent('catchUpEntries')).toMatchObject(answer);
  });

  it('causes one read of the disk at a time', () => {
    const node = new LoneCore({ decidedUpTo: 1 });
    const reads = () => ask(node, 1).of('readLog').length;
    expect([reads(), reads()]).toEqual([1, 0]);
    node.nowMs += 200;
    expect([reads(), reads()]).toEqual([1, 0]);
    node.give({ kind: 'logRead', to: 3, fromSlot: 1, entries: [], snapshotSlot: 1 });
    expect(reads()).toBe(1);
  });
});

describe('a snapshot that a peer offers to a lagging node', () => {
  it('is fetched only if it is needed, and again after two minutes without an outcome', () => {
    const node = new LoneCore({ decidedUpTo: 3 });
    const offer = (fromSlot: number, snapshotSlot: number) =>
      node.catchUp(2, [], { fromSlot, snapshotSlot }).of('fetchSnapshot').length;
    expect([offer(3, 9), offer(4, 3), offer(4, 9), offer(4, 9)]).toEqual([0, 0, 1, 0]);
    node.nowMs += 119_999;
    expect(offer(4, 9)).toBe(0);
    expect(node.status.behind).toContain('slot 9 is fetched from member 2, for 120 s');
    node.nowMs += 1;
    expect(offer(4, 9)).toBe(1);
  });

  it('brings its membership into force before the entries after it are decided', () => {
    const node = new LoneCore();
    node.accept(LOW, [entry(6, LOW, voters(5, 3)), entry(7, LOW)], 6);
    node.give({ kind: 'snapshotInstalled', barrier: null, slot: 5, configuration: voters(4, 2) });
    expect(node.status).toMatchObject({ configuration: voters(5, 3), appliedUpTo: 5, decidedUpTo: 6, acceptedUpTo: 7 });
  });
});

it('a lagging node keeps asking the only peer that is ahead, although that peer sent no entries', () => {
  const node = new LoneCore();
  node.run(10, [2], leading(LOW, 5));
  node.catchUp(2, [], { decidedUpTo: 5 });
  expect(node.run(300, [3]).sent('catchUpRequest')).toMatchObject([{ to: 2 }]);
});
