/** What injecting and healing need from the rest of the engine. */
import type { AgentPool } from '../../hosts/agents/agents.ts';
import type { CommandFaults } from '../../monitoring/faults/command-faults.ts';
import type { FaultLedger } from '../../monitoring/faults/ledger.ts';
import type { ObservedCluster } from '../../monitoring/status/observed-cluster.ts';
import type { ObservationStore } from '../../monitoring/telemetry/observations.ts';

export interface FaultAccess {
  readonly agents: Pick<AgentPool, 'call' | 'stateOf'>;
  readonly ledger: FaultLedger;
  readonly commands: Pick<CommandFaults, 'inject' | 'poll' | 'heal' | 'search'>;
  readonly observations: ObservationStore;
  readonly clock: () => number;
  /** The desired and the observed state of the cluster. Throws FailureError `notFound`. */
  readonly observed: (clusterId: string) => ObservedCluster;
}
