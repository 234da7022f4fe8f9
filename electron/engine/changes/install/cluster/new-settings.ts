/** Checks pending settings against what the nodes currently store and serve. */
import type { NodeSample } from '../../../../../cluster-node/shared/contract/calls/sample.ts';
import { DEFAULT_MAX_CONNECTIONS } from '../../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { formatBytes, formatDuration } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { isSettingLowered, settingNames, settingTexts } from '../../../../contract/model/settings.ts';
import { type ClusterStatus, isServing } from '../../../monitoring/status/cluster-status.ts';
import { type Advice, advice } from '../../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import { awaitHostReports } from '../../runner/follow.ts';
import type { ClusterContext } from '../host/context.ts';
import type { Risk } from '../../../../contract/changes/risks.ts';
import { EtcdClient } from '../../../hosts/etcd/client.ts';

type Configured = Pick<StoredCluster, 'electionTimeoutMs' | 'settings' | 'lastApplied'>;

export const NEEDS_AUTH =
  'Client certificates can be optional only while authentication is enabled. Add users and enable authentication first, then change this setting.';

export function settingRisks({ settings: now = {}, lastApplied }: Configured): Risk[] {
  return settingNames.flatMap((name) => {
    const [{ label, show, showPlain = show, lossOf }, before] = [settingTexts[name], lastApplied?.settings ?? now];
    const loss = show(now) !== show(before) && lossOf(now, before);
    const text = `“${label}” changes from ${showPlain(before)} to ${showPlain(now)}: ${loss}.`;
    return loss ? { kind: 'consequence', text } : [];
  });
}

/** Refuses settings that would stop serving current clients. A node that is down is judged by its last sample. */
export function settingRefusals(
  { members, quorumSize, cluster: { name } }: ClusterStatus,
  cluster: Configured,
): Advice[] {
  const { settings = {}, electionTimeoutMs, lastApplied = cluster } = cluster;
  const { quotaBytes = Infinity, maxConnections = DEFAULT_MAX_CONNECTIONS } = settings;
  const samples = members.flatMap(({ observation }) => observation?.sample ?? []);
  const held = Math.max(
    0,
    ...samples.map(({ store }) => (store.bytes <= (store.quotaBytes ?? Infinity) ? store.bytes : 0)),
  );
  const connections = Math.max(0, ...samples.map(({ clients }) => clients.connections));
  const isTooFar = ({ peers }: NodeSample) =>
    peers.length >= quorumSize - 1 &&
    peers.filter(({ roundTripMs }) => (roundTripMs ?? 0) < electionTimeoutMs / 2).length < quorumSize - 1;
  return [
    held > quotaBytes &&
      advice(
        `Keys and history use ${formatBytes(held)}, so a quota of ${formatBytes(quotaBytes)} would stop every put. Set a higher quota, or delete keys and compact the history first.`,
        { kind: 'raiseQuota', cluster: name },
        { kind: 'readRunbook', runbook: 'quota-reached' },
      ),
    connections > maxConnections &&
      isSettingLowered(maxConnections, lastApplied.settings?.maxConnections, DEFAULT_MAX_CONNECTIONS) &&
      `A node has ${connections} connections, so a limit of ${maxConnections} would lock clients out. Set a higher limit, or close connections first.`,
    electionTimeoutMs < lastApplied.electionTimeoutMs &&
      samples.length > 0 &&
      samples.every(isTooFar) &&
      `No node can complete two round trips to a quorum within ${formatDuration(electionTimeoutMs)}, so the cluster might not keep a leader. Set an election timeout of six round trips or more.`,
  ].filter((refusal) => refusal !== false);
}

/** If no node answers, the setting is accepted: a node admits nobody without a certificate while authentication is off. */
export async function refusalsWithoutAuth(
  { store, routes }: ClusterContext,
  cluster: StoredCluster,
): Promise<Advice[]> {
  const { clusterId, settings, lastApplied = cluster } = cluster;
  if (!settings?.clientCertificates || lastApplied.settings?.clientCertificates) return [];
  for (const route of await routes.asConsole(cluster, store.listMembers(clusterId))) {
    const client = new EtcdClient(route);
    const access = await client.inspect('Access', { serializable: false }).catch(() => null);
    client.close();
    if (access !== null) return access.isEnabled ? [] : [NEEDS_AUTH];
  }
  return [];
}

export async function checkPendingSettings(deps: ClusterContext, cluster: StoredCluster, signal?: AbortSignal) {
  const { clusterId, settings, lastApplied } = cluster;
  if (lastApplied === undefined && settings?.quotaBytes === undefined) return [];
  // An engine that has just started has no samples from the nodes yet.
  const status = await awaitHostReports(deps.nodes, { clusterId, signal }, (now) => isServing(now) !== null);
  return [...settingRefusals(status, cluster), ...(await refusalsWithoutAuth(deps, cluster))];
}
