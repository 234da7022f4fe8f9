/** What operations on nodes need from the rest of the engine. */
import type { AgentPool } from '../../hosts/agents/agents.ts';
import type { ClusterStatus } from '../status/cluster-status.ts';
import type { LeaderChanges } from '../telemetry/leader-changes.ts';
import type { ObservationStore } from '../telemetry/observations.ts';

/** The dependencies for controlling a node's service and observing the result. */
export interface NodeServiceAccess {
  readonly agents: Pick<AgentPool, 'call'>;
  readonly observations: ObservationStore;
  readonly clock: () => number;
  /** The cluster as it is seen now. Throws FailureError `notFound`. */
  readonly status: (clusterId: string) => ClusterStatus;
}

export interface NodeAccess extends NodeServiceAccess {
  readonly leaders: LeaderChanges;
}

/** Can observe the nodes, but cannot call them. */
export type NodeReader = Omit<NodeAccess, 'agents'>;
