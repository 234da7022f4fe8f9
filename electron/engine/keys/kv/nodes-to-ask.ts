/** Chooses the nodes that a request to a cluster's client API goes to. */
import { DEFAULT_MAX_REQUEST_BYTES } from '../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import type { LiveFleetContext } from '../../monitoring/live/context.ts';
import { healthOf } from '../../monitoring/status/cluster-health.ts';
import type { AuditLog } from '../../state/audit/audit.ts';
import type { StoredMember } from '../../state/store/records.ts';
import type { NodesToAsk } from './ask-nodes.ts';

/** `asKnownBy`: only this node. Throws FailureError `notFound`. */
export type NodeSelector = (about: {
  clusterId: string;
  asKnownBy?: string | null;
  why?: string | null;
}) => Promise<NodesToAsk & { readonly maxRequestBytes: number }>;

/** The dependencies of all code that reads or changes a cluster's data. */
export interface KvDeps {
  readonly nodesFor: NodeSelector;
  readonly audit: Pick<AuditLog, 'of' | 'progress' | 'during'>;
}

/** The leader comes first, then its followers. */
export function createNodeSelector({ store, routes, nodes }: LiveFleetContext): NodeSelector {
  return async ({ clusterId, asKnownBy = null, why = null }) => {
    const cluster = store.cluster(clusterId);
    const { working, leader } = nodes.status(clusterId);
    const rank = ({ memberSlot }: StoredMember) =>
      leader?.memberSlot === memberSlot ? 0 : working.includes(memberSlot) ? 1 : 2;
    const members = store.listMembers(clusterId).filter(({ nodeId }) => asKnownBy === null || nodeId === asKnownBy);
    const inOrder = members.toSorted((a, b) => rank(a) - rank(b));
    const maxRequestBytes = cluster.settings?.maxRequestBytes ?? DEFAULT_MAX_REQUEST_BYTES;
    return {
      cluster: cluster.name,
      isOneNode: asKnownBy !== null,
      isWorking: ({ memberSlot }) => nodes.status(clusterId).working.includes(memberSlot),
      health: () => healthOf(nodes.status(clusterId)),
      maxRequestBytes,
      why,
      routes: await routes.asConsole(cluster, inOrder),
    };
  };
}

export function answeringNodeFields({ nodeId, name }: StoredMember) {
  return { nodeId, node: name };
}
