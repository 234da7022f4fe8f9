import { describe, expect, it } from 'vitest';
import { ballotOf } from '../../shared/contract/cluster/ballot.ts';
import { firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import type { LogChecksumReport } from '../../shared/contract/cluster/log-report.ts';
import { exampleMember } from '../../programs/simulator/example-member.ts';
import { LogChecksums } from './checksums.ts';
import { LogComparison } from './log-comparison.ts';

const HEARTBEAT_MS = 50;
const REQUEST = { kind: 'catchUpRequest', fromSlot: 1 } as const;
const ENTRIES = { kind: 'catchUpEntries', fromSlot: 6, entries: [], decidedUpTo: 9, snapshotSlot: 0 } as const;
const checksumAt = (slot: number) => 1000 + slot;

/** Member 1 of three, which has applied five slots and has connected with the others at time 0. */
function connectedNode({ oddAt = null as number | null } = {}) {
  const checksums = new LogChecksums(16);
  for (let slot = 0; slot <= 5; slot++) checksums.note(slot, checksumAt(slot));
  const sent: (LogChecksumReport & { to: number })[] = [];
  const logs = new LogComparison({
    self: 1,
    checksums,
    configuration: () => firstConfiguration([1, 2, 3].map(exampleMember)),
    heartbeatMs: HEARTBEAT_MS,
    electionTimeoutMs: 300,
    oddAt,
    send: (to, report) => sent.push({ ...report, to }),
    onChange: () => undefined,
  });
  logs.tick(0);
  for (const member of [2, 3]) logs.onConnected(member);
  const hear = (from: number, slot: number, more: Partial<LogChecksumReport> = {}) => {
    const rest = { echo: null, asks: false, servesUnder: null, isOdd: false, outvotes: false };
    logs.onReport(from, { slot, checksum: checksumAt(slot), ...rest, ...more });
  };
  const apply = (slot: number) => {
    checksums.note(slot, checksumAt(slot));
    logs.onApplied(slot);
  };
  const sentDuring = (act: () => void) => {
    sent.length = 0;
    act();
    return [...sent];
  };
  const askedDuring = (act: () => void) => sentDuring(act).flatMap(({ to, asks }) => (asks ? [to] : []));
  return { logs, hear, apply, sentDuring, askedDuring };
}

describe('a read index from a leader that this node does not follow', () => {
  const reply = { kind: 'readIndexReply', request: { origin: 1, boot: 1, sequence: 1 }, readSlot: 3 } as const;
  const servesUnder = ballotOf(2, 3);

  it('is accepted through another peer only if that peer has all that this node had applied', () => {
    const { logs, hear, apply } = connectedNode();
    hear(2, 3, { servesUnder });
    expect(logs.admits(2, reply)).toBe(false);
    expect(logs.admits(2, { ...reply, readSlot: null })).toBe(true);
    apply(6);
    hear(2, 5, { servesUnder });
    expect(logs.admits(2, reply)).toBe(true);
  });

  it('is accepted from that leader itself, and from any peer once this node follows that leader', () => {
    const { logs, hear } = connectedNode();
    for (const member of [2, 3]) hear(member, 3, { servesUnder });
    expect([logs.admits(2, reply), logs.admits(3, reply)]).toEqual([false, true]);
    logs.follow(servesUnder);
    expect(logs.admits(2, reply)).toBe(true);
  });
});

describe('a peer whose log checksum this node has not compared with its own yet', () => {
  const accepted = { kind: 'accepted', durableUpTo: 9, receivedUpTo: 9 } as const;
  const request = { origin: 1, boot: 1, sequence: 1 };
  const answer = { kind: 'readAnswer', request, promised: ballotOf(1, 2), chosenUpTo: 9, knownUpTo: 9 } as const;

  it.for([
    ['a vote for an invitee', { ...accepted, ballot: ballotOf(1, 3) }],
    ["a follower's answer for a read", { ...answer, bounds: null }],
    ["a leader's answer for a read", { ...answer, bounds: { configId: 1, readSlot: 9, invitees: [] } }],
  ] as const)('is ignored when it sends %s', ([, message]) => {
    const { logs, hear } = connectedNode();
    expect(logs.admits(2, message)).toBe(false);
    hear(2, 5);
    expect(logs.admits(2, message)).toBe(true);
  });

  it('still has its votes counted by the leader', () => {
    expect(connectedNode().logs.admits(2, { ...accepted, ballot: ballotOf(1, 1) })).toBe(true);
  });
});

describe('a peer that has decided a different value for a slot than this node accepted', () => {
  it('has its messages refused at once, and makes this node doubt its own log', () => {
    const { logs, hear } = connectedNode();
    for (const member of [2, 3]) hear(member, 5);
    logs.onContradicted(2, 6);
    expect([logs.standing, logs.differences]).toEqual(['inDoubt', [{ member: 2, slot: null, isOdd: false }]]);
    expect([logs.admits(2, REQUEST), logs.admits(3, REQUEST)]).toEqual([false, true]);
  });

  it('has its log checksum compared again once this node has applied that slot', () => {
    const { logs, hear, apply } = connectedNode();
    for (const member of [2, 3]) hear(member, 5);
    logs.onContradicted(2, 6);
    apply(6);
    expect([logs.standing, logs.admits(2, ENTRIES)]).toEqual(['agreed', false]);
    hear(2, 6);
    expect(logs.admits(2, ENTRIES)).toBe(true);
  });

  it.for([
    { about: 'the slot is applied already', from: 2, slot: 5 },
    { about: 'it has never connected', from: 4, slot: 6 },
  ])("leaves this node's log trusted if $about", ({ from, slot }) => {
    const { logs, hear } = connectedNode();
    hear(2, 5);
    logs.onContradicted(from, slot);
    expect([logs.standing, logs.differences]).toEqual(['agreed', []]);
  });
});

describe("a peer whose log checksum differs from this node's", () => {
  const answerTo2 = ({ hear, sentDuring }: ReturnType<typeof connectedNode>) =>
    sentDuring(() => hear(2, 3, { checksum: 1, asks: true })).findLast(({ to }) => to === 2);

  it('is told that its log is the wrong one only once a majority agrees with this node', () => {
    const node = connectedNode();
    expect(answerTo2(node)).toMatchObject({ outvotes: false, servesUnder: null });
    node.hear(3, 5);
    expect(answerTo2(node)).toMatchObject({ outvotes: true, isOdd: false });
  });

  it('is not told that its log is the wrong one by a node that has diverged itself', () => {
    const node = connectedNode({ oddAt: 5 });
    node.hear(3, 4);
    expect(answerTo2(node)).toMatchObject({ outvotes: false, isOdd: true });
  });

  it.for([
    [3, 5],
    [5, 3],
  ])('differs from the lowest such slot on (reported in the order %i, %i)', (slots) => {
    const { logs, hear } = connectedNode();
    for (const slot of slots) hear(2, slot, { checksum: 1 });
    expect(logs.differences).toEqual([{ member: 2, slot: 3, isOdd: false }]);
  });

  it('still counts as diverged if it later agrees only at a slot before the differing one', () => {
    const { logs, hear } = connectedNode();
    hear(2, 4, { checksum: 1 });
    hear(2, 9, { echo: { slot: 3, checksum: checksumAt(3) } });
    expect(logs.differsFrom(2)).toBe(true);
    hear(2, 9, { echo: { slot: 4, checksum: checksumAt(4) } });
    expect(logs.differsFrom(2)).toBe(false);
  });
});

describe('a peer that has been silent since the last comparison of log checksums', () => {
  it.for([
    { about: 'a busy node', everyMs: HEARTBEAT_MS, isAdmitted: false },
    { about: 'an idle node', everyMs: 2 * HEARTBEAT_MS, isAdmitted: false },
    { about: 'an idle node whose timer is late', everyMs: 3 * HEARTBEAT_MS, isAdmitted: false },
    { about: 'a node that was stalled itself', everyMs: 1000, isAdmitted: true },
  ])('may still give entries to $about: $isAdmitted', ({ everyMs, isAdmitted }) => {
    const { logs, hear } = connectedNode();
    hear(2, 5);
    logs.tick(50);
    for (let nowMs = 50 + everyMs; nowMs <= 1050; nowMs += everyMs) logs.tick(nowMs);
    expect(logs.admits(2, ENTRIES)).toBe(isAdmitted);
  });
});

describe('requests for a log checksum', () => {
  it("go to all peers at each heartbeat until a majority confirms this node's log, and then only to peers not yet compared", () => {
    const { logs, hear, askedDuring } = connectedNode();
    hear(2, 4);
    expect(askedDuring(() => logs.tick(50))).toEqual([2, 3]);
    hear(2, 5);
    expect(askedDuring(() => logs.tick(100))).toEqual([3]);
    hear(3, 5);
    expect(askedDuring(() => logs.tick(150))).toEqual([]);
  });

  it("go to all peers at once under a new leader, unless a majority has already confirmed this node's log", () => {
    const { logs, hear, apply, askedDuring } = connectedNode();
    hear(2, 5);
    expect(askedDuring(() => logs.follow(1026))).toEqual([]);
    apply(6);
    expect([askedDuring(() => logs.follow(2050)), logs.standing]).toEqual([[2, 3], 'unconfirmed']);
  });
});
