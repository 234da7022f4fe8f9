/** Previews actions on a cluster, and runs them as operations. Each is checked again right before it runs. */
import type { Action, Consequence, Offer } from '../../contract/actions.ts';
import type { Operation } from '../../contract/model.ts';
import { FailureError } from '../failures/failure.ts';
import type { OperationBody, Operations } from '../operations/operations.ts';
import { clusterStatusOf } from '../status/cluster-status.ts';
import type { ObservedCluster } from '../status/observed-cluster.ts';
import type { ActionPort } from './action-kind.ts';
import { alreadyThere, consequenceOf } from './consequence.ts';
import { offersOf } from './offers.ts';
import { kindOf } from './registry.ts';

export interface ActionsOptions extends ActionPort {
  readonly operations: Operations;
  /** Throws if another console is changing the cluster. */
  readonly refuseWhileHeld: (clusterId: string) => Promise<void>;
}

export class Actions {
  readonly #options: ActionsOptions;

  constructor(options: ActionsOptions) {
    this.#options = options;
  }

  /** Actions that make sense in the cluster's present state. Throws FailureError `notFound`. */
  offers(clusterId: string): Offer[] {
    return offersOf(clusterStatusOf(this.#options.faults.observed(clusterId)));
  }

  /** Throws FailureError `notFound`. */
  preview(action: Action): Consequence {
    const observed = this.#options.faults.observed(action.clusterId);
    const consequence = consequenceOf(observed, action);
    return { ...consequence, refusals: [...consequence.refusals, ...this.#inTheWay(action, observed)] };
  }

  /** An action whose goal is already reached succeeds at once. Throws FailureError `refused` with the reasons, or `notFound`. */
  run(action: Action): Operation {
    const status = clusterStatusOf(this.#options.faults.observed(action.clusterId));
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
      title: kind.title(status, action),
      clusterId: action.clusterId,
      nodeId: 'nodeId' in action ? action.nodeId : 'target' in action ? action.target : null,
    };
    const already = alreadyThere(status, action);
    const body: OperationBody = async (run) => {
      if (already !== null) return already;
      if (!kind.waitsForNobody) await this.#options.refuseWhileHeld(action.clusterId);
      return runs(this.#options, run, action);
    };
    return this.#options.operations.begin(spec, body);
  }

  /** Refusals because a running operation changes the same node, or the whole cluster. */
  #inTheWay(action: Action, observed: ObservedCluster): string[] {
    const kind = kindOf(action);
    if (kind.waitsForNobody) return [];
    const ofLab = observed.cluster.origin === 'lab';
    const other = this.#options.operations.running().find((one) => {
      if (one.kind === 'labDown') return ofLab;
      if (one.clusterId !== action.clusterId) return false;
      return makesOrRemoves.has(one.kind) || kind.clashesWith?.(action, one);
    });
    return other ? [`"${other.title}" is still running; wait for its end.`] : [];
  }
}

/** Operations on the whole cluster, which conflict with every action. */
const makesOrRemoves: ReadonlySet<string> = new Set<Operation['kind']>([
  'clusterCreate',
  'clusterDestroy',
  'membersChange',
  'labUp',
]);
