/** A cluster's definition as this console has it, for a backup or for a restore of the lost cluster. */
import {
  type ClusterDefinition,
  lastingClientLimits,
  sharedPortsOf,
} from '../../../cluster-node/shared/contract/services/definition.ts';
import { activeClientLimitsIn } from '../../../cluster-node/shared/contract/clients/serving.ts';
import { nodeDutiesSchema } from '../../../cluster-node/shared/contract/services/duties.ts';
import type { LiveFleetContext } from '../monitoring/live/context.ts';
import type { ClusterStatus } from '../monitoring/status/cluster-status.ts';
import { endpointOf, type StoredCluster } from '../state/store/records.ts';

type Deps = Pick<LiveFleetContext, 'store' | 'keysOf' | 'clock'> & {
  readonly nodes: { status(clusterId: string): ClusterStatus };
};

/** Leaves out settings that wait for an apply. */
export async function definitionOfCluster(deps: Deps, cluster: StoredCluster): Promise<ClusterDefinition> {
  const { clusterId, place, trust, duties } = cluster;
  const { heartbeatMs, electionTimeoutMs, settings = {} } = cluster.lastApplied ?? cluster;
  const keys = deps.keysOf(clusterId);
  const limits = activeClientLimitsIn(deps.nodes.status(clusterId).members.map(({ sample }) => sample?.serving));
  return {
    place,
    ports: sharedPortsOf(deps.store.listMembers(clusterId)),
    endpoints: deps.store.listMembers(clusterId).map(endpointOf),
    heartbeatMs,
    electionTimeoutMs,
    settings,
    authorities: [...(await keys.authorityHere()).certificates],
    issuer: (await keys.issuer())?.chain,
    clientCas: trust?.clientCas ?? [],
    revoked: (trust?.revoked ?? []).map(({ serial, issuer }) => ({ serial, issuer })),
    clientLimits: lastingClientLimits(limits, deps.clock()),
    duties: duties && nodeDutiesSchema.omit({ standby: true }).parse(duties),
  };
}
