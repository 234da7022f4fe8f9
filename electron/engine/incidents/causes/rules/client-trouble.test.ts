import { beforeEach, expect, test } from 'vitest';
import type { RecordedSample } from '../../../../../cluster-node/shared/contract/calls/recording.ts';
import type { ClientEventKind } from '../../../../../cluster-node/shared/contract/clients/client-events.ts';
import { clientLockoutFailures } from '../../../../../cluster-node/shared/contract/clients/serving.ts';
import { redactedFacts } from '../../bundles/facts-under-test.ts';
import { explainIncident } from '../explain.ts';
import { at, calmDown, facts, named, node, slots, suffer } from '../records-under-test.ts';

beforeEach(calmDown);

const client = (certificate: string) => ({ address: '10.0.0.7', certificate, user: null });

function set(figures: Partial<RecordedSample>, from = 21, end = 41): void {
  for (const sample of node(2).samples.slice(from, end)) Object.assign(sample, figures);
}

/** At node-2, from second 20 to second 40. */
function count(kind: ClientEventKind, name: string, perSecond: number) {
  set({ [kind]: perSecond });
  const lists = { clients: [], methods: [], prefixes: [], slowest: [], largest: [] };
  const [window] = (node(2).traffic ??= [{ atUnixMs: at(40), spanMs: 20_000, ...lists, events: [] }]);
  window!.events?.push({ ...client(name), kind, prefix: 'billing/', count: perSecond * 20 });
  return window!;
}

test.each([
  ['failedComparisons', 'keyContended'],
  ['abandonedCalls', 'requestsAbandoned'],
  ['abandonedLockWaits', 'lockContended'],
  ['watchLagSeconds', 'slowWatcher'],
] as const)('a post-mortem reports a rise in %s as %s, unless usual or the disk is slow', (kind, cause) => {
  count(kind, 'shop', 5);
  expect(named()).toEqual([cause]);
  expect(explainIncident(facts).sentence).toContain('shop at 10.0.0.7');
  set({ fsyncP50Ms: 400 });
  expect(named()).toEqual(['slowDisk 2']);
  set({ [kind]: 5, fsyncP50Ms: 1 }, 0, 61);
  expect(named()).toEqual([]);
});

test.each([
  ['expiredLeases', 'jobs', ['keysDeleted']],
  ['deletedKeys', 'jobs', ['keysDeleted']],
  ['deletedKeys', 'shop', []],
  ['openedConnections', 'jobs', []],
] as const)('if "shop" reads missing keys after %s by "%s", a post-mortem finds %j', (kind, name, expected) => {
  count('emptyReads', 'shop', 3);
  count(kind, name, 1);
  expect(named()).toEqual(expected);
});

test('the post-mortem reports a stuck etcd lock despite a brief outage, and a redacted export hides the names involved', () => {
  const window = count('lockWaitSeconds', 'shop', 1);
  window.conflicts = [{ ...client('jobs'), kind: 'heldLock', count: 20, revision: 7, prefix: 'billing/' }];
  const events = [{ ...client('shop'), kind: 'deletedKeys', prefix: 'billing/', count: 3 }];
  node(2).traffic?.unshift({ ...window, atUnixMs: at(10), spanMs: 5000, conflicts: [], events });
  set({ hasQuorum: 0, commitP99Ms: 1800 }, 30, 34);
  const { report, causes } = explainIncident(facts);
  expect(report?.cause).toBe('A client kept a lock');
  expect(causes[0]?.remedies?.map(({ kind }) => kind)).toEqual(['showClients', 'revokeLeases']);
  expect(report?.clients).toMatchObject([{ client: 'shop at 10.0.0.7', lockWaitSeconds: 20 }]);
  expect(JSON.stringify(redactedFacts(facts))).not.toMatch(/billing|shop|jobs/);
});

test('the post-mortem ranks TCP retransmissions above a briefly slow disk, but makes them the cause only if clients suffer', () => {
  set({ fsyncP50Ms: 70, commitP99Ms: 1200 }, 25, 29);
  expect(explainIncident(facts).report?.cause).toBe('Slow disk on node-2');
  set({ tcpRetransmits: 20 });
  const { verdict, report } = explainIncident(facts);
  expect([verdict, report?.cause]).toEqual(['unknown', 'Not known']);
  expect(report?.changes?.[0]).toMatchObject({ signal: 'tcpRetransmits', node: 'node-2', before: 0, others: 0 });
  set({ abandonedCalls: 1 });
  expect(explainIncident(facts).report?.cause).toBe('Faulty network to clients');
});

test('the post-mortem finds nothing unusual on a busy host with a brief latency spike and new clients', () => {
  set({ lateMs: 500, cpuWaitMs: 500, commitP99Ms: 60, connections: 5 }, 0, 61);
  set({ commitP99Ms: 400 }, 25, 27);
  suffer(slots, { connections: 200 });
  expect(explainIncident(facts)).toMatchObject({
    verdict: 'quiet',
    effect: null,
    report: { figures: [], changes: [{ signal: 'connections' }] },
  });
});

test('the post-mortem counts rejected requests as failed, but not slow ones', () => {
  const failed = () => explainIncident(facts).report?.figures[1]?.value;
  set({ commitP99Ms: 900 });
  expect(failed()).toBe('0');
  set({ rejectedCalls: 2 });
  expect(failed()).toBe('40');
});

test('the post-mortem does not blame a new problem on a host that was already busy before it', () => {
  set({ lateMs: 500, cpuWaitMs: 500, callP99Ms: 150, tcpRetransmits: 1 }, 0, 61);
  count('abandonedCalls', 'shop', 4);
  set({ failedWrites: 4 });
  expect(explainIncident(facts).report?.cause).toBe('A client gave up early');
  count('brokenConnections', 'shop', 2);
  expect(explainIncident(facts).sentence).toContain('connections of shop at 10.0.0.7 were reset 40 times');
});

test('the post-mortem does not rule out a stuck etcd lock if a node does not count lock waits', () => {
  set({ abandonedLockWaits: null });
  expect(explainIncident(facts).ruledOut.map(({ cause }) => cause)).not.toContain('lockHeld');
});

function waitFromSecond10() {
  const window = count('lockWaitSeconds', 'shop', 1);
  set({ lockWaitSeconds: 1 }, 11);
  window.spanMs = 30_000;
  window.conflicts = [{ ...client('jobs'), kind: 'heldLock', count: 30, revision: 7, prefix: 'billing/' }];
  return window;
}

test('the post-mortem finds nothing unusual in one client that waits for an etcd lock as a standby, but does not rule out a stuck lock', () => {
  waitFromSecond10();
  const { sentence, notKnown } = explainIncident(facts);
  expect(sentence).toContain('nothing unusual');
  expect(notKnown.join()).toMatch(/jobs.*shop.*standby/);
});

test('the post-mortem does not count a standby client that begins to wait for an etcd lock as affected', () => {
  waitFromSecond10();
  facts.fromUnixMs = at(5);
  expect(explainIncident(facts)).toMatchObject({ verdict: 'quiet', effect: null, causes: [] });
});

test('the post-mortem reports a growing queue for an etcd lock as a stuck lock, but does not offer to revoke the leases of a possible primary', () => {
  waitFromSecond10();
  set({ lockWaitSeconds: 4 }, 30);
  expect(named()).toEqual(['lockHeld']);
  expect(explainIncident(facts).causes[0]?.remedies?.map(({ kind }) => kind)).toEqual(['showClients']);
});

test('the post-mortem reports a wait for an etcd lock that used to change hands as a stuck lock, not as a standby client', () => {
  const events = [{ ...client('shop'), kind: 'deletedKeys', prefix: 'billing/', count: 3 }];
  const earlier = { ...waitFromSecond10(), atUnixMs: at(10), spanMs: 5000, conflicts: [], events };
  node(2).traffic?.unshift(earlier);
  expect(named()).toEqual(['lockHeld']);
});

test.each([
  [19, 'Not known'],
  [0, 'Slow disk on node-2'],
])('amid TCP retransmissions, a disk slightly slow from second %i gives the cause "%s"', (from, cause) => {
  set({ fsyncP50Ms: 55 }, from, 45);
  set({ tcpRetransmits: 200, commitP99Ms: 1200 });
  expect(explainIncident(facts).report?.cause).toBe(cause);
});

test("the post-mortem ranks a node's short freeze above a rise in reads that find no key", () => {
  set({ longestPauseMs: 1500, lateMs: 1500, commitP99Ms: 1500 }, 25, 26);
  set({ emptyReads: 200 });
  expect(explainIncident(facts).causes).toMatchObject([{ cause: 'paused', explains: true }]);
});

test('the post-mortem does not extend an earlier period of packet loss because of stray TCP retransmissions', () => {
  set({ tcpRetransmits: 30, abandonedCalls: 1 }, 17, 32);
  set({ tcpRetransmits: 1 }, 32, 61);
  expect(named()).toEqual(['clientNetwork']);
  Object.assign(facts, { fromUnixMs: at(40), toUnixMs: at(58) });
  expect(named()).toEqual([]);
});

test("the post-mortem still reports a client's lasting problem when a short incident falls in the same period", () => {
  set({ commitP99Ms: 600 }, 16, 18);
  facts.incidents = [{ clusterId: facts.clusterId, beganAtUnixMs: at(15), endedAtUnixMs: at(17) }];
  count('failedComparisons', 'shop', 5);
  expect(explainIncident(facts).report?.cause).toBe('Conflicting updates of a key');
});

test('the post-mortem blames a drop in served requests on denied permissions, not on TCP retransmissions, if both occur', () => {
  set({ tcpRetransmits: 2, okCalls: 0 });
  expect(named()).toEqual(['clientNetwork']);
  set({ deniedCalls: 10 });
  expect(named()).toEqual(['clientsUnauthorized']);
});

test('the post-mortem reports a few request timeouts as unexplained, or as nothing unusual if they also happened before', () => {
  set({ timedOutCalls: 1 }, 25, 27);
  expect(explainIncident(facts)).toMatchObject({ verdict: 'unknown', sentence: expect.stringContaining('timed out') });
  set({ timedOutCalls: 1 }, 5, 6);
  expect(explainIncident(facts).verdict).toBe('quiet');
});

test('the post-mortem lists loss of incoming packets as a change, and as the cause if requests arrive in bursts', () => {
  set({ tcpOutOfOrder: 2 });
  expect(explainIncident(facts)).toMatchObject({ causes: [], report: { changes: [{ signal: 'tcpOutOfOrder' }] } });
  for (const { samples } of facts.nodes) for (const sample of samples.slice(25, 27)) sample.okCalls = 0;
  expect(named()).toEqual(['clientNetwork']);
});

test('the post-mortem reports packet loss in both directions as one cause, and does not blame a probe lost to it on a firewall', () => {
  set({ tcpOutOfOrder: 3, tcpRetransmits: 2, abandonedCalls: 1 }, 18, 55);
  facts.brokenPaths = [{ memberSlot: 2, state: 'dropped', fromUnixMs: at(32), toUnixMs: at(34) }];
  expect(named()).toEqual(['clientNetwork']);
});

/** The lease of billing expires at second 27, and shop misses its key from then on. */
function expireLease(): void {
  count('emptyReads', 'shop', 3);
  count('expiredLeases', 'billing', 1);
  set({ emptyReads: 0, expiredLeases: 0 }, 21, 28);
  set({ emptyReads: 3 }, 28, 61);
}

test.each([
  ['aborted', { abortedHandshakes: 1 }],
  ['denied', { deniedCalls: 1 }],
] as const)('a post-mortem blames locked-out clients (%s), not a key that expired meanwhile', (failure, figures) => {
  facts.toUnixMs = at(60);
  expireLease();
  expect(explainIncident(facts).report?.cause).toBe('Keys deleted or expired');
  set(figures, 21, 31);
  set({ lockout: clientLockoutFailures.indexOf(failure) + 1 }, 24, 31);
  expect(explainIncident(facts).causes).toMatchObject([
    { cause: 'clientsUnauthorized', explains: true },
    { cause: 'keysDeleted', explains: false },
  ]);
});

test("the post-mortem does not list a few isolated permission denials, like an administrator's typos, as a cause", () => {
  for (const second of [22, 25, 29]) set({ deniedCalls: 1 }, second, second + 1);
  expect(explainIncident(facts)).toMatchObject({ verdict: 'quiet', causes: [] });
});

test("the post-mortem offers to undo a deletion of keys that made clients' reads come back empty", () => {
  count('emptyReads', 'shop', 3);
  count('deletedKeys', 'jobs', 1);
  expect(explainIncident(facts).causes[0]?.remedies).toMatchObject([
    { kind: 'undoDeletion', prefix: 'billing/', client: 'jobs', sinceUnixMs: at(20) },
  ]);
});

test("the post-mortem lists first the cause for which the incident was opened, even if the nodes' recorded metrics do not show it", () => {
  const incident = { clusterId: facts.clusterId, beganAtUnixMs: at(25), endedAtUnixMs: at(32) };
  count('failedComparisons', 'shop', 5);
  set({ tooLargeCalls: 1, lockout: clientLockoutFailures.indexOf('tooLarge') + 1 }, 26, 33);
  expect(explainIncident(facts).causes[0]?.cause).toBe('keyContended');
  facts.incidents = [{ ...incident, cause: { name: 'requestRefused', nodes: [], text: '' } }];
  expect(explainIncident(facts).causes[0]?.cause).toBe('requestRefused');
  facts.incidents = [{ ...incident, cause: { name: 'slowDisk', nodes: [node(3).name], text: '' } }];
  expect(named()).toContain('slowDisk 3');
});

test("the post-mortem does not take a host's TCP retransmissions around two outages for packet loss between clients and nodes", () => {
  set({ tcpRetransmits: 3 }, 18, 61);
  for (const from of [21, 46]) {
    set({ abandonedCalls: 2 }, from, from + 5);
    for (const { samples } of facts.nodes)
      for (const sample of samples.slice(from, from + 5))
        Object.assign(sample, { hasQuorum: 0, okCalls: 0, writes: 0 });
  }
  facts.toUnixMs = at(60);
  expect(named()).not.toContain('clientNetwork');
});

test.each([
  ['while the usual clients are served', {}, {}, ['None recorded', undefined]],
  ['at an idle cluster', { okCalls: 0, servedClients: 0 }, {}, ['None recorded', undefined]],
  ['in place of the usual requests', {}, { okCalls: 0, servedClients: 0 }, ['No client was served', '20 s']],
])(
  'a short spell of non-TLS connections %s has an effect only if fewer clients are served',
  (_, always, meanwhile, wanted) => {
    for (const { samples } of facts.nodes)
      for (const [second, sample] of samples.entries())
        Object.assign(sample, always, second > 20 && second <= 40 && meanwhile);
    set({ protocolHandshakes: 1 });
    const { report } = explainIncident(facts);
    expect([report?.effect, report?.figures[0]?.value]).toEqual(wanted);
  },
);
