import { expect, it } from 'vitest';
import type { ClusterSettings } from '../../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { recentClient, recentClients } from '../../../monitoring/clients/recent-clients-under-test.ts';
import type { RecentClients } from '../../../monitoring/clients/recent-clients.ts';
import { clusterStatusOf } from '../../../monitoring/status/cluster-status.ts';
import { observedExample } from '../../../monitoring/status/observed-under-test.ts';
import { storedClusterSchema } from '../../../state/store/records.ts';
import { findSettingLockouts } from './setting-lockouts.ts';

const timeouts = { heartbeatMs: 50, electionTimeoutMs: 300 };
const optional: ClusterSettings = { clientCertificates: 'optional' };
const withPassword = recentClients([recentClient({ user: 'patroni' })]);
const withCertificate = recentClients([recentClient({ certificate: 'api' }, { requestBytes: 100_000, txnOps: 200 })]);
const scraped = recentClients([], { metricsClients: ['10.0.0.2'] });
const metrics: ClusterSettings = { listenMetrics: { port: 2381 } };

/** `recent` null: the clients must not be read. */
async function lockoutsOf(
  before: ClusterSettings | null,
  settings: ClusterSettings,
  recent: RecentClients | null,
  sample = {},
) {
  const status = clusterStatusOf(
    observedExample({ voters: 3, change: { 1: { sample }, 2: { sample }, 3: { sample } } }),
  );
  const stored = storedClusterSchema.parse({ ...status.cluster, runtimeVersion: '24', releaseVersion: 'now' });
  const cluster = { ...stored, settings, ...(before && { lastApplied: { ...timeouts, settings: before } }) };
  const nodes = { status: () => status, observations: { waitFor: (probe: () => unknown) => Promise.resolve(probe()) } };
  const recentClientsOf = () => (recent ? Promise.resolve(recent) : Promise.reject(new Error('read needlessly')));
  const deps = { nodes, recentClientsOf } as unknown as Parameters<typeof findSettingLockouts>[0];
  return (await findSettingLockouts(deps, cluster)).map(({ kind, text }) => `${kind}: ${text}`);
}

it.each<[ClusterSettings, ClusterSettings, string, RecentClients | null]>([
  [optional, {}, 'patroni at 10.0.0.7', withPassword],
  [optional, {}, 'cannot list all clients', recentClients([], { isComplete: false })],
  [{}, { maxRequestBytes: 65_536 }, 'api at 10.0.0.7', withCertificate],
  [{ maxTxnOps: 500 }, {}, 'api at 10.0.0.7', withCertificate],
  [metrics, {}, 'from 10.0.0.2', scraped],
  [metrics, {}, 'scrapes would no longer', recentClients([], { isComplete: false })],
  [metrics, { listenMetrics: { port: 2382 } }, 'port 2381', recentClients([], { metricsClients: null })],
  [metrics, { listenMetrics: { address: '127.0.0.1', port: 2381 } }, 'from 10.0.0.2', scraped],
  [{ tlsSans: ['a.example.org', 'b.example.org'] }, { tlsSans: ['a.example.org'] }, 'to b.example.org', null],
])('changing settings from %j to %j warns of locked-out clients: “%s”', async (before, settings, said, recent) => {
  expect(await lockoutsOf(before, settings, recent)).toEqual([expect.stringMatching(`^lockout: .*${said}`)]);
});

it.each<[ClusterSettings, ClusterSettings, RecentClients | null]>([
  [optional, {}, withCertificate],
  [{}, optional, null],
  [{}, { maxRequestBytes: 100_000 }, withCertificate],
  [{ maxTxnOps: 500 }, { maxTxnOps: 200 }, withCertificate],
  [metrics, {}, withCertificate],
  [metrics, { listenMetrics: { address: '0.0.0.0', port: 2381 } }, null],
  [{ tlsSans: ['a.example.org'] }, { tlsSans: ['*.example.org'] }, null],
  [{ recordChanges: true }, { quotaBytes: 1 << 30, maxConnections: 64, watchProgressMs: 1000 }, null],
])('changing settings from %j to %j gives no client lockout warning', async (before, settings, recent) => {
  expect(await lockoutsOf(before, settings, recent)).toEqual([]);
});

it('a new connection limit warns of locked-out clients if the other nodes cannot take the clients of one that restarts', async () => {
  const sample = { clients: { connections: 100, top: [] } };
  const found = await Promise.all([149, 150].map((maxConnections) => lockoutsOf({}, { maxConnections }, null, sample)));
  expect(found.map(({ length }) => length)).toEqual([1, 0]);
});

it('returning to the last applied settings warns of locked-out clients if they rely on settings left by an abandoned rollout', async () => {
  expect(await lockoutsOf(null, {}, withPassword, { settings: { ...timeouts, ...optional } })).toHaveLength(1);
});
