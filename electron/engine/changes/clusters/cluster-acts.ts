/** Changes to what this console stores about clusters. They change no node, and are recorded in the audit log. */
import type { ConfigureClusterRequest, WantedSettings } from '../../../contract/changes/clusters.ts';
import { applySettingsChange, describeSettingChanges, titleWithChanges } from '../../../contract/model/settings.ts';
import { settingMisfitsOf } from '../../../shared/setting-misfits.ts';
import { blockingChangeAdvice } from '../../monitoring/status/unfinished.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { refusalAndWarningFields } from '../../state/failures/pure/advice.ts';
import { withPendingSettings } from '../../state/store/pure/pending-settings.ts';
import { endpointOf, type StoredCluster } from '../../state/store/records.ts';
import { signingRefusalsForNames } from '../install/cluster/planned-cas.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { refusalError } from '../runner/admission.ts';
import { refuseIfUnfinished, refuseIfConflicting } from '../runner/conflicts.ts';
import { refusalsWithoutAuth } from '../install/cluster/new-settings.ts';

/**
 * Stores new timeouts and settings, for the next apply. `askedBy`: the running operation that asks. Throws FailureError
 * `refused`, `behind`, `busy`, `unfinishedChange`, `notFound`.
 */
export async function configureCluster(deps: ClusterContext, wanted: ConfigureClusterRequest, askedBy?: string) {
  const { store, audit, operations, nodes } = deps;
  const { clusterId, why } = wanted;
  const before = store.cluster(clusterId);
  const title = titleWithChanges(
    `Configure ${before.name}`,
    describeSettingChanges(before, withWantedSettings(before, wanted)),
  );
  // A cluster file can change the nodes too, so its own plan checks these settings.
  if (askedBy === undefined) refuseMisfits(deps, clusterId, wanted);
  await refuseUnsignable(deps, wanted);
  const refusals = wanted.settings?.clientCertificates
    ? await refusalsWithoutAuth(deps, withWantedSettings(before, wanted))
    : [];
  if (refusals.length > 0) throw refusalError(refusalAndWarningFields(refusals, []));
  const put = () => {
    const cluster = store.cluster(clusterId);
    refuseIfConflicting(operations, { cluster, askedBy });
    const status = nodes.status(clusterId);
    if (status.behind) throw new FailureError(status.behind);
    refuseIfUnfinished(blockingChangeAdvice(status));
    const changed = withWantedSettings(cluster, wanted);
    store.putCluster(changed);
    return changed;
  };
  const stored = await audit.act({ kind: 'clusterConfigure', title, cluster: before.name, why }, put, say);
  return { heartbeatMs: stored.heartbeatMs, electionTimeoutMs: stored.electionTimeoutMs, settings: stored.settings };
}

const say = ({ lastApplied }: StoredCluster): string =>
  lastApplied ? 'Saved. It takes effect at the next apply.' : 'The nodes already have these settings.';

export function withWantedSettings(cluster: StoredCluster, wanted: WantedSettings | undefined): StoredCluster {
  if (wanted === undefined) return cluster;
  const { heartbeatMs, electionTimeoutMs } = wanted;
  const settings = applySettingsChange(cluster.settings, wanted.settings);
  return withPendingSettings(cluster, { heartbeatMs, electionTimeoutMs, settings });
}

/** Throws FailureError `refused` if a wanted setting cannot work on the cluster's nodes. */
export function refuseMisfits({ store }: ClusterContext, clusterId: string, { settings = {} }: WantedSettings): void {
  const nodes = store.listMembers(clusterId);
  const hosts = nodes.flatMap(({ hostId }) => store.getHost(hostId) ?? []);
  const { listenMetrics, leaderSite } = settingMisfitsOf(settings, { nodes, hosts });
  const refusals = [
    listenMetrics &&
      `The metrics port cannot be ${settings.listenMetrics?.port}: ${listenMetrics}. Choose another port.`,
    leaderSite && `The leader site cannot be ${settings.leaderSite}: ${leaderSite}. Label a host first.`,
  ].flatMap((refusal) => refusal ?? []);
  if (refusals.length > 0) throw refusalError({ refusals });
}

/** Refuses names that the CA cannot sign. A recovery or restore would find them only after stopping the nodes. */
async function refuseUnsignable(
  { store, keysOf, clock }: ClusterContext,
  { clusterId, settings: change }: ConfigureClusterRequest,
): Promise<void> {
  const { name: cluster, settings } = store.cluster(clusterId);
  const { tlsSans } = applySettingsChange(settings, change);
  if (String(tlsSans) === String(settings?.tlsSans)) return;
  const nodes = { members: store.listMembers(clusterId), tlsSans, cluster, nowUnixMs: clock() };
  const refusals = await signingRefusalsForNames(keysOf(clusterId), nodes);
  if (refusals.length > 0) throw refusalError(refusalAndWarningFields(refusals, []));
}

/** Endpoints, and paths of the files that etcd clients need. Throws FailureError `notFound`, and those of `handOut`. */
export async function getClientAccess(
  { store, keysOf, audit }: ClusterContext,
  { clusterId, user }: { clusterId: string; user?: string | undefined },
) {
  const { name: cluster } = store.cluster(clusterId);
  const tls = await keysOf(clusterId).handOut(cluster);
  const endpoints = store.listMembers(clusterId).map(endpointOf);
  if (user === undefined) return { endpoints, tls };
  const act = { kind: 'certificateIssue', title: `Issue a certificate for the user ${user} of ${cluster}`, cluster };
  return { endpoints, tls: await audit.act(act, () => keysOf(clusterId).issueFor(user)) };
}
