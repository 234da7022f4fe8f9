/**
 * An action is a change of one step that needs only the cluster's status and the agents, so a drill can run it too.
 * Each kind is one file in this folder and one line in registry.ts. `actions.ts` makes the `Change` of it.
 */

import type { Fault } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import type { Action, ActionConsequence } from '../../../contract/changes/actions.ts';
import type { Operation } from '../../../contract/model/model.ts';
import type { FaultLocation } from '../../monitoring/faults/ledger.ts';
import type { FaultTraits } from '../../monitoring/faults/pure/fault-state.ts';
import type { NodeAccess } from '../../monitoring/live/node-port.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import type { UnfinishedWork } from '../../monitoring/status/unfinished.ts';
import type { OperationRun } from '../../state/operations/operations.ts';
import type { ChangeOutcome, ChangeStep } from '../runner/change.ts';
import type { ConflictScope } from '../runner/conflicts.ts';
import type { AcceptedRisks } from '../runner/risks.ts';
import type { ConsequenceDraft } from './draft.ts';
import type { FaultAccess } from './fault-port.ts';

export interface ActionDeps {
  readonly nodes: NodeAccess;
  readonly faults: FaultAccess;
  /** Abandons these changes. Returns the outcome if that modified any host. `clusters/` implements this. */
  readonly abandon: (
    clusterId: string,
    given: readonly UnfinishedWork[],
    run: OperationRun,
  ) => Promise<ChangeOutcome | null>;
  /** The steps that abandoning the cluster's restore or recovery would run. */
  readonly previewAbandonment: (clusterId: string) => readonly string[];
  /** Ends the activated alarms, and returns their names. `kv` implements this. */
  readonly disarm: (clusterId: string, options: { readonly thaws: boolean }) => Promise<readonly string[]>;
  /** Records that a replaced cluster serves again. `standby/` implements this. */
  readonly recordThaw: (clusterId: string, run: OperationRun) => Promise<void>;
  /** The risks that the operator has accepted. Missing: none. */
  readonly accepted?: AcceptedRisks;
}

export type ActionOf<K extends Action['kind']> = Extract<Action, { kind: K }>;
type Words = ActionConsequence['words'];

export interface ActionKind<A extends Action = Action> {
  /** The kind under which its operation is recorded. */
  readonly recordedAs: Operation['kind'];
  /** Title of its operation: "Stop node-2". */
  title(status: ClusterStatus, action: A): string;
  /** Overrides the dialog's texts (default: the title) and the target (default: the action's node). */
  words?(status: ClusterStatus, action: A): Partial<Words>;
  /** Synonyms for the search in the command palette. */
  readonly alias: string;
  /** The actions of this kind that make sense now, for menus and the command palette. */
  offers(status: ClusterStatus): readonly A[];
  /**
   * Describes the state if the action has nothing to do: "node-2 is already running". null: there is work, or it is unknown.
   */
  already?(status: ClusterStatus, action: A): string | null;
  /** Predicts the effect, including any reasons to refuse the action. Pure. */
  consequence(status: ClusterStatus, action: A): ConsequenceDraft;
  /** For an action that runs another change: the lines of that change's plan. */
  runs?(port: Pick<ActionDeps, 'previewAbandonment'>, status: ClusterStatus): ActionConsequence['runsOnHosts'];
  /** What the action affects besides the node that it stops. */
  touches?(action: A, status: ClusterStatus): Pick<ConflictScope, 'changes' | 'needs'> | 'all';
  /** The action may run even while another operation or another console is changing the cluster. */
  readonly waitsForNobody?: true;
  /** The action resolves an unfinished restore, recovery or destruction, during which other actions are refused. */
  readonly endsOrders?: true;
  /** The action exists to take nodes or links away. If writes stop, that is an `interruption` and no `outage`. */
  readonly disrupts?: true;
  /** The action stops this node first. */
  stops?(action: A): NonNullable<ChangeStep<never>['stops']>;
  run(port: ActionDeps, run: OperationRun, action: A): Promise<ChangeOutcome>;
}

/** Implemented by actions that inject the fault of the same name. */
export interface FaultKind<K extends Fault['kind']> {
  /** Describes the fault and its effects. Also called for faults that another console injected. */
  nature(fault: Extract<Fault, { kind: K }>, at: FaultLocation): FaultTraits;
}
