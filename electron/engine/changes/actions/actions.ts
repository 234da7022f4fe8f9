/** Every action is one change. Its kind (`registry.ts`) gives the consequence and the steps. */
import type { Action, ActionConsequence, AvailableAction } from '../../../contract/changes/actions.ts';
import type { Operation } from '../../../contract/model/model.ts';
import { mutatingAgentCalls } from '../../hosts/agents/agent-link.ts';
import type { AgentPool } from '../../hosts/agents/agents.ts';
import { type ClusterStatus, clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { blockingChangeAdvice } from '../../monitoring/status/unfinished.ts';
import { advice, refusalAndWarningFields } from '../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import { planChange, previewOfPlan, type ChangeRequest, refusalError } from '../runner/admission.ts';
import {
  type Change,
  type ReadOnlyChangeContext,
  type ChangeOutcome,
  type ChangeRunnerContext,
  type ChangeStep,
  UNKNOWN_OUTCOME,
  type ChangeStepContext,
} from '../runner/change.ts';
import { nodeResource, type ConflictScope } from '../runner/conflicts.ts';
import { refuseOutdatedConsent } from '../runner/consent.ts';
import { joinChangeOutcomes, withPartialProgress, stepResultOf } from '../runner/outcomes.ts';
import { beginChange } from '../runner/runner.ts';
import type { ActionDeps, ActionDelegates } from './action-kind.ts';
import { noOpMessage, consentToCheck, actionConsequenceOf, actionLabelsOf } from './consequence.ts';
import type { FaultAccess } from './fault-port.ts';
import { actionKinds, actionKindOf } from './registry.ts';
import { actionStepsOf } from './steps.ts';

export type ActionContext = ActionDeps & ActionDelegates & ChangeRunnerContext;

interface Facts {
  readonly cluster: StoredCluster;
  readonly status: ClusterStatus;
  readonly consequence: ActionConsequence;
}

const act: Change<Action, Facts, ActionContext> = {
  name: 'action',
  observe({ faults, store }: { faults: Pick<FaultAccess, 'observed'>; store: FleetStore }, action) {
    const observed = faults.observed(action.clusterId);
    const status = clusterStatusOf(observed);
    const { waitsForNobody, endsOrders } = actionKindOf(action);
    const unfinished = waitsForNobody || endsOrders ? null : blockingChangeAdvice(status);
    const consequence = {
      ...actionConsequenceOf(observed, action),
      ...(unfinished && refusalAndWarningFields([unfinished], [])),
    };
    return { cluster: store.cluster(action.clusterId), status, consequence };
  },
  plan(action, { cluster, status, consequence }) {
    const kind = actionKindOf(action);
    const { waitsForNobody } = kind;
    const already = noOpMessage(status, action);
    const checked = consentToCheck(consequence);
    const outcomes: ChangeOutcome[] = [];
    const steps = (already === null ? actionStepsOf(status, action) : []).map(
      ({ title, says, stops, run }): ChangeStep<ChangeStepContext<ActionContext>> => ({
        title,
        saysOnHosts: 'steps' in kind ? says : consequence.runs,
        risk: stops || checked ? 'stopsVoter' : 'changesHost',
        ...(stops && { stops }),
        done: () => stepResultOf(joinChangeOutcomes(outcomes)).detail,
        async run(work) {
          outcomes.push(await run(auditedPort(work), work.run));
          return typeof outcomes.at(-1) === 'string' ? undefined : UNKNOWN_OUTCOME;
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
      onFailure: (_, error, done) => withPartialProgress(error, done, 'To continue, run it again.'),
      outcome: () => already ?? joinChangeOutcomes(outcomes),
    };
  },
};

/** What the action may conflict with. A kill does not count as a stop, because the operator needs it to end a stop that hangs. */
function touchesOf(status: ClusterStatus, action: Action): ConflictScope | undefined {
  const kind = actionKindOf(action);
  const own = kind.touches?.(action, status) ?? {};
  if (own === 'all') return undefined;
  const stops = actionStepsOf(status, action).flatMap(({ stops }) => (stops && stops.verb !== 'kill' ? stops : []));
  const changes = [...(own.changes ?? []), ...stops.map(({ nodeId }) => nodeResource(nodeId))];
  // A stop also conflicts with work on the node's host, because a reboot would start the node again.
  const stopped = status.members.find((one) =>
    stops.some(({ nodeId, verb }) => verb === 'stop' && nodeId === one.nodeId),
  );
  const needs = kind.waitsForNobody ? [] : ['members' as const, ...changes, ...(own.needs ?? [])];
  return { changes, needs, hostId: stopped?.hostId };
}

/** Throws FailureError `notFound`. */
export async function previewAction(
  deps: ReadOnlyChangeContext<ActionContext>,
  action: Action,
): Promise<ActionConsequence> {
  const { facts, plan } = await planChange(deps, act, { order: action });
  const { consequence } = facts;
  const kind = actionKindOf(action);
  const { refusals, warnings } = previewOfPlan(plan);
  return {
    ...consequence,
    refusals,
    warnings: [...consequence.warnings, ...warnings],
    runs: (await kind.runs?.(deps, facts.status)) ?? plan.steps.flatMap(({ saysOnHosts = [] }) => saysOnHosts),
  };
}

/** Without a consent, any outage is accepted. Throws FailureError `refused`, `consentOutdated`, `notFound`. */
export async function beginAction(deps: ActionContext, request: ChangeRequest<Action>): Promise<Operation> {
  const kind = actionKindOf(request.order);
  if (!('begin' in kind)) return beginChange(deps, act, { ...request, acceptOutage: true });
  const preview = await previewAction(deps, request.order);
  if (preview.refusals.length > 0) throw refusalError(preview);
  refuseOutdatedConsent(request.consent, deps.nodes.status(request.order.clusterId), consentToCheck(preview));
  const operation = await kind.begin(deps, request.order);
  deps.audit.explain(operation.operationId, request.why ?? null);
  return operation;
}

/** Records an action's requests to the hosts' agents in its audit log entry. */
function auditedPort({ deps, log }: ChangeStepContext<ActionDeps & ChangeRunnerContext>): ActionDeps {
  const { nodes, faults, store } = deps;
  const call: AgentPool['call'] = (hostId, name, params) => {
    const send = () => nodes.agents.call(hostId, name, params);
    if (!mutatingAgentCalls.has(name) || !('nodeId' in params)) return send();
    return log.record(store.getHost(hostId)?.name ?? hostId, `agent: ${name} ${params.nodeId}`, send);
  };
  const agents = { call, stateOf: (hostId: string) => faults.agents.stateOf(hostId) };
  return { ...deps, nodes: { ...nodes, agents }, faults: { ...faults, agents } };
}

/**
 * Lists the actions that make sense on a cluster now, with their names and search words, for menus and the palette.
 * Order: actions on the whole cluster, then those on each node, then those that delete data.
 */
export function availableActionsOf(status: ClusterStatus): AvailableAction[] {
  const placeOf = ({ tone, targetId }: AvailableAction) =>
    tone === 'danger' ? Number.POSITIVE_INFINITY : status.members.findIndex(({ nodeId }) => nodeId === targetId);
  return Object.values(actionKinds)
    .flatMap((kind): readonly Action[] => kind.offers(status))
    .filter(({ kind }) => !status.upgrade || kind === 'clusterDestroy')
    .map((action) => ({ action, ...actionLabelsOf(status, action), alias: actionKindOf(action).alias }))
    .sort((one, other) => placeOf(one) - placeOf(other));
}
