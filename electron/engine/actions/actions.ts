/** Every action is one change. Its kind (`registry.ts`) gives the consequence and the step. */
import type { Action, Consequence } from '../../contract/actions.ts';
import type { Operation } from '../../contract/model.ts';
import { planChange, type Request, refusedBy } from '../changes/admission.ts';
import type { Change, Looking, Outcome, RunnerContext, Step } from '../changes/change.ts';
import { consentOf, refuseOutdated } from '../changes/consent.ts';
import { beginChange } from '../changes/runner.ts';
import { advice, objections, textOf } from '../status/advice.ts';
import { type ClusterStatus, clusterStatusOf } from '../status/cluster-status.ts';
import { orderInTheWay } from '../status/unfinished-order.ts';
import type { StoredCluster } from '../store/records.ts';
import type { ActionPort } from './action-kind.ts';
import { alreadyThere, consentToCheck, consequenceOf } from './consequence.ts';
import { kindOf } from './registry.ts';

export type ActionContext = ActionPort & RunnerContext;

interface Facts {
  readonly cluster: StoredCluster;
  readonly status: ClusterStatus;
  readonly consequence: Consequence;
}

/** Operations on the whole cluster, which conflict with every action. */
const makesOrRemoves: ReadonlySet<string> = new Set<Operation['kind']>([
  'clusterCreate',
  'clusterDestroy',
  'membersChange',
  'clusterRestore',
  'clusterRecover',
  'labUp',
  'labDown',
]);

const act: Change<Action, Facts, ActionContext> = {
  name: 'action',
  observe({ faults, store }, action) {
    const observed = faults.observed(action.clusterId);
    const status = clusterStatusOf(observed);
    const { waitsForNobody, endsOrders } = kindOf(action);
    const unfinished = waitsForNobody || endsOrders ? null : orderInTheWay(status);
    const consequence = { ...consequenceOf(observed, action), ...(unfinished && objections([unfinished], [])) };
    return { cluster: store.cluster(action.clusterId), status, consequence };
  },
  plan(action, { cluster, status, consequence }) {
    const kind = kindOf(action);
    const { run: runs, waitsForNobody } = kind;
    const already = alreadyThere(status, action);
    const checked = consentToCheck(consequence);
    let outcome: Outcome = already ?? '';
    const step: Step<ActionContext> = {
      title: action.kind,
      risk: checked === undefined ? 'changesHost' : 'stopsVoter',
      async run({ parts, run, consent = consentOf(status, { outage: true }) }) {
        if (typeof runs === 'function') outcome = await runs(parts, run, { ...action, consent });
      },
    };
    const [first, ...more] = consequence.refusals;
    return {
      kind: kind.recordedAs,
      title: kind.title(status, action),
      cluster,
      nodeId: 'nodeId' in action ? action.nodeId : 'target' in action ? action.target : null,
      refusals: first === undefined ? [] : [advice(first, ...(consequence.remedies ?? [])), ...more],
      consent: checked,
      conflictsWith: (other) =>
        !waitsForNobody && (makesOrRemoves.has(other.kind) || !!kind.clashesWith?.(action, other)),
      previewsConflicts: true,
      unfinished: 'judged',
      lock: waitsForNobody ? 'ignore' : 'respect',
      steps: already === null ? [step] : [],
      outcome: () => outcome,
    };
  },
};

/** Throws FailureError `notFound`. */
export async function previewAction(parts: Looking<ActionContext>, action: Action): Promise<Consequence> {
  const { facts, plan } = await planChange(parts, act, { order: action });
  return { ...facts.consequence, refusals: (plan.refusals ?? []).map(textOf) };
}

/** Without a consent, any outage is accepted. Throws FailureError `refused`, `consentOutdated`, `notFound`. */
export async function beginAction(parts: ActionContext, request: Request<Action>): Promise<Operation> {
  const { run } = kindOf(request.order);
  if (typeof run === 'function') return beginChange(parts, act, request);
  const preview = await previewAction(parts, request.order);
  if (preview.refusals.length > 0) throw refusedBy(preview);
  refuseOutdated(request.consent, parts.nodes.status(request.order.clusterId), consentToCheck(preview));
  const operation = await run.begin(parts, request.order);
  parts.audit.explain(operation.operationId, request.why ?? null);
  return operation;
}
