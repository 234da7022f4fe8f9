/** Which changes of settings refuse clients that work today. */
import { isStandbyStage } from '../../../../../cluster-node/shared/contract/clients/standby.ts';
import {
  type ClusterSettings,
  DEFAULT_MAX_CONNECTIONS,
  DEFAULT_MAX_REQUEST_BYTES,
  DEFAULT_MAX_TXN_OPS,
} from '../../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { clientAddressOf } from '../../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { formatBytes, formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { Risk } from '../../../../contract/changes/risks.ts';
import {
  type ConfiguredSettings,
  describeSetting,
  isSettingLowered,
  type SettingOrTimeoutName,
} from '../../../../contract/model/settings.ts';
import { listClients, type RecentClient, type RecentClients } from '../../../monitoring/clients/recent-clients.ts';
import { type ClusterStatus, isServing, standbyReportOf } from '../../../monitoring/status/cluster-status.ts';
import { runningSettingsOf } from '../../../monitoring/status/running-settings.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import { awaitHostReports } from '../../runner/follow.ts';
import type { ClusterContext } from '../host/context.ts';

interface SettingChange {
  readonly now: ClusterSettings;
  readonly before: ClusterSettings;
  readonly status: ClusterStatus;
  /** Call it only if the change takes something away. */
  readonly recent: () => Promise<RecentClients>;
}

/** Returns a clause that says who is refused. false: nobody. */
type Rule = (change: SettingChange) => Promise<string | false> | string | false;

/** A setting has a rule, or the reason why it refuses no client. */
const rules: Readonly<Record<SettingOrTimeoutName, Rule | { readonly refusesNobody: string }>> = {
  heartbeatMs: { refusesNobody: 'It is only between nodes.' },
  electionTimeoutMs: { refusesNobody: 'It is only between nodes. `settingRefusals` refuses one that keeps no leader.' },
  autoCompaction: { refusesNobody: 'A client whose revision was compacted reads again, as after any compaction.' },
  watchProgressMs: { refusesNobody: 'Watchers still get every event.' },
  backupEveryMs: { refusesNobody: 'Clients take no part in backups.' },
  recordChanges: { refusesNobody: "etcd's API shows no time and no author." },
  leaderSite: { refusesNobody: 'Every node serves clients, wherever the leader is.' },
  quotaBytes({ now: { quotaBytes = Infinity }, before, status }) {
    const held = Math.max(0, ...samplesOf(status).map(({ store }) => store.bytes));
    const stopsPuts = held > quotaBytes && held <= (before.quotaBytes ?? Infinity);
    return stopsPuts && `every put would be refused, because keys and history use ${formatBytes(held)}`;
  },
  maxConnections({ now: { maxConnections = DEFAULT_MAX_CONNECTIONS }, before, status }) {
    const counts = samplesOf(status).map(({ clients }) => clients.connections);
    // While a node restarts, its clients connect to the others.
    const needed = Math.ceil(counts.reduce((sum, count) => sum + count, 0) / Math.max(1, counts.length - 1));
    return (
      isSettingLowered(maxConnections, before.maxConnections, DEFAULT_MAX_CONNECTIONS) &&
      Math.max(needed, ...counts) > maxConnections &&
      `clients would be refused, because a node needs ${Math.max(needed, ...counts)} connections while the nodes restart`
    );
  },
  maxRequestBytes: ({ now: { maxRequestBytes = DEFAULT_MAX_REQUEST_BYTES }, before, recent }) =>
    isSettingLowered(maxRequestBytes, before.maxRequestBytes, DEFAULT_MAX_REQUEST_BYTES) &&
    refusedAmong(recent, 'the larger requests of', ({ requestBytes }) => requestBytes > maxRequestBytes),
  maxTxnOps: ({ now: { maxTxnOps = DEFAULT_MAX_TXN_OPS }, before, recent }) =>
    isSettingLowered(maxTxnOps, before.maxTxnOps, DEFAULT_MAX_TXN_OPS) &&
    refusedAmong(recent, 'the larger transactions of', ({ txnOps }) => txnOps > maxTxnOps),
  clientCertificates: ({ now, before, recent }) =>
    before.clientCertificates === 'optional' &&
    now.clientCertificates === undefined &&
    refusedAmong(recent, 'the password-only logins of', ({ client }) => !client.certificate && client.user !== null),
  // A load balancer whose health checks fail sends its clients to no node.
  async listenMetrics({ now: { listenMetrics: now }, before: { listenMetrics: before }, recent }) {
    if (before === undefined) return false;
    const isOnAll = now?.address === '::' || (now?.address === '0.0.0.0' && !before.address?.includes(':'));
    if (now?.port === before.port && (isOnAll || now.address === before.address)) return false;
    const { metricsClients: from, isComplete } = await recent();
    if (from?.length === 0 && isComplete) return false;
    const whose = from?.length ? ` from ${formatList(from)}` : '';
    return `health checks and scrapes${whose} would no longer reach port ${before.port}`;
  },
  // A node cannot tell which name a client checks: none is sent for an IP address.
  tlsSans({ now: { tlsSans: kept = [] }, before, status }) {
    const isKept = (name: string) =>
      kept.includes(name) ||
      (/[a-z]$/.test(name) && kept.includes(name.replace(/^[^.]+/, '*'))) ||
      (status.members.length === 1 && status.members.every((member) => clientAddressOf(member) === name));
    const removed = (before.tlsSans ?? []).filter((name) => !isKept(name));
    return (
      removed.length > 0 && `clients that connect to ${formatList(removed, 'or')} would refuse the nodes' certificates`
    );
  },
};

const samplesOf = ({ members }: ClusterStatus) => members.flatMap(({ observation }) => observation?.sample ?? []);

async function refusedAmong(
  recent: SettingChange['recent'],
  what: string,
  isRefused: (client: RecentClient) => boolean,
): Promise<string | false> {
  const { clients, isComplete } = await recent();
  const refused = clients.filter(isRefused).map(({ client }) => client);
  if (refused.length > 0) return `${what} ${listClients(refused)} would be refused`;
  return !isComplete && `${what} clients would be refused, and Synod cannot list all clients`;
}

/** The lockouts of giving the cluster's saved settings to its nodes. */
export async function findSettingLockouts(
  deps: Pick<ClusterContext, 'nodes' | 'recentClientsOf'>,
  cluster: StoredCluster,
  signal?: AbortSignal,
): Promise<Risk[]> {
  const { clusterId, settings: now = {}, lastApplied } = cluster;
  // A cluster that has never served has no clients.
  if (cluster.lifecycle !== 'provisioned' && !cluster.wasProvisioned) return [];
  // An engine that has just started has no samples from the nodes yet.
  const status = await awaitHostReports(deps.nodes, { clusterId, signal }, (seen) => isServing(seen) !== null);
  if (isStandbyStage(standbyReportOf(status)?.stage)) return [];
  // After an unfinished apply, or a change by hand, a node may admit more than the last applied settings do.
  const inForce: ConfiguredSettings[] = [
    lastApplied ?? cluster,
    ...status.members.flatMap((one) => runningSettingsOf(one) ?? []),
  ];
  let fetched: Promise<RecentClients> | undefined;
  const recent = () => (fetched ??= deps.recentClientsOf(clusterId));
  const risks: Risk[] = [];
  for (const [name, rule] of Object.entries(rules) as [SettingOrTimeoutName, (typeof rules)[SettingOrTimeoutName]][]) {
    if (typeof rule !== 'function') continue;
    const clauses = await Promise.all(
      inForce.map(async ({ settings: before = {} }) => rule({ now, before, status, recent })),
    );
    const clause = clauses.find(Boolean);
    if (clause) risks.push({ kind: 'lockout', text: `With “${describeSetting(name, cluster)}”, ${clause}.` });
  }
  return risks;
}

/** For a repair, which must not wait for the nodes' reports unless settings are pending. */
export async function findPendingSettingLockouts(
  deps: Parameters<typeof findSettingLockouts>[0],
  cluster: StoredCluster,
): Promise<Risk[]> {
  return cluster.lastApplied === undefined ? [] : findSettingLockouts(deps, cluster);
}
