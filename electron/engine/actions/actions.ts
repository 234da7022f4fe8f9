/**
 * Everything an operator can do to a cluster, in one place: its consequence is told, told again at the moment of execution,
 * refused with the reason or begun as an operation that is followed to its end.
 */
import type { Action, Consequence, Offer } from '../../contract/actions.ts';
import type { Operation } from '../../contract/model.ts';
import { FailureError } from '../failures/failure.ts';
import type { OperationBody, Operations } from '../operations/operations.ts';
import { pictureOf } from '../picture/picture.ts';
import type { Situation } from '../picture/situation.ts';
import type { ActionPort } from './action-kind.ts';
import { alreadyThere, consequenceOf } from './consequence.ts';
import { offersOf } from './offers.ts';
import { kindOf } from './registry.ts';

export interface ActionsOptions extends ActionPort {
  readonly operations: Operations;
  /** Throws where another console works on the cluster. */
  readonly refuseWhileHeld: (clusterId: string) => Promise<void>;
}

export class Actions {
  readonly #options: ActionsOptions;

  constructor(options: ActionsOptions) {
    this.#options = options;
  }

  /** What is of use on this cluster now. Throws FailureError `notFound`. */
  offers(clusterId: string): Offer[] {
    return offersOf(pictureOf(this.#options.faults.situation(clusterId)));
  }

  /** Throws FailureError `notFound`. */
  preview(action: Action): Consequence {
    const situation = this.#options.faults.situation(action.clusterId);
    const consequence = consequenceOf(situation, action);
    return { ...consequence, refusals: [...consequence.refusals, ...this.#inTheWay(action, situation)] };
  }

  /** What is there already succeeds at once. Throws FailureError `refused` with the reasons, or `notFound`. */
  run(action: Action): Operation {
    const picture = pictureOf(this.#options.faults.situation(action.clusterId));
    const { refusals, remedies } = this.preview(action);
    if (refusals.length > 0)
      throw new FailureError({
        kind: 'refused',
        message: refusals.join(' '),
        nextStep: 'Nothing was changed. Check the state of the cluster, then try again.',
        remedies,
      });
    const kind = kindOf(action);
    const { run: runs } = kind;
    if (typeof runs !== 'function') return runs.begin(this.#options, action);
    const spec = {
      kind: kind.recordedAs,
      title: kind.title(picture, action),
      clusterId: action.clusterId,
      nodeId: 'nodeId' in action ? action.nodeId : 'target' in action ? action.target : null,
    };
    const already = alreadyThere(picture, action);
    const body: OperationBody = async (run) => {
      if (already !== null) return already;
      if (!kind.waitsForNobody) await this.#options.refuseWhileHeld(action.clusterId);
      return runs(this.#options, run, action);
    };
    return this.#options.operations.begin(spec, body);
  }

  /** Two operations must not pull one node, or the whole cluster, in two directions. */
  #inTheWay(action: Action, situation: Situation): string[] {
    const kind = kindOf(action);
    if (kind.waitsForNobody) return [];
    const ofLab = situation.cluster.origin === 'lab';
    const other = this.#options.operations.running().find((one) => {
      if (one.kind === 'labDown') return ofLab;
      if (one.clusterId !== action.clusterId) return false;
      return makesOrRemoves.has(one.kind) || kind.clashesWith?.(action, one);
    });
    return other ? [`"${other.title}" is still running; wait for its end.`] : [];
  }
}

/** The whole cluster is being worked on, whatever else is asked for. */
const makesOrRemoves: ReadonlySet<string> = new Set<Operation['kind']>([
  'clusterCreate',
  'clusterDestroy',
  'membersChange',
  'labUp',
]);
