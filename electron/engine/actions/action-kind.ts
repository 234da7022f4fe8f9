/**
 * Everything there is to say and to do about one kind of action. Each kind is a file of this folder and a line in registry.ts;
 * whatever treats all of them alike (previewing, refusing, recording, showing) asks here.
 */

import type { Fault } from '../../../cluster-node/contract/fault.ts';
import type { Action, Consequence } from '../../contract/actions.ts';
import type { Operation } from '../../contract/model.ts';
import type { FoundAt } from '../faults/ledger.ts';
import type { FaultNature } from '../faults/plan/fault-state.ts';
import type { OperationBody, OperationRun } from '../operations/operations.ts';
import type { Picture } from '../picture/picture.ts';
import type { Draft } from './draft.ts';
import type { FaultPort } from './fault-port.ts';
import type { NodePort } from './node-port.ts';

export interface ActionPort {
  readonly nodes: NodePort;
  readonly faults: FaultPort;
  /** Begins the destruction of a cluster: the work of provisioning. */
  readonly destroyCluster: (action: ActionOf<'clusterDestroy'>) => Operation;
}

export type ActionOf<K extends Action['kind']> = Extract<Action, { kind: K }>;
export type Outcome = Awaited<ReturnType<OperationBody>>;
type Words = Consequence['words'];

export interface ActionKind<A extends Action = Action> {
  /** As what its operation is on record. */
  readonly recordedAs: Operation['kind'];
  /** Title of its operation: "Stop node-2". */
  title(picture: Picture, action: A): string;
  /** What its dialog says where that is not the title, and what it acts on where that is not one node. */
  words?(picture: Picture, action: A): Partial<Words>;
  /** What else people call it, to find it by. */
  readonly alias: string;
  /** What of this kind is of use now, for lists to choose from. */
  offers(picture: Picture): readonly A[];
  /** What is as the action wants it: "node-2 runs". null: there is something to do, or it cannot be told. */
  already?(picture: Picture, action: A): string | null;
  /** Pure; with the reasons why it cannot be done. */
  consequence(picture: Picture, action: A): Draft;
  /** Whether it and this running operation on the same cluster would pull in two directions. */
  clashesWith?(action: A, running: Operation): boolean;
  /** Neither another operation nor another console is a reason to wait with it. */
  readonly waitsForNobody?: true;
  readonly run: ((port: ActionPort, run: OperationRun, action: A) => Promise<Outcome>) | BeginsItself<A>;
}

/** The operation is begun elsewhere. */
export interface BeginsItself<A extends Action> {
  readonly begin: (port: ActionPort, action: A) => Operation;
}

/** The kind of an action that injects a fault of the same name. */
export interface FaultKind<K extends Fault['kind']> {
  /** What the fault is and does. Also asked about a fault that was found on a node and that another console injected. */
  nature(fault: Extract<Fault, { kind: K }>, at: FoundAt): FaultNature;
}
