import { expect, test } from 'vitest';
import { mapMetrics, nodeMetricAggregations } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import type { ClientTraffic } from '../../../../cluster-node/shared/contract/clients/traffic.ts';
import type { NodeRecording } from '../../../contract/incidents/causes.ts';
import { topTrafficRows, trafficTables } from '../../../shared/client-tables.ts';
import { AgentError } from '../../hosts/agents/agent-error.ts';
import type { AgentPool } from '../../hosts/agents/agents.ts';
import { redactedFacts } from '../../incidents/bundles/facts-under-test.ts';
import type { StoredCluster, StoredMember } from '../../state/store/records.ts';
import { type ClientListsDeps, fetchClientTraffic, fetchPrefixSizes } from './client-lists.ts';

const NOW = 1_000_000;
const clusterId = 'c-aaaaaaaa';
const members = [1, 2, 3].map((slot) => ({
  nodeId: `n-0000000${slot}`,
  name: `node-${slot}`,
  hostId: `h-0000000${slot}`,
  hostName: `db${slot}`,
  memberSlot: slot,
}));
const client = { address: '10.0.0.7', certificate: 'api', user: null };

function trafficAt(atUnixMs: number, tookMs = 5): ClientTraffic {
  const usage = { calls: { ok: 10, overloaded: 2 }, receivedBytes: 100, sentBytes: 1024 };
  const about = { method: 'KV/Range', prefix: '/secret/plans/' };
  const request = { ...about, agoMs: 1000, client, outcome: 'ok', tookMs, receivedBytes: 10, sentBytes: 500 } as const;
  return {
    atUnixMs,
    spanMs: 5000,
    clients: [{ ...client, ...usage, refusedHandshakes: {}, lastFailure: null }],
    methods: [{ method: about.method, ...usage }],
    prefixes: [{ prefix: about.prefix, ...usage }],
    slowest: [request],
    holdings: [],
    largest: [request],
  };
}

function recording(at: number, traffic: ClientTraffic[], okCalls: number | null = 10): NodeRecording {
  const sample = {
    atUnixMs: 500_000,
    spanMs: 1000,
    ...mapMetrics(nodeMetricAggregations, () => null),
    okCalls,
    peers: [],
  };
  const member = members[at] as (typeof members)[number];
  return { ...member, samples: [sample], events: [], traffic, readAtUnixMs: NOW, lastRun: null, problem: null };
}

function listsOf(answer: (hostId: string) => unknown, recordings: NodeRecording[] = []): ClientListsDeps {
  return {
    store: {
      cluster: () => ({ name: 'orders' }) as StoredCluster,
      listMembers: () => members as unknown as StoredMember[],
    },
    agents: { call: (async (hostId: string) => answer(hostId)) as AgentPool['call'] },
    recordingsOf: async () => recordings,
    observations: { node: () => null },
    clock: () => NOW,
  };
}

const notRunning = () =>
  new AgentError({ kind: 'notRunning', host: 'db3', command: '', message: '', nextStep: '', outcomeUnknown: false });

test("the report of the last minute's client traffic sums all nodes whatever their clocks, and names a node that is not running", async () => {
  const lists = listsOf((hostId) => {
    if (hostId === 'h-00000003') throw notRunning();
    return trafficAt(hostId === 'h-00000001' ? 7 : 9e9);
  });
  const report = await fetchClientTraffic(lists, { clusterId });
  expect(report).toMatchObject({ fromUnixMs: NOW - 5000, toUnixMs: NOW, countedBy: ['node-1', 'node-2'] });
  expect(report.notKnown).toEqual([expect.stringContaining('node-3 is not running')]);
  expect(trafficTables(topTrafficRows(report, { by: 'errors', count: 1 }), String).clients.rows).toEqual([
    ['10.0.0.7', 'api', '–', '24', '200 B', '2 KiB', '4 overloaded'],
  ]);
});

test("the report of the last minute's client traffic names a node that has restarted within that minute", async () => {
  const spans = [12_000, 56_000, 65_000];
  const report = await fetchClientTraffic(
    listsOf(() => ({ ...trafficAt(NOW), spanMs: spans.shift() })),
    { clusterId },
  );
  expect(report.notKnown).toEqual([expect.stringContaining('node-1 started 12 s ago')]);
});

test.each([
  ['only failed connections', {}, { aborted: 13 }, '(failed to connect)'],
  ['requests without TLS beside failed connections', { ok: 1 }, { overLimit: 1 }, '–'],
])('the client table has the right certificate for an address with %s', async (_, calls, refusedHandshakes, shown) => {
  const usage = { calls, refusedHandshakes, receivedBytes: 0, sentBytes: 0, lastFailure: null };
  const lists = listsOf(() => ({ ...trafficAt(NOW), clients: [{ ...client, certificate: null, ...usage }] }));
  const { rows } = trafficTables(await fetchClientTraffic(lists, { clusterId }), String).clients;
  expect(rows.map((row) => row.slice(0, 2))).toEqual([['10.0.0.7', shown]]);
});

test("the client traffic report for a past period counts only that period, gives the times of slow requests, and says which nodes' data is missing", async () => {
  const lists = listsOf(
    () => null,
    [
      recording(0, [trafficAt(502_000, 900), trafficAt(507_000), trafficAt(700_000)]),
      recording(1, [trafficAt(900_000)]),
      recording(2, [], null),
    ],
  );
  const report = await fetchClientTraffic(lists, { clusterId, period: { fromUnixMs: 400_000, toUnixMs: 600_000 } });
  expect(report.clients[0]?.calls.ok).toBe(20);
  expect(report.slowest.map(({ agoMs, tookMs }) => [report.toUnixMs - agoMs, tookMs])).toEqual([[501_000, 900]]);
  expect(report.countedBy).toEqual(['node-1']);
  expect(report.notKnown).toEqual([
    expect.stringContaining('node-2 no longer has'),
    expect.stringContaining('node-3 did not count requests'),
  ]);
});

test('the sizes of key prefixes come from the next node if one cannot answer, and are unknown if none can', async () => {
  const sizes = [{ prefix: 'a/', keys: 1, bytes: 9 }];
  const lists = listsOf((hostId) => {
    if (hostId !== 'h-00000002') throw notRunning();
    return sizes;
  });
  expect(await fetchPrefixSizes(lists, { clusterId })).toEqual({ sizes, notKnown: [] });
  expect(await fetchPrefixSizes(lists, { clusterId, nodeId: 'n-00000001' })).toEqual({
    sizes: null,
    notKnown: [expect.any(String)],
  });
});

test('a redacted diagnostics bundle replaces a key prefix with the same placeholder everywhere', () => {
  const nodes = [recording(0, [trafficAt(1)]), recording(1, [trafficAt(2)])];
  const settings = { heartbeatMs: 50, electionTimeoutMs: 300, acts: [], faults: [] };
  const text = JSON.stringify(redactedFacts({ clusterId, fromUnixMs: 0, toUnixMs: 1, nodes, ...settings }));
  expect(text).not.toContain('secret');
  expect(text.match(/prefix-1\//g)).toHaveLength(6);
});
