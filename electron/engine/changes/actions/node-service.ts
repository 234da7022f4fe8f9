/**
 * Starts, stops and restarts a node's service through the agent on its host. A call without an answer is not a
 * failure: the service's state afterwards decides.
 */
import type { AgentCall, AgentParams, AgentResult } from '../../../../cluster-node/shared/contract/calls/agent.ts';
import type { ServiceState } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import { AgentError, isOutcomeUnknown } from '../../hosts/agents/agent-error.ts';
import type { NodeAccess, NodeServiceAccess } from '../../monitoring/live/node-port.ts';
import { hostNameOf } from '../../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { adviceWhileDown } from '../../monitoring/status/next-steps.ts';
import { replacementAtStart } from '../../monitoring/status/pair-status.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import { asNextStep, seeLogAdvice } from '../../state/failures/pure/advice.ts';
import type { OperationRun, OperationStepName } from '../../state/operations/operations.ts';
import { catchUpTargetSlot, memberOf } from '../runner/follow.ts';

/** How long to poll a service's state after a call that got no reply. */
const READ_BACK_MS = 30_000;

/** The node and the cluster as they were when the operation began. */
export interface NodeActionContext {
  readonly clusterId: string;
  readonly nodeId: string;
  readonly member: MemberStatus;
  /** The names of the cluster and the host. */
  readonly cluster: string;
  readonly host: string;
  readonly head: number;
  readonly led: boolean;
  readonly atUnixMs: number;
}

export function nodeActionContext(
  port: NodeAccess,
  { clusterId, nodeId }: { clusterId: string; nodeId: string },
): NodeActionContext {
  const before = port.status(clusterId);
  const member = memberOf(before, nodeId);
  return {
    clusterId,
    nodeId,
    member,
    cluster: before.cluster.name,
    host: hostNameOf(before, member),
    head: catchUpTargetSlot(before),
    led: before.leader?.memberSlot === member.memberSlot,
    atUnixMs: port.clock(),
  };
}

/** If the node was the leader, the time without a leader is measured from here. */
export function markLeaderStopped(port: NodeAccess, began: NodeActionContext): void {
  if (began.led) port.leaders.markEnded(began.clusterId, began.member.memberSlot, port.clock());
}

type ServiceCall = Extract<AgentCall, 'start' | 'stop' | 'restart'>;

/** Requests a state of the service. If the answer is lost, reads the state back. */
export async function setServiceState(
  port: NodeAccess,
  run: OperationRun,
  at: { began: NodeActionContext; step: string; call: ServiceCall; wanted: ServiceState['state'] },
): Promise<void> {
  const { began, call, wanted } = at;
  await run.step({ ...hostStepName(began, at.step), verb: call }, async () => {
    const { clusterId, nodeId } = began;
    const request = { clusterId, nodeId, hostId: began.member.hostId, call, wanted };
    const found = await requestServiceState(port, request, run.signal);
    if (found?.state === wanted) return { state: 'succeeded', detail: describeService(found) };
    throw notAsWanted(began, found, wanted);
  });
}

export interface ServiceRequest {
  readonly clusterId: string;
  readonly nodeId: string;
  readonly hostId: string;
  readonly call: ServiceCall;
  readonly wanted: ServiceState['state'];
}

/**
 * The service's state after the call, from the agent's answer or else from the next samples. null: nothing arrived in
 * time. Throws AgentError if the call certainly had no effect, and FailureError if the node's exit says what to do.
 */
export async function requestServiceState(
  port: NodeServiceAccess,
  request: ServiceRequest,
  signal: AbortSignal,
): Promise<ServiceState | null> {
  const replacement = request.call === 'stop' ? undefined : replacementAtStart(port.status(request.clusterId));
  const params: AgentParams<ServiceCall> = { nodeId: request.nodeId, ...(replacement && { replacement }) };
  const answer = await resultOrUnknown<AgentResult<ServiceCall>>(() =>
    port.agents.call(request.hostId, request.call, params),
  ).catch((error: unknown) => {
    throw error instanceof AgentError ? withAdvice(port, request, error) : error;
  });
  if (answer === 'unknown' || answer.state === 'unknown') return await readBack(port, request, signal);
  // Record the answer now. Otherwise the next action would be checked against an older sample with the node's previous
  // state.
  port.observations.takeAnswer(answer, port.clock());
  return answer;
}

function withAdvice(port: NodeServiceAccess, { clusterId, nodeId }: ServiceRequest, error: AgentError): Error {
  if (error.exitReason === undefined) return error;
  const status = port.status(clusterId);
  const remedy = adviceWhileDown(status, memberOf(status, nodeId), error.exitReason);
  return remedy === null ? error : new FailureError({ ...failureOf(error), ...asNextStep(remedy) }, { cause: error });
}

/** The service's state in the next samples, once it is as wanted or has failed. null: no sample arrived in time. */
async function readBack(
  port: NodeServiceAccess,
  request: ServiceRequest,
  signal: AbortSignal,
): Promise<ServiceState | null> {
  const askedAt = port.clock();
  const seen = () => memberOf(port.status(request.clusterId), request.nodeId);
  const settled = await port.observations.waitFor(
    () => {
      const { service, observation } = seen();
      const isNews = (observation?.observedAtUnixMs ?? 0) > askedAt;
      return isNews && (service?.state === request.wanted || service?.state === 'failed') ? service : null;
    },
    { clusterId: request.clusterId, timeoutMs: READ_BACK_MS, signal },
  );
  return settled ?? seen().service;
}

/** The result, or `unknown` if the call may have taken effect. Throws if it certainly had none. */
export async function resultOrUnknown<T>(call: () => Promise<T>): Promise<T | 'unknown'> {
  try {
    return await call();
  } catch (error) {
    if (isOutcomeUnknown(error)) return 'unknown';
    throw error;
  }
}

function notAsWanted(
  began: NodeActionContext,
  found: ServiceState | null,
  wanted: ServiceState['state'],
): FailureError {
  const state = found ? describeService(found) : 'unknown: its host is not reporting';
  return new FailureError({
    kind: found ? 'notAsWanted' : 'unknown',
    host: began.host,
    message: `${began.member.name} should be ${wanted}, but its service is ${state}.`,
    ...asNextStep(
      found
        ? seeLogAdvice({ cluster: began.cluster, node: began.member.name }, ', then run it again')
        : 'Wait until the host responds, check what is running there, then run it again.',
    ),
  });
}

export function describeService(service: ServiceState): string {
  const pid = service.pid === null ? '' : `, process ${service.pid}`;
  return `${service.state}${pid}${service.reason ? `: ${service.reason}` : ''}`;
}

export function hostStepName(began: NodeActionContext, step: string): OperationStepName {
  return { hostId: began.member.hostId, host: began.host, step };
}

export function clusterStepName(step: string): OperationStepName {
  return { hostId: null, host: null, step };
}
