import { expect, it } from 'vitest';
import type { ClientNeeds } from '../../../../cluster-node/shared/contract/clients/needs.ts';
import type { ClientTraffic } from '../../../../cluster-node/shared/contract/clients/traffic.ts';
import { type NodeClients, recentClientsOf } from './recent-clients.ts';

const NOW = 4_000_000;
const who = (user: string) => ({ address: '10.0.0.7', certificate: null, user });
const row = (user: string, calls: object = { ok: 1 }) => ({
  ...who(user),
  calls,
  receivedBytes: 0,
  sentBytes: 0,
  refusedHandshakes: {},
  lastFailure: null,
});
function lists(changed: Partial<ClientTraffic>): ClientTraffic {
  return { atUnixMs: NOW, spanMs: 5000, clients: [], methods: [], prefixes: [], slowest: [], largest: [], ...changed };
}
const needs: ClientNeeds = { spanMs: 60_000, clients: [], isCut: false, certificates: [], metricsClient: null };
const unread = { nodeId: 'n-1', isWorking: false, needs: null, lastMinute: null, recorded: null, notKnown: [] };
const of = (changed: Partial<NodeClients>) => recentClientsOf([{ ...unread, ...changed }], NOW);

it("the list of recent clients uses a node's recorded traffic only for the time before that node last started", () => {
  const recorded = [lists({ atUnixMs: NOW - 70_000, clients: [row('job')] }), lists({ clients: [row('health')] })];
  expect(of({ needs, recorded }).clients.map(({ client }) => client.user)).toEqual(['job']);
});

it('from a node that reports only traffic statistics, the list of recent clients takes served clients and idle watchers, but no refused ones', () => {
  const holdings = [{ ...who('watcher'), connections: 1, watches: 1, leases: 0, bufferedBytes: 0 }];
  const lastMinute = lists({ clients: [row('app'), row('refused', { denied: 3 })], holdings });
  expect(of({ lastMinute })).toMatchObject({
    clients: [{ client: who('app') }, { client: who('watcher'), isConnected: true, uses: [{ prefix: '' }] }],
    certificates: null,
    isComplete: true,
  });
});

it("the list of recent clients is marked incomplete if a node's traffic statistics hit their size limit, or if nothing can be read", () => {
  const lastMinute = lists({ clients: Array.from({ length: 20 }, (_, at) => row(`user-${at}`)) });
  const found = [of({ lastMinute }), of({}), of({ needs, lastMinute })];
  expect(found.map(({ isComplete }) => isComplete)).toEqual([false, false, true]);
});

it('a node that cannot be queried makes the list of recent clients incomplete only if that node is working', () => {
  const read = { ...unread, nodeId: 'n-2', isWorking: true, needs };
  const found = [true, false].map((isWorking) => recentClientsOf([{ ...unread, isWorking }, read], NOW));
  expect(found.map(({ isComplete }) => isComplete)).toEqual([false, true]);
});

const served = { client: who('app'), isConnected: true, hasLoggedIn: true, uses: [], requestBytes: 0, txnOps: 0 };

it('the list of recent clients includes a login that a node reports, although no traffic statistics have it', () => {
  expect(of({ needs: { ...needs, clients: [served] } }).clients).toMatchObject([{ hasLoggedIn: true }]);
});

it("the list of recent clients assumes that a watcher from before a node's start watches any key, until a node lists its watches", () => {
  const holdings = [{ ...who('app'), connections: 1, watches: 1, leases: 0, bufferedBytes: 0 }];
  const recorded = [lists({ atUnixMs: NOW - 70_000, holdings })];
  const watcher = { ...served, uses: [{ method: 'Watch/Watch', prefix: 'app/' }] };
  const found = [[], [watcher]].map((clients) => of({ needs: { ...needs, clients }, recorded }));
  expect(found.map(({ clients }) => clients[0]?.uses.map(({ prefix }) => prefix))).toEqual([[''], ['app/']]);
});

it('the list of recent clients assumes that a client that only renews a lease may need any key, until a node lists its writes', () => {
  const renewal = { method: 'Lease/LeaseKeepAlive', prefix: null };
  const found = [[renewal], [renewal, { method: 'Lock/Lock', prefix: 'locks/' }]].map((uses) =>
    of({ needs: { ...needs, clients: [{ ...served, uses }] } }).clients[0]?.uses.map(({ prefix }) => prefix),
  );
  expect(found).toEqual([
    [null, ''],
    [null, 'locks/'],
  ]);
});
