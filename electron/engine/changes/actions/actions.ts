/** Every action is one change. Its kind (`registry.ts`) gives the consequence and the steps. */
import type { Action, Consequence, Offer } from '../../../contract/actions.ts';
import type { Operation } from '../../../contract/model.ts';
import { changingCalls } from '../../hosts/agents/agent-link.ts';
import type { Agents } from '../../hosts/agents/agents.ts';
import { type ClusterStatus, clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { orderInTheWay } from '../../monitoring/status/unfinished.ts';
import { advice, objections } from '../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import { planChange, previewOfPlan, type Request, refusedBy } from '../runner/admission.ts';
import {
  type Change,
  type Looking,
  type Outcome,
  type RunnerContext,
  type Step,
  UNKNOWN,
  type Work,
} from '../runner/change.ts';
import { nodePart, type Touches } from '../runner/conflicts.ts';
import { refuseOutdated } from '../runner/consent.ts';
import { joinOutcomes, midway, resultOf } from '../runner/outcomes.ts';
import { beginChange } from '../runner/runner.ts';
import type { ActionPort, OtherChanges } from './action-kind.ts';
import { alreadyThere, consentToCheck, consequenceOf, wordsOf } from './consequence.ts';
import type { FaultPort } from './fault-port.ts';
import { actionKinds, kindOf } from './registry.ts';
import { stepsOf } from './steps.ts';

export type ActionContext = ActionPort & OtherChanges & RunnerContext;

interface Facts {
  readonly cluster: StoredCluster;
  readonly status: ClusterStatus;
  readonly consequence: Consequence;
}

const act: Change<Action, Facts, ActionContext> = {
  name: 'action',
  conflictsAsRefused: true,
  observe({ faults, store }: { faults: Pick<FaultPort, 'observed'>; store: FleetStore }, action) {
    const observed = faults.observed(action.clusterId);
    const status = clusterStatusOf(observed);
    const { waitsForNobody, endsOrders } = kindOf(action);
    const unfinished = waitsForNobody || endsOrders ? null : orderInTheWay(status);
    const consequence = { ...consequenceOf(observed, action), ...(unfinished && objections([unfinished], [])) };
    return { cluster: store.cluster(action.clusterId), status, consequence };
  },
  plan(action, { cluster, status, consequence }) {
    const kind = kindOf(action);
    const { waitsForNobody } = kind;
    const already = alreadyThere(status, action);
    const checked = consentToCheck(consequence);
    const outcomes: Outcome[] = [];
    const steps = (already === null ? stepsOf(status, action) : []).map(
      ({ title, says, stops, run }): Step<Work<ActionContext>> => ({
        title,
        saysOnHosts: 'steps' in kind ? says : consequence.runs,
        risk: stops || checked ? 'stopsVoter' : 'changesHost',
        ...(stops && { stops }),
        done: () => resultOf(joinOutcomes(outcomes)).detail,
        async run(work) {
          outcomes.push(await run(auditedPort(work), work.run));
          return typeof outcomes.at(-1) === 'string' ? undefined : UNKNOWN;
        },
      }),
    );
    const hasSeveral = steps.length > 1;
    const order = { kind: 'continueChange', cluster: cluster.name, action } as const;
    const [first, ...more] = consequence.refusals;
    return {
      kind: kind.recordedAs,
      title: kind.title(status, action),
      cluster,
      nodeId: 'nodeId' in action ? action.nodeId : 'target' in action ? action.target : null,
      refusals: first === undefined ? [] : [advice(first, ...(consequence.remedies ?? [])), ...more],
      consent: checked,
      touches: hasSeveral ? { changes: ['nodes', 'leader'] } : touchesOf(status, action),
      resume: hasSeveral ? { order, skipsDone: true } : undefined,
      unfinished: 'judged',
      lock: waitsForNobody ? 'ignore' : hasSeveral ? 'majority' : 'respect',
      steps,
      onFailure: (_, error, done) => midway(error, done, 'To continue, run it again.'),
      outcome: () => already ?? joinOutcomes(outcomes),
    };
  },
};

/** A kill does not count as a stop, because it is the way out of one that hangs. */
function touchesOf(status: ClusterStatus, action: Action): Touches | undefined {
  const kind = kindOf(action);
  const own = kind.touches?.(action, status) ?? {};
  if (own === 'all') return undefined;
  const stops = stepsOf(status, action).flatMap(({ stops }) => (stops && stops.verb !== 'kill' ? stops : []));
  const changes = [...(own.changes ?? []), ...stops.map(({ nodeId }) => nodePart(nodeId))];
  // A reboot of its host would start the node again.
  const stopped = status.members.find((one) =>
    stops.some(({ nodeId, verb }) => verb === 'stop' && nodeId === one.nodeId),
  );
  const needs = kind.waitsForNobody ? [] : ['members' as const, ...changes, ...(own.needs ?? [])];
  return { changes, needs, hostId: stopped?.hostId };
}

/** Throws FailureError `notFound`. */
export async function previewAction(parts: Looking<ActionContext>, action: Action): Promise<Consequence> {
  const { facts, plan } = await planChange(parts, act, { order: action });
  const { consequence } = facts;
  const kind = kindOf(action);
  const { refusals, warnings } = previewOfPlan(plan);
  return {
    ...consequence,
    refusals,
    warnings: [...consequence.warnings, ...warnings],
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

/** Puts what an action asks of the hosts' agents into its entry in the audit log. */
function auditedPort({ parts, log }: Work<ActionPort & RunnerContext>): ActionPort {
  const { nodes, faults, store } = parts;
  const call: Agents['call'] = (hostId, name, params) => {
    const send = () => nodes.agents.call(hostId, name, params);
    if (!changingCalls.has(name) || !('nodeId' in params)) return send();
    return log.record(store.getHost(hostId)?.name ?? hostId, `agent: ${name} ${params.nodeId}`, send);
  };
  const agents = { call, stateOf: (hostId: string) => faults.agents.stateOf(hostId) };
  return { ...parts, nodes: { ...nodes, agents }, faults: { ...faults, agents } };
}

/**
 * Lists the actions that make sense on a cluster now, with their names and search words, for menus and the palette.
 * Order: actions on the whole cluster, then those on each node, then those that delete data.
 */
export function offersOf(status: ClusterStatus): Offer[] {
  const placeOf = ({ tone, targetId }: Offer) =>
    tone === 'danger' ? Number.POSITIVE_INFINITY : status.members.findIndex(({ nodeId }) => nodeId === targetId);
  return Object.values(actionKinds)
    .flatMap((kind): readonly Action[] => kind.offers(status))
    .map((action) => ({ action, ...wordsOf(status, action), alias: kindOf(action).alias }))
    .sort((one, other) => placeOf(one) - placeOf(other));
}
