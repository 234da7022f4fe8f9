import { beforeEach, expect, test } from 'vitest';
import type { CallCounts, HandshakeCounts } from '../../../../../cluster-node/shared/contract/clients/client-calls.ts';
import {
  PROBE_PATH_BROKEN_AFTER_MS,
  type ProbePathState,
  probePathStates,
} from '../../../../../cluster-node/shared/contract/clients/probes.ts';
import { explainIncident } from '../explain.ts';
import { at, calmDown, facts, hear, named, node, nothing, present, slots, suffer } from '../records-under-test.ts';

beforeEach(calmDown);

const sentence = () => explainIncident(facts, 'UTC').sentence;
const probed = (state: ProbePathState) => () => ({ probe: probePathStates.indexOf(state) });

/** What one client did at node-2 in the troubled seconds. */
function called(calls: CallCounts, more: { sentBytes?: number; refusedHandshakes?: HandshakeCounts } = {}): void {
  const { sentBytes = 0, refusedHandshakes = {} } = more;
  const client = { address: '10.0.0.7', certificate: 'api', user: null };
  const usage = { calls, receivedBytes: 0, sentBytes };
  const [method, prefix] = ['KV/Range', '/registry/pods/'];
  const request = {
    agoMs: 0,
    method,
    prefix,
    client,
    outcome: 'ok',
    tookMs: 500,
    receivedBytes: 0,
    sentBytes,
  } as const;
  node(2).traffic = [
    {
      atUnixMs: at(30),
      spanMs: 10_000,
      clients: [{ ...client, ...usage, refusedHandshakes, lastFailure: null }],
      methods: [{ method, ...usage }],
      prefixes: [{ prefix, ...usage }],
      slowest: [request],
      largest: [request],
    },
  ];
}
const WHO = 'api at 10.0.0.7 with KV/Range under "/registry/pods/"';

test('the post-mortem reports a full storage quota as refused puts, not as stopped writes or a lack of memory', () => {
  suffer(slots, { isMemoryShort: 1, failedWrites: 10, decidedUpTo: 600 });
  expect(named()).toEqual(['quotaReached']);
  expect(sentence()).toBe('Puts were refused for 10 s from 14:02:20: the keys and their history filled the quota.');
});

test('if the storage quota is full on only one node, the post-mortem names that node', () => {
  suffer([2], { isMemoryShort: 1 });
  expect(named()).toEqual(['quotaReached 2']);
});

test('the post-mortem ranks an alarm activated through the etcd API above a slow commit, even if it was raised long before', () => {
  const event = (kind: string, second: number, isOver: boolean) =>
    ({ atUnixMs: at(second), kind, text: '', alarm: { kind: 'activated', isOver } }) as const;
  Object.assign(node(1).samples[22] ?? {}, { commitP99Ms: 123 });
  node(1).events = [event('alarm', 8, false), event('alarm', 35, true)];
  expect(sentence()).toBe('Puts were refused for 27 s from 14:02:08: an alarm activated by a client was in effect.');
  node(1).events = [event('alarmStands', 50, false)];
  expect(sentence()).toMatch(/^Puts were refused for at least 5 min 45 s from .* until now/);
});

test('the post-mortem reports huge reads at one node that slow writes at another as load, and names the client and key prefix', () => {
  suffer([2], { writes: 0, commitP99Ms: null, reads: 2, sentBytes: 40 * 2 ** 20, longestPauseMs: 400, cpuRunMs: 850 });
  suffer([1], { commitP99Ms: 583 });
  called({ ok: 20 }, { sentBytes: 400 * 2 ** 20 });
  expect(named()).toEqual(['clientsLoad']);
  expect(sentence()).toContain(`: clients read 40 MiB per second (mostly ${WHO})`);
});

test('the post-mortem blames reads that are costly despite small responses as client load, but not while a snapshot is being written', () => {
  suffer([2], { reads: 2, longestPauseMs: 200, cpuRunMs: 850 });
  called({ ok: 20 });
  expect(sentence()).toContain(WHO);
  node(2).events.push({ atUnixMs: at(30), kind: 'snapshotTaken', text: '', ms: 10_000 });
  expect(named()).toEqual(['snapshot']);
});

test('if authentication refuses every client, the post-mortem gives that as the reason that no client was served', () => {
  suffer(slots, { servedClients: 0 });
  suffer([2], { unauthenticatedCalls: 9 });
  called({ unauthenticated: 90 });
  expect(named()).toEqual(['clientsUnauthorized']);
  expect(sentence()).toMatch(
    /^No client was served for 10 s from 14:02:20: api at 10.0.0.7 was refused 90 times .*no valid user/,
  );
});

test('the post-mortem lists a request that is refused repeatedly among served ones as a cause, but not one that is refused twice', () => {
  for (const second of [22, 23]) Object.assign(node(2).samples[second] ?? {}, { overloadedCalls: 1 });
  expect(named()).toEqual([]);
  suffer([2], { overloadedCalls: 7 });
  called({ overloaded: 70 });
  expect(named()).toEqual(['requestRefused']);
  expect(sentence()).toMatch(/^Some requests failed .*refused 70 times with KV\/Range under "\/registry\/pods\/"/);
});

test('the post-mortem does not attribute all refused requests to a gRPC method that had only some of them', () => {
  suffer([2], { overloadedCalls: 7 });
  called({ overloaded: 70 });
  for (const traffic of node(2).traffic ?? [])
    traffic.methods.push(...traffic.methods.map((row) => ({ ...row, method: 'KV/Put', calls: { overloaded: 60 } })));
  expect(sentence()).toMatch(/refused 70 times \(/);
});

test('the post-mortem attributes a snapshot that fails with ENOSPC to a full disk', () => {
  const alarm = { kind: 'snapshotFailed', isOver: false } as const;
  node(2).events = [{ atUnixMs: at(20), kind: 'alarm', text: '', alarm, systemError: { code: 'ENOSPC' } }];
  expect(named()).toEqual(['diskFull 2']);
  expect(sentence()).toContain('node-2 on db2 had an alarm (ENOSPC)');
});

test('the post-mortem lists rejected requests as a cause only if one client repeats them for some time', () => {
  suffer([2], { rejectedCalls: 1 });
  expect(named()).toEqual([]);
  called({ rejected: 10 });
  expect(named()).toEqual(['requestRefused']);
  for (const sample of node(2).samples.slice(24)) sample.rejectedCalls = 0;
  Object.assign(node(2).samples[22] ?? {}, { rejectedCalls: 50 });
  expect(named()).toEqual([]);
});

test('the post-mortem calls a node that waits for CPUs starved only if it is not serving heavy client load', () => {
  const starved = { lateMs: 900, cpuWaitMs: 600, cpuRunMs: 400, longestPauseMs: 150 };
  suffer([2], { ...starved, reads: 2, sentBytes: 40 * 2 ** 20 });
  expect(named()).toEqual(['clientsLoad']);
  suffer([3], starved);
  expect(named()).toEqual(['cpuStarved 3', 'clientsLoad']);
});

test("the post-mortem names the node whose client port drops probes, unless another peer's probe gets through or its peer link is cut as well", () => {
  hear(2, probed('dropped'), [1]);
  expect(named()).toEqual(['clientPortBlocked']);
  hear(2, probed('dropped'));
  expect(named()).toEqual(['clientPortBlocked 2']);
  hear(2, nothing);
  expect(named()).toEqual(['linkCut 2']);
});

test('the post-mortem takes unanswered probes for a blocked client port only if no requests are pending in the node', () => {
  hear(2, probed('unanswered'));
  for (const sample of node(2).samples) sample.pendingRequests = 2;
  expect(named()).toEqual([]);
  suffer([2], { pendingRequests: 0 });
  expect(named()).toEqual(['clientPortBlocked 2']);
});

test('the post-mortem attributes unanswered probes of a client port to a stalled disk, but dropped connections to a blocked port', () => {
  suffer([2], { pendingRequests: 0, longestSyncMs: 8000, failedWrites: 20 });
  hear(2, probed('unanswered'));
  expect(named()).toEqual(['slowDisk 2']);
  hear(2, probed('dropped'));
  expect(named()).toEqual(['clientPortBlocked 2', 'slowDisk 2']);
});

test('the post-mortem blames no host for client ports that only the admin console could not reach, and does not report them twice', () => {
  const isRuledOut = () => explainIncident(facts).ruledOut.some(({ cause }) => cause === 'clientPortBlocked');
  const broken = (from: number, to: number) =>
    [1, 2].map((memberSlot) => ({ memberSlot, state: 'dropped' as const, fromUnixMs: at(from), toUnixMs: at(to) }));
  expect(isRuledOut()).toBe(true);
  facts.brokenPaths = broken(45, 45);
  expect([named(), isRuledOut()]).toEqual([[], false]);
  facts.brokenPaths = broken(23, 30);
  expect(named()).toEqual(['clientPortBlocked']);
  expect(sentence()).toMatch(
    /^Some clients could not connect for 10 s from 14:02:20: this console could not reach node-1 and node-2 as a client/,
  );
  for (const slot of [1, 2]) hear(slot, probed('dropped'));
  expect(named()).toEqual(['clientPortBlocked 1', 'clientPortBlocked 2']);
});

test('the post-mortem links a blocked client port to the injected fault that began with it, and to no older one', () => {
  hear(2, probed('rejected'));
  const adviceWith = (second: number) => {
    facts.faults = [
      {
        faultId: 'f-00000001',
        kind: 'command',
        nodeIds: [],
        title: 'all clients',
        fromUnixMs: at(second),
        toUnixMs: at(30),
      },
    ];
    return explainIncident(facts).causes.find(({ cause }) => cause === 'clientPortBlocked')?.nextStep;
  };
  expect(adviceWith(18)).toContain('The fault "all clients" was injected');
  expect(adviceWith(2)).toContain('firewall');
});

test('if all client ports are blocked, the post-mortem says that clients could not connect to those nodes', () => {
  for (const slot of slots) hear(slot, probed('rejected'));
  expect(sentence()).toMatch(
    /^Clients could not connect for 13 s from 14:02:17: node-1 on db1, node-2 on db2 and node-3 on db3 were cut off/,
  );
});

test('the post-mortem lists expired certificates as a single cause, whatever they break', () => {
  for (const slot of slots) node(slot).present = { ...present, certificatesExpireAtUnixMs: at(16) };
  suffer(slots, { abortedHandshakes: 2, expiredHandshakes: 1, servedClients: 0 });
  hear(2, probed('closed'));
  expect(named()).toEqual(['certificatesExpired']);
  expect(sentence()).toMatch(/^Clients could not connect for 44 s from 14:02:16 until now: the cluster's certificates/);
});

test('the post-mortem blames expired certificates even if health probes noticed them later than a client did', () => {
  suffer(slots, { abortedHandshakes: 2, servedClients: 0 });
  called({}, { refusedHandshakes: { aborted: 60 } });
  for (const slot of slots)
    hear(slot, (second) => (second >= 3 + PROBE_PATH_BROKEN_AFTER_MS / 1000 ? probed('expired')() : {}));
  expect(named()).toEqual(['certificatesExpired']);
});

test('the post-mortem reports neither an effect nor a cause for aborted TLS handshakes that no node found lasting', () => {
  suffer(slots, { abortedHandshakes: 2 });
  called({ ok: 30 }, { refusedHandshakes: { aborted: 60 } });
  expect(explainIncident(facts)).toMatchObject({ effect: null, causes: [] });
});

test('the post-mortem names the one client whose certificate has expired', () => {
  suffer([2], { expiredHandshakes: 1 });
  called({}, { refusedHandshakes: { expired: 10 } });
  expect(sentence()).toMatch(
    /^Some connections failed .*: api at 10.0.0.7 was refused 10 times \(the certificate had expired\)/,
  );
});
