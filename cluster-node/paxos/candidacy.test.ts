import { describe, expect, it } from 'vitest';
import { ballotOf } from '../shared/contract/cluster/ballot.ts';
import { MORE_PROMISE_PAGES_MARKER } from '../shared/contract/cluster/peer.ts';
import { entries, entry, HIGH, LoneCore, LOW, MID, range, voters } from '../programs/simulator/under-test/lone-core.ts';

const FIVE = { configuration: voters(5) };
const candidate = (...[state, options]: ConstructorParameters<typeof LoneCore>) =>
  new LoneCore({ promised: HIGH, ...state }, options).campaign();
const MORE = { last: false, page: MORE_PROMISE_PAGES_MARKER };

describe('a candidate for leadership', () => {
  it('sends the other voters a prepare from its first undecided slot, once its new ballot is synced to disk', () => {
    const node = new LoneCore({ promised: MID, decidedUpTo: 4 });
    const effects = node.hear(3, { kind: 'transferLeadership', ballot: MID });
    const prepare = { ballot: ballotOf(3, 1), fromSlot: 5, configId: 1, afterDurable: 1 };
    expect(effects.records[0]).toEqual({ kind: 'promised', ballot: prepare.ballot });
    expect(effects.sent('prepare')).toMatchObject([
      { to: 2, ...prepare },
      { to: 3, ...prepare },
    ]);
  });

  it('counts its own promise only when it is durable', () => {
    const node = new LoneCore({}, { configuration: voters(1) });
    node.run(100);
    expect(node.status.role).toBe('candidate');
    node.sync();
    expect(node.status.role).toBe('leader');
  });

  it('counts each voter once, and only complete promises for its own ballot', () => {
    const node = candidate({}, FIVE);
    for (const member of [2, 2, 9]) node.promise(member);
    for (const ballot of [node.ballot - 1024, node.ballot + 1024]) node.promise(3, { ballot });
    node.promise(4, { ...MORE, entries: entries(1, 1, LOW) });
    expect(node.status.role).toBe('candidate');
    expect(node.promise(5).events).toContainEqual({ kind: 'becameLeader', ballot: node.ballot, fromSlot: 1 });
  });

  it('needs a phase 1 quorum to lead, even if the phase 2 quorum is smaller', () => {
    const node = candidate({}, { configuration: { ...voters(3), quorumSizes: { phase1: 3, phase2: 1 } } });
    node.promise(2);
    expect(node.status.role).toBe('candidate');
  });

  it.for([
    [LOW, MID, HIGH],
    [LOW, HIGH, MID],
    [MID, LOW, HIGH],
    [MID, HIGH, LOW],
    [HIGH, LOW, MID],
    [HIGH, MID, LOW],
  ] as const)(
    'proposes the value of the highest ballot, given its own %i and the reported %i and %i',
    ([own, first, second]) => {
      const under = (ballot: number) => [entry(1, ballot, `${ballot}`)];
      const node = candidate({ accepted: under(own) }, FIVE);
      node.promise(2, { entries: under(first) });
      const { records, written } = node.promise(3, { entries: under(second) });
      expect(records[0]).toEqual({ kind: 'accepted', entry: entry(1, node.ballot, `${HIGH}`) });
      expect(written).toEqual([`${HIGH}`, 'barrier']);
    },
  );

  it.for([
    [2, 4],
    [4, 2],
  ] as const)('fills the gaps around its own slot %i and the reported slot %i', ([own, reported]) => {
    const node = candidate({ accepted: [entry(own, LOW)] });
    expect(node.promise(2, { entries: [entry(reported, LOW)] }).written).toEqual(['', 'v2', '', 'v4', 'barrier']);
  });

  it.for([
    [2, []],
    [1, ['v2', 'barrier']],
    [3, ['v2', 'barrier']],
  ] as const)('that recovers a switch to configuration %i proposes after it %j', ([configId, rest]) => {
    const reported = [entry(1, LOW, voters(3, configId)), entry(2, LOW)];
    expect(candidate().promise(2, { entries: reported }).written.slice(1)).toEqual(rest);
  });

  it('learns all slots that the most advanced acceptor has decided before it leads', () => {
    const node = candidate({}, FIVE);
    node.promise(2, { decidedUpTo: 2 });
    expect(node.promise(3, { decidedUpTo: 1 }).sent('catchUpRequest')).toMatchObject([{ to: 2, fromSlot: 1 }]);
    node.catchUp(3, entries(1, 1, LOW));
    expect(node.status.role).toBe('candidate');
    node.catchUp(2, entries(2, 2, LOW));
    expect(node.status.role).toBe('leader');
  });

  it('treats as decided only those entries of a promise that the promising acceptor knows to be decided', () => {
    expect(candidate().promise(2, { entries: entries(1, 3, LOW), decidedUpTo: 2 }).delivered).toEqual(['v1', 'v2']);
  });
});

describe('a promise that reaches a candidate in several pages', () => {
  const page = (slot: number) => ({ fromSlot: slot, entries: [entry(slot, LOW)], last: slot === 3, page: slot - 1 });

  it.for([[[2, 3]], [[1, 3]], [[2, 1, 3]], [[1, 1, 3]]])('is incomplete after the pages %j', ([slots = []]) => {
    const node = candidate();
    for (const slot of slots) node.promise(2, page(slot));
    expect(node.status.role).toBe('candidate');
    for (const slot of [1, 2, 1]) node.promise(2, page(slot));
    expect(node.promise(2, page(3)).written).toEqual(['v1', 'v2', 'v3', 'barrier']);
  });

  it('does not count a page with a corrupt value', () => {
    const node = candidate();
    const { events } = node.promise(2, { entries: [entry(1, LOW), { ...entry(2, LOW), digest: 1 }] });
    expect(events).toEqual([{ kind: 'digestMismatch', from: 2, slot: 2 }]);
  });

  it('stays complete when an earlier page arrives again', () => {
    const node = candidate({}, FIVE);
    for (const slot of [1, 2, 3, 1]) node.promise(2, page(slot));
    expect(node.promise(3).written).toEqual(['v1', 'v2', 'v3', 'barrier']);
  });

  it.for([
    [1, 0],
    [0, 1],
  ])('keeps the node a candidate if either page reports a decided slot (%i and %i)', ([first = 0, second = 0]) => {
    const node = candidate();
    node.promise(2, { ...page(2), fromSlot: 1, decidedUpTo: first });
    node.promise(2, { ...page(3), decidedUpTo: second });
    expect(node.status.role).toBe('candidate');
  });

  it('has its further pages requested once, and again only after four heartbeats without them', () => {
    const node = candidate();
    expect(node.promise(2, page(1)).sent('prepare')).toEqual([]);
    expect(node.promise(2, { ...page(2), ...MORE }).sent('prepare')).toMatchObject([{ to: 2, fromSlot: 3 }]);
    expect(node.promise(2, { ...page(2), ...MORE }).sent('prepare')).toEqual([]);
    expect(
      node
        .run(190)
        .sent('prepare')
        .map(({ to }) => to),
    ).toEqual([3, 3, 3]);
    expect(node.run(10).sent('prepare', 2)).toMatchObject([{ fromSlot: 3 }]);
  });

  it('makes the candidate repeat its prepare to members that have answered, so that they do not campaign', () => {
    const node = candidate({}, FIVE);
    node.promise(2);
    expect(node.run(100).sent('prepare', 2)).toEqual([]);
    node.promise(3, page(1));
    expect(node.run(100).sent('prepare', 2)).toHaveLength(2);
  });

  it.for([
    [0, 490],
    [1, 910],
    [5, 2000],
  ] as const)('of which %i pages came slowly times out after %i ms', ([pages, ms]) => {
    const node = candidate();
    for (const slot of range(1, pages)) {
      node.run(400);
      node.promise(2, { ...page(slot), ...MORE });
    }
    node.run(ms - 10);
    expect(node.status.role).toBe('candidate');
    node.run(10);
    expect(node.status.role).toBe('follower');
  });

  it.for([
    [2 ** 18, 0],
    [2 ** 18 + 1, 1],
  ] as const)('with a gap of %i slots between entries is rejected %i times', ([gap, count]) => {
    const reported = [entry(7 + gap, LOW), entry(7 + 2 * gap, LOW)];
    expect(candidate().promise(2, { ...MORE, decidedUpTo: 7, entries: reported }).events).toHaveLength(count);
  });
});

describe("a slot whose accepted value a voter's disk has lost", () => {
  it.for([
    { lost: MID, shown: LOW, role: 'candidate' },
    { lost: MID, shown: MID, role: 'leader' },
    { lost: LOW, shown: MID, role: 'leader' },
    { lost: null, shown: MID, role: 'candidate' },
  ])('under ballot $lost, with a copy under ballot $shown, leaves the candidate a $role', ({ lost, shown, role }) => {
    const [faulty, copy] = [[{ slot: 1, ballot: lost }], [entry(1, shown)]];
    const [damaged, intact] = [candidate({ faulty }), candidate({ accepted: copy })];
    damaged.promise(2, { entries: copy });
    intact.promise(2, { faulty });
    expect([damaged.status.role, intact.status.role]).toEqual([role, role]);
  });

  it('blocks the election while the voters that lost it and the voters that have not answered form a quorum', () => {
    const node = candidate({}, FIVE);
    for (const member of [2, 3]) node.promise(member, { faulty: [2, 4].map((slot) => ({ slot, ballot: LOW })) });
    node.promise(4);
    expect(node.status.behind).toContain('chosen in slot 2 ');
    node.promise(5);
    expect(node.status).toMatchObject({ role: 'leader', behind: null });
  });

  it('blocks the election if a small phase 2 quorum may have chosen it', () => {
    const node = candidate({}, { configuration: { ...voters(3), quorumSizes: { phase1: 3, phase2: 1 } } });
    node.promise(2, { faulty: [{ slot: 1, ballot: LOW }] });
    node.promise(3);
    expect(node.status.role).toBe('candidate');
  });

  it.for([
    { slots: [1], role: 'leader' },
    { slots: [2], role: 'candidate' },
    { slots: [3], role: 'candidate' },
    { slots: [4], role: 'leader' },
    { slots: [2, 4], role: 'candidate' },
  ])('at $slots leaves the node a $role, with slot 1 decided and a stop entry in slot 3', ({ slots, role }) => {
    const node = candidate({ decidedUpTo: 1, accepted: [entry(3, LOW, voters(3, 2))] });
    node.promise(2, { faulty: slots.map((slot) => ({ slot, ballot: MID })) });
    expect(node.status.role).toBe(role);
  });

  it('blocks the election even if it is above the last reported entry', () => {
    const node = candidate();
    node.promise(2, { entries: [entry(1, LOW)], faulty: [{ slot: 2, ballot: LOW }] });
    expect(node.status.role).toBe('candidate');
  });

  it('is not taken for empty if the acceptor repairs it and restarts between two pages', () => {
    const node = candidate();
    const options = { self: 2, maxBatchBytes: 64 };
    const report = (acceptor: LoneCore, fromSlot: number) =>
      acceptor
        .prepare(node.ballot, fromSlot)
        .sent('promise')
        .flatMap((page) => node.hear(2, page).written);
    // Members 2 and 3 chose slot 1, and the disk of member 2 lost it.
    const damaged = new LoneCore({ accepted: entries(2, 6, LOW), faulty: [{ slot: 1, ballot: LOW }] }, options);
    report(damaged, 1);
    // It learns the value from member 3, and crashes when only the first of these records is durable.
    expect(damaged.catchUp(3, [entry(1, LOW)]).records).toMatchObject([{ kind: 'accepted' }, { kind: 'decided' }]);
    const restarted = new LoneCore({ promised: node.ballot, accepted: entries(1, 6, LOW) }, options);
    expect(report(restarted, 6)).toEqual([]);
    expect(node.promise(3, { entries: [entry(1, LOW)] }).written[0]).toBe('v1');
  });
});

it('a candidate uses its own copy of a reported entry, and ignores a corrupt value in the promise', () => {
  const node = candidate({ accepted: [entry(1, LOW)] });
  expect(node.promise(2, { entries: [{ ...entry(1, LOW), value: Buffer.from('corrupt') }] }).written).toEqual([
    'v1',
    'barrier',
  ]);
});
