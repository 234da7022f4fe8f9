import { describe, expect, it } from 'vitest';
import { MORE_PROMISE_PAGES_MARKER } from '../shared/contract/cluster/peer.ts';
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

describe("an acceptor's promise", () => {
  it('is sent only once it is synced to disk, also when the prepare is repeated', () => {
    const node = new LoneCore();
    expect(node.prepare(MID).records).toEqual([{ kind: 'promised', ballot: MID }]);
    expect(node.prepare(MID).all).toMatchObject([{ to: 3, message: { kind: 'promise' }, afterDurable: 1 }]);
    node.sync();
    expect(node.prepare(MID).sent('promise')).toMatchObject([{ afterDurable: 0 }]);
  });

  it.for([
    [LOW, 2],
    [HIGH, 1],
  ] as const)('is refused to ballot %i of configuration %i', ([ballot, configId]) => {
    const node = new LoneCore({ promised: MID }, { configuration: voters(3, 2) });
    expect(node.prepare(ballot, 1, configId).all).toMatchObject([
      { message: { kind: 'nack', ballot, promised: MID, configId: 2 } },
    ]);
  });

  it.for([16, 64, 1024, 2048, 65_536])(
    'reports every slot accepted or lost from disk, in pages of %i bytes',
    (maxBatchBytes) => {
      const faulty = [1, 9, 10, 20, 33].map((slot) => ({ slot, ballot: MID }));
      const accepted = entries(2, 30, LOW).filter(({ slot }) => slot !== 9 && slot !== 15);
      const node = new LoneCore({ promised: MID, accepted, faulty }, { maxBatchBytes });
      const pages = node.prepare(HIGH).sent('promise');
      const endOf = (at: number) => pages[at]?.entries.at(-1)?.slot ?? 0;
      while (pages.at(-1)?.page === MORE_PROMISE_PAGES_MARKER && pages.length < 100)
        pages.push(...node.prepare(HIGH, endOf(pages.length - 1) + 1).sent('promise'));
      expect(pages.flatMap((page) => page.entries)).toEqual(accepted);
      for (const [at, page] of pages.entries()) {
        const last = at === pages.length - 1;
        const listed = faulty.filter(({ slot }) => last || (slot >= page.fromSlot && slot <= endOf(at)));
        expect(page).toMatchObject({
          fromSlot: endOf(at - 1) + 1,
          last,
          faulty: listed,
          decidedUpTo: 0,
          afterDurable: 1,
        });
      }
    },
  );

  it.for([
    [4, [0, 1, 2, 3]],
    [5, [0, 1, 2, MORE_PROMISE_PAGES_MARKER]],
  ] as const)('of %i pages sends at most four pages at first', ([count, numbers]) => {
    const node = new LoneCore({ accepted: entries(1, count, LOW) }, { maxBatchBytes: 64 });
    expect(
      node
        .prepare(MID)
        .sent('promise')
        .map(({ page }) => page),
    ).toEqual(numbers);
  });

  it.for([
    { decidedUpTo: 266, fromSlot: 11, first: 11 },
    { decidedUpTo: 267, fromSlot: 11, first: 268 },
    { decidedUpTo: 20, fromSlot: 10, first: 21 },
    { decidedUpTo: 20, fromSlot: 25, first: 25 },
  ])(
    'from slot $fromSlot, with slots 11 to $decidedUpTo decided in memory, reports entries from slot $first',
    ({ first, ...slots }) => {
      const node = new LoneCore({ decidedUpTo: 10 });
      node.accept(LOW, entries(11, 300, LOW), slots.decidedUpTo);
      const [page] = node.prepare(MID, slots.fromSlot).sent('promise');
      expect(page).toMatchObject(slots);
      expect(page?.entries[0]?.slot).toBe(first);
    },
  );
});

describe('accepting a proposal', () => {
  it.for([0, 1])('of %i entries also promises its ballot', (count) => {
    const node = new LoneCore();
    expect(node.accept(MID, entries(1, count, MID)).records[0]).toEqual({ kind: 'promised', ballot: MID });
    expect(node.accept(LOW, entries(1, 2, LOW), 2).all).toMatchObject([{ message: { kind: 'nack' } }]);
  });

  it('is written again under a new ballot, even with the same value', () => {
    const node = new LoneCore({ promised: MID, accepted: entries(1, 1, LOW) });
    expect(node.accept(MID, entries(1, 1, MID)).records).toEqual([{ kind: 'accepted', entry: entry(1, MID) }]);
    expect(node.accept(MID, entries(1, 1, MID)).records).toEqual([]);
  });

  it('never replaces a decided value', () => {
    const node = new LoneCore();
    node.accept(LOW, entries(1, 1, LOW), 1);
    expect(node.accept(MID, [entry(1, MID, 'other'), entry(2, MID)]).written).toEqual(['v2']);
  });

  it('first marks the slots that the same message announces as decided, and only then applies the limit on undecided slots', () => {
    const node = new LoneCore({}, { maxUndecidedSlots: 1 });
    node.accept(LOW, entries(1, 3, LOW));
    expect(node.accept(LOW, entries(3, 7, LOW), 2).written).toEqual(['v4', 'v5', 'v6']);
  });
});

describe("an acceptor's acknowledgement of accepted slots", () => {
  /** The reply to a leader that sends slot 1 again. It leaves at once, so it may count only what is durable. */
  function durableAt(node: LoneCore) {
    const replies = node.accept(node.ballot, entries(1, 1, node.ballot)).sent('accepted');
    return replies.find(({ afterDurable }) => afterDurable === 0)?.durableUpTo;
  }

  it('is sent once, after the last log record that it covers is synced to disk', () => {
    const node = new LoneCore();
    expect(node.accept(LOW, entries(1, 2, LOW)).sent('accepted')).toMatchObject([
      { to: 2, ballot: LOW, durableUpTo: 2, receivedUpTo: 2, afterDurable: 3 },
    ]);
    expect(node.accept(LOW, []).sent('accepted')).toEqual([]);
  });

  it('advances with each disk sync, and never beyond what is synced', () => {
    const node = new LoneCore();
    for (const slot of [1, 2, 3]) node.accept(LOW, [entry(slot, LOW)]);
    for (const record of [1, 2, 3, 4]) {
      node.sync(record);
      expect(durableAt(node)).toBe(record - 1);
    }
  });

  it.for([0, 4])('starts from zero under a new ballot, with %i records of the old ballot durable', (synced) => {
    const node = new LoneCore();
    node.accept(LOW, entries(1, 3, LOW));
    node.sync(synced);
    expect(node.accept(MID, entries(1, 1, MID)).sent('accepted')).toMatchObject([
      { ballot: MID, durableUpTo: 1, afterDurable: 6 },
    ]);
    node.sync(5);
    expect(durableAt(node)).toBe(0);
    node.sync();
    expect(durableAt(node)).toBe(1);
  });

  it.for([
    ['an empty slot', {}, []],
    ['an older ballot', { accepted: [entry(2, LOW)] }, []],
    ['a lost slot', { promised: MID, faulty: [{ slot: 2, ballot: MID }] }, []],
    ['a corrupt value', {}, [{ ...entry(2, MID), digest: 1 }]],
  ] as const)('stops before %s until that slot is accepted', ([, recovered, second]) => {
    const node = new LoneCore(recovered);
    expect(node.accept(MID, [entry(1, MID), ...second, entry(3, MID)]).sent('accepted')).toMatchObject([
      { durableUpTo: 1 },
    ]);
    expect(node.accept(MID, [entry(2, MID)]).sent('accepted')).toMatchObject([{ durableUpTo: 3 }]);
  });

  it('covers the entries that were already on disk when the node started', () => {
    expect(durableAt(new LoneCore({ accepted: entries(1, 2, LOW) }))).toBe(2);
  });

  it('covers decided values fetched from a peer once they are synced to disk, and is sent only for the promised ballot', () => {
    const node = new LoneCore();
    node.accept(MID, []);
    node.sync();
    expect(node.catchUp(2, [entry(1, LOW)]).sent('accepted')).toMatchObject([
      { to: 3, durableUpTo: 1, afterDurable: 2 },
    ]);
    node.prepare(HIGH);
    expect(node.catchUp(2, [entry(2, HIGH)]).sent('accepted')).toEqual([]);
    expect(node.hear(2, heartbeat({ believedLeader: 2, leaderBallot: HIGH })).sent('accepted')).toEqual([]);
  });
});
