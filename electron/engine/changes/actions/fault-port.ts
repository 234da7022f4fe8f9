/** What injecting and healing need from the rest of the engine. */
import type { Agents } from '../../hosts/agents/agents.ts';
import type { CommandFaults } from '../../monitoring/faults/command-faults.ts';
import type { FaultLedger } from '../../monitoring/faults/ledger.ts';
import type { ObservedCluster } from '../../monitoring/status/observed-cluster.ts';
import type { Observations } from '../../monitoring/telemetry/observations.ts';

export interface FaultPort {
  readonly agents: Pick<Agents, 'call' | 'stateOf'>;
  readonly ledger: FaultLedger;
  readonly commands: Pick<CommandFaults, 'inject' | 'look' | 'heal' | 'search'>;
  readonly observations: Observations;
  readonly clock: () => number;
  /** The desired and the observed state of the cluster. Throws FailureError `notFound`. */
  readonly observed: (clusterId: string) => ObservedCluster;
}
