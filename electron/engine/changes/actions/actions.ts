/** Every action is a change of one step. Its kind (`registry.ts`) gives the consequence and the work. */
import type { Action, ActionConsequence } from '../../../contract/changes/actions.ts';
import type { Consent } from '../../../contract/changes/consent.ts';
import { mutatingAgentCalls } from '../../hosts/agents/agent-link.ts';
import type { AgentPool } from '../../hosts/agents/agents.ts';
import type { NodeReader } from '../../monitoring/live/node-port.ts';
import { type ClusterStatus, clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { blockingChangeAdvice } from '../../monitoring/status/unfinished.ts';
import { advice, refusalAndWarningFields } from '../../state/failures/pure/advice.ts';
import type { BackgroundWork } from '../../state/operations/background.ts';
import type { OperationRun } from '../../state/operations/operations.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import { planChange, previewOfPlan } from '../runner/admission.ts';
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
import { awaitHostReports } from '../runner/follow.ts';
import { stopVoter } from '../runner/stop-voter.ts';
import type { ActionDeps } from './action-kind.ts';
import { noOpMessage, consentToCheck, actionConsequenceOf, actionLabelsOf, stepLinesOf } from './consequence.ts';
import type { FaultAccess } from './fault-port.ts';
import { actionKinds, actionKindOf } from './registry.ts';
import { upperFirst } from '../../../../cluster-node/shared/contract/common/wording.ts';

export type ActionContext = ActionDeps & ChangeRunnerContext & Pick<ObservingDeps, 'background'>;

interface Facts {
  readonly cluster: StoredCluster;
  readonly status: ClusterStatus;
  readonly consequence: ActionConsequence;
}

interface ObservingDeps {
  readonly faults: Pick<FaultAccess, 'observed'>;
  readonly nodes: NodeReader;
  readonly store: FleetStore;
  readonly background: Pick<BackgroundWork, 'signal'>;
}

export const actionChange: Change<Action, Facts, ActionContext> = {
  name: 'action',
  offers: (status) =>
    Object.values(actionKinds)
      .flatMap((kind): readonly Action[] => kind.offers(status))
      .map((request) => ({ request, ...actionLabelsOf(status, request), alias: actionKindOf(request).alias })),
  async observe(deps: ObservingDeps, action) {
    const { observed, status } = await observeCluster(deps, action);
    const { waitsForNobody, endsOrders } = actionKindOf(action);
    const unfinished = waitsForNobody || endsOrders ? null : blockingChangeAdvice(status);
    const consequence = {
      ...actionConsequenceOf(observed, action),
      ...(unfinished && refusalAndWarningFields([unfinished], [])),
    };
    return { cluster: deps.store.cluster(action.clusterId), status, consequence };
  },
  plan(action, { cluster, status, consequence }) {
    const kind = actionKindOf(action);
    const checked = consentToCheck(consequence);
    const stops = kind.stops?.(action);
    let outcome: ChangeOutcome = noOpMessage(status, action) ?? '';
    const step: ChangeStep<ChangeStepContext<ActionContext>> = {
      id: action.kind,
      title: stops ? `${upperFirst(stops.verb)} the node` : action.kind,
      says: consequence.runs,
      effect: stops || checked ? 'stopsVoter' : undefined,
      ...(stops && { stops }),
      async run(work) {
        outcome = await kind.run(auditedPort(work), work.run, action);
        return typeof outcome === 'string' ? undefined : UNKNOWN_OUTCOME;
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
      risks: consequence.risks ?? [],
      touches: touchesOf(status, action),
      unfinished: 'judged',
      lock: kind.waitsForNobody ? 'ignore' : 'respect',
      steps: consequence.isNoOp ? [] : [step],
      outcome: () => outcome,
    };
  },
};

/** Another console may have acted since the last sample, so only a newer report can show that there is nothing to do. */
async function observeCluster({ faults, nodes, background }: ObservingDeps, action: Action) {
  const observe = () => {
    const observed = faults.observed(action.clusterId);
    return { observed, status: clusterStatusOf(observed) };
  };
  const latest = observe();
  if (noOpMessage(latest.status, action) === null) return latest;
  const askedAtUnixMs = nodes.clock();
  const isConfirmed = ({ nodeId, fresh, observation }: MemberStatus) =>
    ('nodeId' in action && action.nodeId !== nodeId) || !fresh || (observation?.observedAtUnixMs ?? 0) > askedAtUnixMs;
  await awaitHostReports(
    nodes,
    { clusterId: action.clusterId, signal: background.signal },
    (status) => noOpMessage(status, action) === null || status.members.every(isConfirmed),
  );
  return observe();
}

/** What the action may conflict with. A kill does not count as a stop, because the operator needs it to end a stop that hangs. */
function touchesOf(status: ClusterStatus, action: Action): ConflictScope | undefined {
  const kind = actionKindOf(action);
  const own = kind.touches?.(action, status) ?? {};
  if (own === 'all') return undefined;
  const stop = kind.stops?.(action);
  const changes = [...(own.changes ?? []), ...(stop && stop.verb !== 'kill' ? [nodeResource(stop.nodeId)] : [])];
  // A stop also conflicts with work on the node's host, because a reboot would start the node again.
  const stopped = status.members.find(({ nodeId }) => stop?.verb === 'stop' && stop.nodeId === nodeId);
  const needs = kind.waitsForNobody ? [] : ['members' as const, ...changes, ...(own.needs ?? [])];
  return { changes, needs, hostId: stopped?.hostId };
}

/** Throws FailureError `notFound`. */
export async function previewAction(
  deps: ReadOnlyChangeContext<ActionContext>,
  action: Action,
): Promise<ActionConsequence> {
  const { facts, plan } = await planChange(deps, actionChange, { order: action });
  const { consequence, status } = facts;
  const runsOnHosts = actionKindOf(action).runs?.(deps, status) ?? consequence.runsOnHosts;
  return { ...consequence, refusals: previewOfPlan(plan).refusals, runs: stepLinesOf(runsOnHosts), runsOnHosts };
}

/** A drill has its own admission checks and audit entry. */
export function runActionInDrill(
  port: ActionDeps,
  run: OperationRun,
  { action, consent }: { readonly action: Action; readonly consent: Consent },
): Promise<ChangeOutcome> {
  const kind = actionKindOf(action);
  const [stops, work] = [kind.stops?.(action), () => kind.run(port, run, action)];
  return stops ? stopVoter(port.nodes, { ...stops, consent, signal: run.signal }, work) : work();
}

/** Records an action's requests to the hosts' agents in its audit log entry. */
function auditedPort({ deps, log, accepted }: ChangeStepContext<ActionDeps & ChangeRunnerContext>): ActionDeps {
  const { nodes, faults, store } = deps;
  const call: AgentPool['call'] = (hostId, name, params) => {
    const send = () => nodes.agents.call(hostId, name, params);
    if (!mutatingAgentCalls.has(name) || !('nodeId' in params)) return send();
    return log.record(store.getHost(hostId)?.name ?? hostId, `agent: ${name} ${params.nodeId}`, send);
  };
  const agents = { call, stateOf: (hostId: string) => faults.agents.stateOf(hostId) };
  return { ...deps, accepted, nodes: { ...nodes, agents }, faults: { ...faults, agents } };
}
