/** What injecting and healing need from the rest of the engine. */
import type { Agents } from '../agents/agents.ts';
import type { CommandFaults } from '../faults/command-faults.ts';
import type { FaultLedger } from '../faults/ledger.ts';
import type { ObservedCluster } from '../status/observed-cluster.ts';
import type { Observations } from '../telemetry/observations.ts';

export interface FaultPort {
  readonly agents: Pick<Agents, 'call' | 'stateOf'>;
  readonly ledger: FaultLedger;
  readonly commands: Pick<CommandFaults, 'inject' | 'look' | 'heal' | 'search'>;
  readonly observations: Observations;
  readonly clock: () => number;
  /** The desired and the observed state of the cluster. Throws FailureError `notFound`. */
  readonly observed: (clusterId: string) => ObservedCluster;
}

export function hostName(observed: ObservedCluster, hostId: string): string {
  return observed.hosts.get(hostId)?.name ?? hostId;
}
