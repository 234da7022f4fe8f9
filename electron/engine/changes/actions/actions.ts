/** Every action is one change. Its kind (`registry.ts`) gives the consequence and the steps. */
import type { Action, Consequence } from '../../../contract/actions.ts';
import type { Operation } from '../../../contract/model.ts';
import { type ClusterStatus, clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { orderInTheWay } from '../../monitoring/status/unfinished-order.ts';
import { advice, objections, textOf } from '../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import { planChange, type Request, refusedBy } from '../runner/admission.ts';
import type { Change, Looking, Outcome, RunnerContext, Step } from '../runner/change.ts';
import { refuseOutdated } from '../runner/consent.ts';
import { beginChange, joinOutcomes, resultOf } from '../runner/runner.ts';
import type { ActionPort, ActionStep, OtherChanges } from './action-kind.ts';
import { auditedPort } from './audited.ts';
import { alreadyThere, consentToCheck, consequenceOf } from './consequence.ts';
import type { FaultPort } from './fault-port.ts';
import { doneSteps, keyOf, stepsLeft, storeProgress } from './progress.ts';
import { kindOf } from './registry.ts';
import { stepsOf } from './steps.ts';

export type ActionContext = ActionPort & OtherChanges & RunnerContext;

interface Facts {
  readonly cluster: StoredCluster;
  readonly status: ClusterStatus;
  readonly consequence: Consequence;
  /** The steps that an interrupted run has done, and those that follow. */
  readonly done: readonly string[];
  readonly left: readonly ActionStep[];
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
  observe({ faults, store }: { faults: Pick<FaultPort, 'observed'>; store: FleetStore }, action) {
    const observed = faults.observed(action.clusterId);
    const status = clusterStatusOf(observed);
    const { waitsForNobody, endsOrders } = kindOf(action);
    const unfinished = waitsForNobody || endsOrders ? null : orderInTheWay(status);
    const consequence = { ...consequenceOf(observed, action), ...(unfinished && objections([unfinished], [])) };
    const all = alreadyThere(status, action) === null ? stepsOf(status, action) : [];
    const done = all.length > 1 ? doneSteps(store, status, kindOf(action).title(status, action)) : [];
    return { cluster: store.cluster(action.clusterId), status, consequence, done, left: stepsLeft(all, done) };
  },
  plan(action, { cluster, status, consequence, done, left }) {
    const kind = kindOf(action);
    const { waitsForNobody } = kind;
    const already = alreadyThere(status, action);
    const checked = consentToCheck(consequence);
    const outcomes: Outcome[] = [];
    const hasSeveral = done.length + left.length > 1;
    const noteDone = ({ store, nodes }: ActionContext, count: number) => {
      const keys = [...done, ...left.slice(0, count).map(keyOf)];
      const progress = { title: kind.title(status, action), done: keys, atUnixMs: nodes.clock() };
      storeProgress(store, cluster.clusterId, count < left.length ? progress : null);
    };
    const steps = left.map(
      ({ title, says, stops, run }): Step<ActionContext> => ({
        title,
        saysOnHosts: 'steps' in kind ? says : consequence.runs,
        risk: stops || checked ? 'stopsVoter' : 'changesHost',
        ...(stops && { stops }),
        // Nothing follows a step whose outcome is unknown.
        applies: () => typeof joinOutcomes(outcomes) === 'string',
        done: () => resultOf(joinOutcomes(outcomes)).detail ?? '',
        async run(work) {
          outcomes.push(await run(auditedPort(work), work.run));
          if (hasSeveral && typeof outcomes.at(-1) === 'string') noteDone(work.parts, outcomes.length);
        },
      }),
    );
    const stopped = steps.find(({ stops }) => stops?.verb === 'stop')?.stops?.nodeId;
    const [first, ...more] = consequence.refusals;
    return {
      kind: kind.recordedAs,
      title: kind.title(status, action),
      cluster,
      nodeId: 'nodeId' in action ? action.nodeId : 'target' in action ? action.target : null,
      hostId: status.members.find(({ nodeId }) => nodeId === stopped)?.hostId,
      refusals: first === undefined ? [] : [advice(first, ...(consequence.remedies ?? [])), ...more],
      consent: checked,
      conflictsWith: (other) =>
        !waitsForNobody && (makesOrRemoves.has(other.kind) || !!kind.clashesWith?.(action, other)),
      previewsConflicts: true,
      unfinished: 'judged',
      lock: waitsForNobody ? 'ignore' : hasSeveral ? 'majority' : 'respect',
      steps,
      wayOn: 'To continue, run it again.',
      outcome: () => already ?? joinOutcomes(outcomes),
    };
  },
};

/** Throws FailureError `notFound`. */
export async function previewAction(parts: Looking<ActionContext>, action: Action): Promise<Consequence> {
  const { facts, plan } = await planChange(parts, act, { order: action });
  const { consequence, done } = facts;
  const kind = kindOf(action);
  const continues = done.length === 0 ? [] : ['This continues an interrupted run, after the steps that it has done.'];
  return {
    ...consequence,
    refusals: (plan.refusals ?? []).map(textOf),
    warnings: [...consequence.warnings, ...continues],
    runs: (await kind.runs?.(parts, facts.status)) ?? plan.steps.flatMap(({ saysOnHosts = [] }) => saysOnHosts),
  };
}

/** Without a consent, any outage is accepted. Throws FailureError `refused`, `consentOutdated`, `notFound`. */
export async function beginAction(parts: ActionContext, request: Request<Action>): Promise<Operation> {
  const kind = kindOf(request.order);
  if (!('begin' in kind)) return beginChange(parts, act, { ...request, acceptOutage: true });
  const preview = await previewAction(parts, request.order);
  if (preview.refusals.length > 0) throw refusedBy(preview);
  refuseOutdated(request.consent, parts.nodes.status(request.order.clusterId), consentToCheck(preview));
  const operation = await kind.begin(parts, request.order);
  parts.audit.explain(operation.operationId, request.why ?? null);
  return operation;
}
