/**
 * The interface of one kind of action. Each kind is one file in this folder and one line in registry.ts. Code that
 * handles all kinds alike (preview, refusal, audit, display) uses only this interface.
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
  /** Ends the activated alarms, and returns their names. `kv` implements this. */
  readonly disarm: (clusterId: string) => Promise<readonly string[]>;
}

/** `clusters/` implements this. */
export interface ActionDelegates {
  readonly previewDestruction: (clusterId: string) => Promise<ActionConsequence['runs']>;
  readonly previewAbandonment: (clusterId: string) => readonly string[];
  readonly destroyCluster: (action: ActionOf<'clusterDestroy'>) => Promise<Operation>;
}

export type ActionOf<K extends Action['kind']> = Extract<Action, { kind: K }>;
type Words = ActionConsequence['words'];

export type ActionKind<A extends Action = Action> = Description<A> & (InSteps<A> | InOneStep<A> | BeginsItself<A>);

interface Description<A extends Action> {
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
  /** For an action that delegates to another change: the step descriptions from that change's plan. */
  runs?(port: ActionDelegates, status: ClusterStatus): ActionConsequence['runs'] | Promise<ActionConsequence['runs']>;
  /** What the action affects besides the nodes it stops. A multi-step action affects all nodes and the leader. */
  touches?(action: A, status: ClusterStatus): Pick<ConflictScope, 'changes' | 'needs'> | 'all';
  /** The action may run even while another operation or another console is changing the cluster. */
  readonly waitsForNobody?: true;
  /** The action resolves an unfinished restore, recovery or destruction, during which other actions are refused. */
  readonly endsOrders?: true;
}

/** The preview shows these steps. Multiple steps run under the operation lock, which keeps other consoles out. */
interface InSteps<A extends Action> {
  /** Pure. A rerun after an interruption skips the completed steps and repeats the step that was running. */
  steps(status: ClusterStatus, action: A): readonly ActionStep[];
}

export interface ActionStep extends Pick<ChangeStep<never>, 'title' | 'stops'> {
  /** The step's lines in the preview. */
  readonly says: ActionConsequence['runs'];
  readonly run: (port: ActionDeps, run: OperationRun) => Promise<ChangeOutcome>;
}

/** The step stops no node. The action's consequence describes it. */
interface InOneStep<A extends Action> {
  readonly run: (port: ActionDeps, run: OperationRun, action: A) => Promise<ChangeOutcome>;
}

/** An action that delegates its work to another change. */
interface BeginsItself<A extends Action> {
  readonly begin: (port: ActionDelegates, action: A) => Operation | Promise<Operation>;
}

/** Implemented by actions that inject the fault of the same name. */
export interface FaultKind<K extends Fault['kind']> {
  /** Describes the fault and its effects. Also called for faults that another console injected. */
  nature(fault: Extract<Fault, { kind: K }>, at: FaultLocation): FaultTraits;
}
