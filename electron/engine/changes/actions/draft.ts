import type { FaultLayer } from '../../../../cluster-node/shared/contract/faults/fault-description.ts';
import type { ActionConsequence } from '../../../contract/changes/actions.ts';
import type { Consent } from '../../../contract/changes/consent.ts';
import type { Connectivity } from '../../monitoring/status/connectivity.ts';
import { type Advice } from '../../state/failures/pure/advice.ts';

/** The part of a consequence that depends on the kind of action. */
export interface ConsequenceDraft {
  readonly refusals: readonly Advice[];
  readonly warnings: readonly Advice[];
  /** What the action repairs, beyond what the figures show. */
  readonly result?: string;
  readonly runs?: ActionConsequence['runsOnHosts'];
  readonly after: Connectivity;
  /** The action uses `stopVoter`, which counts only the nodes that work with the current leader. */
  readonly stopsVoter?: true;
  /** All nodes are down for a while before the cluster reaches the `after` state. The text says so. */
  readonly stopsAll?: string;
  /** The action cannot reduce service to clients, even if the quorum is unknown. */
  readonly onlyStarts?: true;
  readonly abandons?: Consent['abandons'];
  readonly replacesLimit?: Consent['replacesLimit'];
  /** How long writes stop although a quorum remains. Missing: not at all. */
  readonly interruptionMs?: number;
  /** How long until a lost quorum returns by itself. null or missing: it does not. */
  readonly quorumBackMs?: number | null;
  readonly undo?: string | null;
  /** Member slots of the nodes that may serve no client afterwards. */
  readonly shutsOut?: readonly number[];
  /** For a fault of the network. */
  readonly actsIn?: FaultLayer;
  readonly cutLinks?: ActionConsequence['cutLinks'];
}
