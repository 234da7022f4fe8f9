/** What injecting and healing need from the rest of the engine. */
import type { Agents } from '../agents/agents.ts';
import type { FaultLedger } from '../faults/ledger.ts';
import type { Situation } from '../status/observed-cluster.ts';
import type { Observations } from '../telemetry/observations.ts';

export interface FaultPort {
  readonly agents: Agents;
  readonly ledger: FaultLedger;
  readonly observations: Observations;
  readonly clock: () => number;
  /** The desired and the observed state of the cluster. Throws FailureError `notFound`. */
  readonly situation: (clusterId: string) => Situation;
}

export function hostName(situation: Situation, hostId: string): string {
  return situation.hosts.get(hostId)?.name ?? hostId;
}
