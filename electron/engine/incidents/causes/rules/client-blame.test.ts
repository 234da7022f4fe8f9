import { beforeEach, expect, test } from 'vitest';
import type { ApiUsage } from '../../../../../cluster-node/shared/contract/clients/client-calls.ts';
import type { ClientResourceUse } from '../../../../../cluster-node/shared/contract/clients/resource-use.ts';
import {
  mergeTrafficPeriods,
  MAX_RECORDED_TRAFFIC_ROWS,
} from '../../../../../cluster-node/shared/contract/clients/traffic.ts';
import { redactedFacts } from '../../bundles/facts-under-test.ts';
import { explainIncident } from '../explain.ts';
import { at, calmDown, facts, named, node, slots, suffer } from '../records-under-test.ts';

beforeEach(calmDown);

const client = (certificate: string) => ({ address: '10.0.0.7', certificate, user: null });
const holds = (held: Partial<ClientResourceUse>): ClientResourceUse => ({
  ...client('leaky'),
  connections: 3,
  watches: 0,
  leases: 0,
  bufferedBytes: 0,
  ...held,
});
const sent = (name: string, method: string, usage: Partial<ApiUsage> & { address?: string }) => ({
  ...client(name),
  method,
  calls: { ok: 10 },
  receivedBytes: 0,
  sentBytes: 0,
  refusedHandshakes: {},
  lastFailure: null,
  ...usage,
});

/** The lists of node-2 for the ten seconds up to this one. */
function record(second: number, rows: ReturnType<typeof sent>[], ...holdings: ClientResourceUse[]): void {
  const lists = { clients: rows, methods: rows, prefixes: [], slowest: [], largest: [], holdings };
  (node(2).traffic ??= []).push({ atUnixMs: at(second), spanMs: 10_000, ...lists });
}

const sentence = () => explainIncident(facts).sentence;
const advised = () =>
  explainIncident(facts).causes.flatMap(({ remedies = [] }) =>
    remedies.flatMap(({ kind, client: name, rate = '' }) => (name ? `${kind} ${name} ${rate}`.trim() : [])),
  );

test('the post-mortem blames refused watches on the client that holds too many watches, and a redacted export hides its name', () => {
  suffer([2], { overloadedCalls: 1 });
  record(
    30,
    [sent('tidy', 'Watch/Watch', { calls: { overloaded: 10 } })],
    holds({ watches: 114_000, excessive: ['watches'] }),
  );
  expect(named()).toEqual(['clientHoarding']);
  expect(sentence()).toContain('leaky at 10.0.0.7 held 114,000 watches');
  expect(advised()).toEqual(['limitClient leaky at 10.0.0.7 0']);
  expect(JSON.stringify(redactedFacts(facts).nodes[1]?.traffic?.[0]?.holdings)).not.toContain('leaky');
});

test.each([
  [1, []],
  [90, ['limitClient api at 10.0.0.7 1']],
])('for a client that is refused %i times per second, the post-mortem advises %j', (rate, expected) => {
  suffer([2], { overloadedCalls: rate });
  record(30, [sent('api', 'Auth/Authenticate', { calls: { overloaded: rate * 10 } })]);
  expect(advised()).toEqual(expected);
});

test.each([
  ['Auth/Authenticate', ['limitClient api at 10.0.0.7 1']],
  ['KV/Put', []],
])('for a client whose %s keeps failing to authenticate, the post-mortem advises %j', (method, expected) => {
  suffer([2], { unauthenticatedCalls: 90 });
  record(30, [sent('api', method, { calls: { unauthenticated: 900 } })]);
  expect(advised()).toEqual(expected);
});

test('the post-mortem counts a flood of lease grants as load, and names an application at several addresses as one client', () => {
  suffer([2], { okCalls: 6883, callP99Ms: 150 });
  record(
    30,
    ['a', 'b', 'c'].map((address) => sent('jobs', 'Lease/LeaseGrant', { address, calls: { ok: 23_000 } })),
  );
  expect(sentence()).toContain('mostly jobs with Lease/LeaseGrant');
  expect(advised()).toEqual(['limitClient jobs 100']);
});

test('the post-mortem does not blame a rise in load on a client that has always been busy', () => {
  suffer([2], { okCalls: 900, commitP99Ms: 150 });
  const steady = sent('steady', 'KV/Range', { calls: { ok: 5000 } });
  record(10, [steady]);
  record(30, [steady, sent('batch', 'KV/Put', { calls: { ok: 4000 } })]);
  expect(advised()).toEqual(['limitClient batch at 10.0.0.7 40']);
});

test.each([
  [5, 'limitClient writer at 10.0.0.7 1'],
  [5000, 'limitClient leaky at 10.0.0.7 0'],
])('for a flood of events to %i watches, the post-mortem advises %s', (watches, expected) => {
  suffer([2], { sentBytes: 40e6, commitP99Ms: 150 });
  const writer = sent('writer', 'KV/Put', { calls: { ok: 100 }, receivedBytes: 400e6 / watches });
  record(30, [writer, sent('leaky', 'Watch/Watch', { sentBytes: 400e6 })], holds({ watches }));
  expect(advised()).toEqual([expected]);
});

test.each([
  ['keeps reopening its watches', 400, ['limitClient leaky at 10.0.0.7 4']],
  ['keeps its watches open', 0, []],
])('a post-mortem blames no light writer for the watch traffic of a client that %s', (_, ok, expected) => {
  suffer([2], { sentBytes: 80e6, commitP99Ms: 150 });
  const watcher = sent('leaky', 'Watch/Watch', { calls: { ok }, sentBytes: 800e6 });
  record(30, [sent('shop', 'KV/Put', { receivedBytes: 120e3 }), watcher], holds({ watches: 60 }));
  expect(advised()).toEqual(expected);
  expect(sentence()).toContain('with Watch/Watch');
});

test('the post-mortem does not blame a steady writer for the load when many clients start to watch', () => {
  suffer([2], { sentBytes: 80e6, commitP99Ms: 150 });
  const watchers = ['a', 'b', 'c'].map((name) => sent(name, 'Watch/Watch', { sentBytes: 270e6 }));
  record(10, [sent('shop', 'KV/Put', { receivedBytes: 120e3 })]);
  record(30, [sent('shop', 'KV/Put', { receivedBytes: 123e3 }), ...watchers]);
  expect(named()).toEqual(['clientsLoad']);
  expect(advised()).toEqual([]);
});

test('if leases fill the storage quota, the post-mortem names the client that holds them, not the last writer', () => {
  suffer(slots, { isMemoryShort: 1, leases: 32_000, storeBytes: 17e6 });
  record(20, [sent('tidy', 'KV/Put', { receivedBytes: 1e6 })], holds({ leases: 32_000, excessive: ['leases'] }));
  expect(sentence()).toContain('32,000 leases filled the quota (leaky at 10.0.0.7 held');
  expect(sentence()).not.toContain('tidy');
  expect(advised()).toContain('revokeLeases leaky at 10.0.0.7');
});

test.each([
  ['KV/Put', 10e6, true],
  ['KV/Put', 0.4e6, false],
  ['KV/Range', 10e6, false],
])('a post-mortem blames a full storage quota on a %s of %i bytes: %s', (method, receivedBytes, isBlamed) => {
  suffer(slots, { isMemoryShort: 1, storeBytes: 17e6 });
  record(20, [sent('api', method, { receivedBytes })]);
  expect(sentence().includes('api at')).toBe(isBlamed);
});

test.each([
  ['often at the newest revision', { count: 20, revision: 1030 }, 'historyCompacted', 'janitor at 10.0.0.7 0'],
  ['often at an old revision', { count: 20, revision: 700 }, 'requestRefused', 'api at 10.0.0.7 1'],
  ['once', { count: 1, revision: 1030 }, 'requestRefused', 'api at 10.0.0.7 1'],
])('a post-mortem finds why watches fail if another client compacts %s', (_, compacted, cause, limit) => {
  for (const [second, sample] of node(2).samples.entries()) sample.revision = 1000 + second;
  suffer([2], { rejectedCalls: 90 });
  record(30, [sent('api', 'Watch/Watch', { calls: { rejected: 900 } })]);
  Object.assign(node(2).traffic![0]!, { compactedCalls: 900, compactions: [{ ...client('janitor'), ...compacted }] });
  expect(named()).toEqual([cause]);
  expect(advised()).toEqual([`limitClient ${limit}`]);
  expect(JSON.stringify(redactedFacts(facts))).not.toContain('janitor');
});

test('the post-mortem does not blame the busiest recorded client for the load of many clients too small to be recorded by name', () => {
  suffer([2], { okCalls: 5000, commitP99Ms: 150 });
  record(30, [sent('shop', 'KV/Put', { calls: { ok: 600 } }), sent('agent', 'KV/Put', { calls: { ok: 100 } })]);
  node(2).traffic![0]!.methods = [sent('', 'KV/Put', { calls: { ok: 50_000 } })];
  expect(advised()).toEqual([]);
  expect(explainIncident(facts).causes[0]?.nextStep).toContain('client is unknown');
});

test.each([
  ['limited', ['limitClient batch at 10.0.0.7 40']],
  ['unavailable', []],
])('the post-mortem does not blame high load on a client that retries %s requests', (outcome, expected) => {
  suffer([2], { okCalls: 400, commitP99Ms: 150 });
  record(30, [
    sent('shop', 'KV/Put', { calls: { [outcome]: 9000 } }),
    sent('batch', 'KV/Put', { calls: { ok: 4000 } }),
  ]);
  expect(advised()).toEqual(expected);
});

test.each([
  ['writes a little more', 120e3, 5000],
  ['has just started', 0, 3],
])('a post-mortem does not blame unrelated watch traffic on a writer that %s', (_, receivedBytes, watchers) => {
  suffer([2], { sentBytes: 80e6, commitP99Ms: 150, watchers });
  const others = ['a', 'b', 'c'].map((name) => sent(name, 'Watch/Watch', { sentBytes: 270e6 }));
  record(10, [sent('shop', 'KV/Put', { receivedBytes })]);
  record(30, [sent('shop', 'KV/Put', { receivedBytes: 160e3 }), ...others]);
  expect(named()).toEqual(['clientsLoad']);
  expect(advised()).toEqual([]);
});

test('the post-mortem blames heavy watch traffic on the writer, not on a client with many watches that receives each write only once', () => {
  suffer([2], { sentBytes: 40e6, commitP99Ms: 150 });
  const writer = sent('writer', 'KV/Put', { calls: { ok: 100 }, receivedBytes: 200e6 });
  record(
    30,
    [writer, sent('cache', 'Watch/Watch', { sentBytes: 400e6 })],
    holds({ ...client('cache'), watches: 2000 }),
  );
  expect(advised()).toEqual(['limitClient writer at 10.0.0.7 1']);
});

test.each([
  ['KV/Put', ['limitClient scan at 10.0.0.7 0']],
  ['KV/Range', []],
  ['KV/Txn', []],
])('the post-mortem does not blame a %s request that waits behind costly reads', (waiting, expected) => {
  suffer([2], { reads: 2, longestPauseMs: 200, cpuRunMs: 850 });
  record(30, [sent('scan', 'KV/Range', {}), sent('shop', waiting, {})]);
  const window = node(2).traffic![0]!;
  const request = { agoMs: 0, prefix: null, outcome: 'ok', receivedBytes: 0, sentBytes: 0 } as const;
  window.slowest = [{ ...request, client: client('scan'), method: 'KV/Range', tookMs: 200 }];
  node(1).traffic = [{ ...window, slowest: [{ ...request, client: client('shop'), method: waiting, tookMs: 230 }] }];
  expect(named()).toEqual(['clientsLoad']);
  expect(advised()).toEqual(expected);
});

test.each(['overloaded', 'rejected'])('no limit is advised for a steady client with some %s calls', (outcome) => {
  suffer([2], { [`${outcome}Calls`]: 2 });
  record(10, [sent('shop', 'KV/Put', { calls: { ok: 800 } })]);
  record(30, [sent('shop', 'KV/Put', { calls: { ok: 800, [outcome]: 20 } })]);
  expect(named()).toEqual(['requestRefused']);
  expect(advised()).toEqual([]);
});

test('the post-mortem does not advise rate-limiting a client that only retries while large requests overload a node', () => {
  suffer([2], { overloadedCalls: 90 });
  record(30, [sent('shop', 'KV/Put', { calls: { overloaded: 900 } }), sent('scan', 'KV/Range', { sentBytes: 400e6 })]);
  expect(named()).toEqual(['requestRefused']);
  expect(advised()).toEqual([]);
});

test('the post-mortem names an application that repeats a rejected request from several addresses', () => {
  suffer([2], { rejectedCalls: 90 });
  record(
    30,
    ['a', 'b', 'c'].map((address) => sent('jobs', 'KV/Put', { address, calls: { rejected: 300 } })),
  );
  expect(advised()).toEqual(['limitClient jobs 1']);
});

test('the post-mortem does not blame a small, steady writer for filling a database that was already nearly full', () => {
  suffer(slots, { isMemoryShort: 1, storeBytes: 17e6 });
  for (const second of [-290, 20]) record(second, [sent('shop', 'KV/Put', { receivedBytes: 1e6 })]);
  expect(advised()).toEqual([]);
});

test('the post-mortem does not blame a writer when the storage quota is exceeded because the quota shrank', () => {
  for (const sample of node(2).samples) sample.quotaBytes = 100e6;
  suffer([2], { isMemoryShort: 1, storeBytes: 17e6, quotaBytes: 16e6 });
  record(20, [sent('shop', 'KV/Put', { receivedBytes: 1e6 })]);
  expect(advised()).toEqual([]);
});

test('the post-mortem names an application that floods the cluster from more addresses than are recorded, but a redacted export does not', () => {
  suffer([2], { okCalls: 5000, commitP99Ms: 150 });
  const pods = Array.from({ length: 100 }, (_, pod) =>
    sent('crawler', 'KV/Put', { address: `10.1.0.${pod}`, calls: { ok: 500 } }),
  );
  record(30, [sent('shop', 'KV/Put', { calls: { ok: 600 } }), ...pods]);
  node(2).traffic = [mergeTrafficPeriods(node(2).traffic!, MAX_RECORDED_TRAFFIC_ROWS)];
  expect(advised()).toEqual(['limitClient crawler 100']);
  expect(JSON.stringify(redactedFacts(facts))).not.toContain('crawler');
});

test('the post-mortem does not blame an application with steady traffic just because its address changes', () => {
  suffer([2], { okCalls: 5000, commitP99Ms: 150 });
  const shop = (address: string) => sent('shop', 'KV/Put', { address, calls: { ok: 6000 } });
  record(10, [shop('10.1.0.1')]);
  record(30, [shop('10.1.0.2'), sent('batch', 'KV/Put', { calls: { ok: 4000 } })]);
  expect(advised()).toEqual(['limitClient batch at 10.0.0.7 40']);
});

test('the post-mortem names an application that fills the storage quota from many addresses', () => {
  suffer(slots, { isMemoryShort: 1, storeBytes: 17e6 });
  record(
    20,
    Array.from({ length: 100 }, (_, pod) => sent('logs', 'KV/Put', { address: `10.1.0.${pod}`, receivedBytes: 15e4 })),
  );
  node(2).traffic = [mergeTrafficPeriods(node(2).traffic!, MAX_RECORDED_TRAFFIC_ROWS)];
  expect(advised()).toEqual(['limitClient logs 0']);
});

const revoked = { ...client('batch'), kind: 'revokedLease', count: 2 } as const;
const lost = { ...client('shop'), kind: 'lostLease', count: 2 } as const;
const held = (revision: number) => ({ ...client('batch'), kind: 'heldLock', count: 1, revision }) as const;

test.each([
  ['revokes leases that are in use', [revoked, revoked, lost], ['limitClient batch at 10.0.0.7 0']],
  ['revokes abandoned leases', [revoked, revoked], []],
  ['revokes abandoned leases and loses its own', [revoked, revoked, { ...lost, ...client('batch') }], []],
  ['revokes only two leases', [revoked, lost], []],
  ['takes a lock repeatedly', [held(7), held(9)], []],
])("a rate limit is advised only if a client harms others' leases: one that %s", (_, conflicts, expected) => {
  for (const [index, conflict] of conflicts.entries()) {
    record(30 + 10 * index, []);
    node(2).traffic![index]!.conflicts = [conflict];
  }
  expect(advised()).toEqual(expected);
  expect(named()).toHaveLength(expected.length);
  expect(JSON.stringify(redactedFacts(facts))).not.toContain('batch');
});

test("the post-mortem blames a lock that others give up waiting for, but advises no rate limit on its holder, which may be an application's primary", () => {
  for (const index of [0, 1]) {
    record(30 + 10 * index, []);
    node(2).traffic![index]!.conflicts = [held(7)];
  }
  expect([named(), advised()]).toEqual([['lockHeld'], []]);
});

test.each([
  ['no disk is slow', [], {}, true],
  ["another node's disk stalls", [3], { longestSyncMs: 3000 }, true],
  ["its node's disk stalls", [2], { longestSyncMs: 3000 }, false],
  ['most disks stall', [1, 3], { longestSyncMs: 3000 }, false],
  ['most disks are slow', [1, 3], { fsyncP50Ms: 300 }, false],
  ['the leader cannot commit', [1], { stalledMs: 3000 }, false],
])('a request backlog is blamed on a client unless a stall explains it: %s', (_, among, figures, isBlamed) => {
  suffer(among, figures);
  record(30, [], holds({ bufferedBytes: 9e7, excessive: ['bufferedBytes'] }));
  expect(advised()).toEqual(isBlamed ? ['limitClient leaky at 10.0.0.7 0'] : []);
  expect(explainIncident(facts).ruledOut.map(({ cause }) => cause)).not.toContain('clientHoarding');
});

test.each([
  ['after', 23, 'slowDisk 2', []],
  ['before', 18, 'clientsLoad', ['limitClient shop at 10.0.0.7 1']],
])('large requests are blamed only if they precede a disk stall: they begin %s it', (_, from, cause, expected) => {
  for (const [second, sample] of node(2).samples.slice(21, 31).entries()) sample.longestSyncMs = 1000 * (second + 1);
  for (const sample of node(2).samples.slice(from, 32))
    Object.assign(sample, { receivedBytes: 3e7, callP99Ms: 2000, overloadedCalls: 90 });
  record(30, [sent('shop', 'KV/Put', { calls: { overloaded: 900 }, receivedBytes: 3e8 })]);
  expect(named()[0]).toBe(cause);
  expect([...new Set(advised())]).toEqual(expected);
});

test('the post-mortem names the client that filled the database, despite other traffic from before the database grew', () => {
  for (const { samples } of facts.nodes) for (const sample of samples.slice(0, 13)) sample.storeBytes = 2e6;
  suffer(slots, { isMemoryShort: 1, storeBytes: 17e6 });
  record(10, [sent('importer', 'KV/Put', { receivedBytes: 60e6 })]);
  record(20, [sent('sync', 'KV/Txn', { receivedBytes: 6e6 })]);
  expect(advised()).toEqual(['limitClient sync at 10.0.0.7 0']);
});

test("the post-mortem does not attribute a flood of requests without keys to another client's key prefix", () => {
  suffer([2], { okCalls: 5000, commitP99Ms: 150 });
  const shop = sent('shop', 'KV/Put', {});
  record(30, [shop, sent('registry', 'Lease/LeaseKeepAlive', { calls: { ok: 50_000 } })]);
  node(2).traffic![0]!.prefixes = [{ ...shop, prefix: 'shop/' }];
  expect(sentence()).toContain('(mostly registry at 10.0.0.7 with Lease/LeaseKeepAlive)');
});

test.each([
  ['stay full after its burst', 'leaky', [30, 40, 50], 'clientHoarding'],
  ['drain after its burst', 'leaky', [30], 'clientsLoad'],
  ["stay full after another client's burst", 'api', [30, 40, 50], 'clientsLoad'],
])('a client is blamed for filling send buffers only after its own burst: they %s', (_, sender, seconds, cause) => {
  suffer([2], { okCalls: 4000, commitP99Ms: 120 });
  const burst = [sent(sender, 'Watch/Watch', { calls: { ok: 40_000 } })];
  for (const second of seconds)
    record(second, second === 30 ? burst : [], holds({ bufferedBytes: 9e7, excessive: ['bufferedBytes'] }));
  expect(explainIncident(facts).causes.filter(({ explains }) => explains)).toMatchObject([{ cause }]);
});

test.each(['ok', 'unauthenticated'])('for a flood of %s logins, the advice is to reuse the token', (outcome) => {
  suffer([2], { overloadedCalls: 90 });
  record(30, [sent('api', 'Auth/Authenticate', { calls: { overloaded: 900, [outcome]: 100 } })]);
  const step = explainIncident(facts).causes[0]?.nextStep;
  expect(step).toContain('reuse its token');
  expect(step?.includes('password')).toBe(outcome !== 'ok');
});

test('for load from a Kubernetes API server, the post-mortem advises API Priority and Fairness, not a client rate limit', () => {
  suffer([2], { overloadedCalls: 90 });
  record(30, [sent('leaky', 'KV/Txn', { calls: { overloaded: 900 } })], holds({ isKubernetes: true }));
  expect(explainIncident(facts).causes[0]?.nextStep).toContain('API Priority and Fairness');
  expect(advised()).toEqual([]);
});

test.each([
  [{ tooLargeCalls: 2 }, { setting: 'maxRequestBytes' }],
  [
    { rejectedCalls: 2, oversizedTransactions: 2 },
    { setting: 'maxTxnOps', value: 1024 },
  ],
  [{ overLimitHandshakes: 2 }, { setting: 'maxConnections', value: 4096 }],
  [{ delayedCalls: 2 }, { kind: 'showStatus' }],
])('for client load of %o, the post-mortem first advises %o', (figures, remedy) => {
  suffer([2], figures);
  expect(explainIncident({ ...facts, settings: {} }).causes.map(({ remedies }) => remedies?.[0])).toMatchObject([
    remedy,
  ]);
});

test.each([
  ['api', []],
  ['shop', ['limitClient api at 10.0.0.7 100']],
])('if load from the client "api" ends once %s is rate-limited, the advice is %j', (name, expected) => {
  suffer([2], { okCalls: 6000, callP99Ms: 900, commitP99Ms: 900 });
  record(30, [sent('api', 'KV/Put', { calls: { ok: 60_000 } })]);
  for (const sample of node(2).samples.slice(31)) sample.limitedCalls = 5;
  record(40, [sent(name, 'KV/Put', { calls: { limited: 50 } })]);
  const act = { kind: 'clientLimit', title: `Block ${name}`, nodeId: null, who: 'ops@desk', why: null };
  facts.acts = [{ ...act, fromUnixMs: at(30), toUnixMs: at(31) }];
  expect(advised()).toEqual(expected);
  expect(explainIncident(facts).report?.timeline.map(({ text }) => text)).toContain(`ops@desk ran "Block ${name}".`);
  expect(JSON.stringify(redactedFacts(facts).acts)).not.toContain(name);
});

test('the post-mortem does not advise limiting a client whose load does not explain the incident', () => {
  suffer([1], { okCalls: 3000, commitP99Ms: 400 });
  record(30, [sent('batch', 'KV/Put', { calls: { ok: 30_000 } })]);
  expect(advised()).toEqual([expect.stringContaining('limitClient batch')]);
  Object.assign(facts, { subject: { kind: 'backup', beganAtUnixMs: at(18), endedAtUnixMs: at(35) } });
  expect([explainIncident(facts).causes[0]?.cause, advised()]).toEqual(['clientsLoad', []]);
});
