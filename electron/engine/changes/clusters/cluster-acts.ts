/** Changes to what this console stores about clusters. They change no node, and are recorded in the audit log. */
import type { ConfigureClusterRequest } from '../../../contract/clusters.ts';
import { applySettingsChange, describeSettings } from '../../../contract/settings.ts';
import { blockingChangeAdvice } from '../../monitoring/status/unfinished.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { refusalAndWarningFields } from '../../state/failures/pure/advice.ts';
import { withPendingSettings } from '../../state/store/pure/pending-settings.ts';
import { endpointOf, type StoredCluster } from '../../state/store/records.ts';
import { signingRefusalsForNames } from '../install/cluster/planned-cas.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { refusalError } from '../runner/admission.ts';
import { refuseIfUnfinished, refuseIfConflicting } from '../runner/conflicts.ts';

/**
 * Stores new timeouts and settings, for the next apply. `askedBy`: the running operation that asks. Throws FailureError
 * `refused`, `behind`, `busy`, `unfinishedChange`, `notFound`.
 */
export async function configureCluster(deps: ClusterContext, wanted: ConfigureClusterRequest, askedBy?: string) {
  const { store, audit, operations, nodes } = deps;
  const { clusterId, heartbeatMs, electionTimeoutMs, settings: change } = wanted;
  const { name } = store.cluster(clusterId);
  const verb = Object.keys(change ?? {}).length > 0 ? 'Change the settings' : 'Set the timeouts';
  await refuseUnsignable(deps, wanted);
  const put = () => {
    const cluster = store.cluster(clusterId);
    refuseIfConflicting(operations, { cluster, askedBy });
    const status = nodes.status(clusterId);
    if (status.behind) throw new FailureError(status.behind);
    refuseIfUnfinished(blockingChangeAdvice(status, 'clusterCreate'));
    const settings = applySettingsChange(cluster.settings, change);
    const changed = withPendingSettings(cluster, { heartbeatMs, electionTimeoutMs, settings });
    store.putCluster(changed);
    return changed;
  };
  const stored = await audit.act({ kind: 'clusterConfigure', title: `${verb} of ${name}`, cluster: name }, put, say);
  return { heartbeatMs: stored.heartbeatMs, electionTimeoutMs: stored.electionTimeoutMs, settings: stored.settings };
}

function say({ heartbeatMs, electionTimeoutMs, settings }: StoredCluster): string {
  return `heartbeat ${heartbeatMs} ms, election timeout ${electionTimeoutMs} ms, ${describeSettings(settings)}, effective at the next apply`;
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
  return { endpoints, tls: await audit.act({ ...act, changesCluster: true }, () => keysOf(clusterId).issueFor(user)) };
}
