/** What the simulation of forgetting disks does not play: snapshots and learners. */
import { describe, expect, it } from 'vitest';
import { type Configuration, firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import type { LogChecksumReport } from '../../shared/contract/cluster/log-report.ts';
import { runningChecksum } from '../../kv/running-checksum.ts';
import type { StateDigestFrame } from '../peer/codec.ts';
import { AlarmRegistry } from '../events/alarms.ts';
import { NodeMembership } from '../members/membership.ts';
import { LogChecksums } from './checksums.ts';
import { DivergenceMonitor } from './replica-check.ts';
import { StateAudit } from './state-audit.ts';

const checksumAt = (slot: number) => runningChecksum(slot, 0);
const REQUEST = { kind: 'catchUpRequest', fromSlot: 1 } as const;

function configurationOf(voters: number, learners = 0): Configuration {
  const members = Array.from({ length: voters + learners }, (_, at) => ({
    memberSlot: at + 1,
    nodeId: `n-test000${at + 1}`,
    name: `node-${at + 1}`,
    address: '127.0.0.1',
    peerPort: 1,
    clientPort: 2,
  }));
  const first = firstConfiguration(members);
  return { ...first, members: first.members.map((one, at) => ({ ...one, role: at < voters ? 'voter' : 'learner' })) };
}

/** Member 1, which has applied this many slots and is connected with all others. */
function nodeAt(
  slot: number,
  { configuration = configurationOf(3), oddAt = null as number | null, differing = new Map<number, number>() } = {},
) {
  const checksums = new LogChecksums(2048);
  for (let at = 0; at <= slot; at++) checksums.note(at, checksumAt(at));
  const alarms = new AlarmRegistry({ record: () => undefined });
  const seen = { digests: [] as StateDigestFrame[], rebuilds: 0, oddAt, differing };
  const check = new DivergenceMonitor({
    self: 1,
    heartbeatMs: 50,
    electionTimeoutMs: 300,
    oddAt,
    differing,
    checksums,
    alarms,
    audit: new StateAudit(1),
    membership: new NodeMembership(configuration, { named: [], contacts: [] }),
    logNotes: {
      saveOddAt: (at) => (seen.oddAt = at),
      saveDiffering: (now) => (seen.differing = new Map(now)),
      saveChecksums: () => undefined,
    },
    links: () => ({ sendCall: () => undefined, sendDigest: (to, frame) => to === 2 && seen.digests.push(frame) }),
    onChange: () => undefined,
    onDiverged: () => (seen.rebuilds += 1),
  });
  check.open(0);
  for (const { memberSlot } of configuration.members.slice(1)) check.onConnected(memberSlot);
  const hear = (from: number, at: number, more: Partial<LogChecksumReport> = {}) => {
    const rest = { echo: null, asks: false, servesUnder: null, isOdd: false, outvotes: false };
    check.onReport(from, { slot: at, checksum: checksumAt(at), ...rest, ...more });
  };
  const digest = (from: number, at: number, text: string) =>
    check.onDigest(from, { kind: 'stateDigest', slot: at, digest: text });
  return { check, logs: check.logs, seen, hear, digest, alarms: () => alarms.list().map(({ kind }) => kind) };
}

describe("a node's snapshot whose digest differs from the majority’s", () => {
  const differing = () => {
    const node = nodeAt(26);
    node.check.onSnapshot({ slot: 26, sha256: 'aa' });
    for (const member of [2, 3]) node.digest(member, 26, 'bb');
    return node;
  };

  it("makes the node rebuild its state once its log is known to agree with the majority's", () => {
    const { hear, seen } = differing();
    expect(seen.rebuilds).toBe(0);
    hear(2, 26);
    expect(seen.rebuilds).toBe(1);
  });

  it('causes no rebuild of the state while the log is known to agree only up to an earlier slot', () => {
    const { check, logs, hear, digest, seen } = nodeAt(25);
    hear(2, 25);
    check.onApplied(26, checksumAt(26));
    check.onSnapshot({ slot: 26, sha256: 'aa' });
    for (const member of [2, 3]) digest(member, 26, 'bb');
    expect([logs.standing, seen.rebuilds]).toEqual(['unconfirmed', 0]);
    hear(2, 26);
    expect(seen.rebuilds).toBe(1);
  });

  it("causes no rebuild of the state if the node's log differs too", () => {
    const { hear, seen, alarms } = differing();
    hear(2, 26, { checksum: 1, outvotes: true });
    expect([seen.rebuilds, seen.oddAt, alarms()]).toEqual([0, 26, ['logDiffers']]);
  });
});

it('a node compares log checksums with a peer that is far ahead once it has caught up, and serves clients only then', () => {
  for (const [checksum, standing] of [
    [checksumAt(7), 'agreed'],
    [1, 'inDoubt'],
  ] as const) {
    const { check, logs, hear } = nodeAt(5);
    hear(2, 7, { checksum, echo: { slot: 5, checksum: null } });
    check.onApplied(6, checksumAt(6));
    expect([logs.isCompared(2), logs.standing]).toEqual([true, 'unconfirmed']);
    check.onApplied(7, checksumAt(7));
    expect(logs.standing).toBe(standing);
  }
});

it("a node that installs a peer's snapshot must have its log checksum confirmed again, and the skipped slots do not count as divergence", () => {
  const { check, logs, hear } = nodeAt(5);
  hear(2, 9, { echo: { slot: 5, checksum: checksumAt(5) } });
  check.onInstalled(20, checksumAt(20));
  expect(logs.standing).toBe('unconfirmed');
  hear(2, 20);
  expect(logs.standing).toBe('agreed');
});

it('a node refuses log entries from a peer that was silent until their log checksums are compared again, unless the node itself had stalled', () => {
  const { logs, hear } = nodeAt(5);
  const entries = { kind: 'catchUpEntries', fromSlot: 6, entries: [], decidedUpTo: 9, snapshotSlot: 0 } as const;
  expect(logs.admits(2, entries)).toBe(false);
  const readSlot = { kind: 'readIndexReply', request: { origin: 1, boot: 1, sequence: 1 }, readSlot: 1 } as const;
  expect(logs.admits(2, readSlot)).toBe(false);
  hear(2, 5);
  for (const nowMs of [50, 1000]) logs.tick(nowMs);
  expect(logs.admits(2, entries)).toBe(true);
  expect(logs.admits(2, readSlot)).toBe(true);
  for (let nowMs = 1010; nowMs < 1500; nowMs += 10) logs.tick(nowMs);
  expect(logs.admits(2, entries)).toBe(false);
});

it("a learner does not count towards the majority that must confirm a node's log checksum", () => {
  const { logs, hear } = nodeAt(5, { configuration: configurationOf(3, 1) });
  hear(2, 5, { checksum: 1 });
  hear(4, 5);
  expect(logs.standing).toBe('inDoubt');
  hear(3, 5);
  expect(logs.standing).toBe('agreed');
});

it("a node that reaches only one of four peers serves clients if its log matches that peer's, which serves under the same leader", () => {
  const { logs, hear } = nodeAt(5, { configuration: configurationOf(5) });
  logs.follow(2050);
  hear(2, 5, { servesUnder: 1026 });
  expect(logs.standing).toBe('unconfirmed');
  hear(2, 5, { servesUnder: 2050 });
  expect(logs.standing).toBe('agreed');
});

it('a diverged node keeps its alarm until a majority agrees at the slot where its log differed', () => {
  const { hear, seen, alarms } = nodeAt(9, { oddAt: 8 });
  hear(2, 7);
  expect(alarms()).toEqual(['logDiffers']);
  hear(2, 8);
  expect([alarms(), seen.oddAt]).toEqual([[], null]);
});

it("a node remembers that a member's log has diverged, also across a restart, until their checksums agree at that slot", () => {
  const first = nodeAt(9);
  first.hear(2, 8, { checksum: 1 });
  expect([...first.seen.differing]).toEqual([[2, 8]]);
  const { hear, seen } = nodeAt(9, { differing: first.seen.differing });
  hear(3, 9);
  hear(2, 7);
  expect([...seen.differing]).toEqual([[2, 8]]);
  hear(2, 9);
  expect([...seen.differing]).toEqual([]);
});

it("until a peer's log checksum is compared, a node admits its catch-up requests and empty accepts, but no accepts with values", () => {
  const { logs } = nodeAt(5);
  const entry = { slot: 6, ballot: 1026, value: new Uint8Array(0), digest: 0 };
  const accept = { kind: 'accept', ballot: 1026, decidedUpTo: 5 } as const;
  const messages = [REQUEST, { ...accept, entries: [] }, { ...accept, entries: [entry] }];
  expect(messages.map((message) => logs.admits(2, message))).toEqual([true, true, false]);
});

it("a node sends its snapshot's digest to a newly connected peer once, and only after their log checksums are compared", () => {
  const { check, hear, seen } = nodeAt(5);
  check.onSnapshot({ slot: 5, sha256: 'aa' });
  seen.digests.length = 0;
  check.onConnected(2);
  hear(2, 9);
  expect(seen.digests).toEqual([]);
  for (const slot of [4, 5]) hear(2, slot);
  expect(seen.digests).toEqual([{ kind: 'stateDigest', slot: 5, digest: 'aa' }]);
});

it('a node marks a peer as diverged 3 s after it learns that they decided different values, but not a peer that only claims to differ', () => {
  const { logs, hear, seen } = nodeAt(5);
  logs.onContradicted(2, 6);
  hear(3, 5, { isOdd: true });
  expect([logs.standing, [...seen.differing]]).toEqual(['inDoubt', []]);
  logs.tick(3000);
  expect([logs.standing, [...seen.differing]]).toEqual(['split', [[2, 6]]]);
});
