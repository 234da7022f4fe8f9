/**
 * Changes a cluster's configuration by one step: asks the current leader until the change is active. Skips a step
 * that was already done, for example by an engine that was killed.
 */
import type {
  Configuration,
  ConfigurationChange,
} from '../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { AgentError } from '../../hosts/agents/agent-error.ts';
import type { NodeAccess } from '../../monitoring/live/node-port.ts';
import { type ClusterStatus, leaderMember } from '../../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { nextStepsOrDefault } from '../../monitoring/status/next-steps.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import { asNextStep, joinAdvice } from '../../state/failures/pure/advice.ts';
import type { OperationStepName } from '../../state/operations/operations.ts';
import type { ClusterStepContext } from '../install/cluster/rollout.ts';
import { awaitHostReports, waitForStatus } from '../runner/follow.ts';
import { waitWhileProgressing, NodeProgressMonitor } from '../runner/progress-monitor.ts';

export interface ReconfigurationStep {
  readonly isDone: (now: Configuration) => boolean;
  readonly change: ConfigurationChange;
  /** Beginning of the error message: "node-4 could not be made a voter". */
  readonly failed: string;
  /** Called with the new configuration. An error fails the row. */
  readonly onDone?: (now: Configuration) => void;
}

export interface ClusterCallOptions {
  readonly clusterId: string;
  readonly signal: AbortSignal;
}

const ANSWER_WITHIN_MS = 4000;

/** The leader's current configuration. Throws FailureError `noLeader`. */
export function fetchLeaderConfiguration(port: NodeAccess, at: ClusterCallOptions): Promise<Configuration> {
  return insist(port, at, 'The configuration could not be read', async ({ hostId, nodeId }) => {
    const { configuration } = await port.agents.call(hostId, 'configuration', { nodeId });
    return { configuration };
  });
}

/**
 * Waits until the nodes use the new configuration. Throws FailureError `reconfigureRefused` with the leader's reason,
 * or `noLeader`.
 */
export async function reconfigureMembers(
  { deps, cluster, run }: ClusterStepContext,
  row: OperationStepName,
  step: ReconfigurationStep,
) {
  const [port, at] = [deps.nodes, { clusterId: cluster.clusterId, signal: run.signal }];
  await run.step(row, async () => {
    const reached = await insist(port, at, step.failed, async ({ hostId, nodeId }) => {
      const { configuration } = await port.agents.call(hostId, 'configuration', { nodeId });
      if (step.isDone(configuration)) return { configuration };
      const asked = { nodeId, change: step.change, timeoutMs: ANSWER_WITHIN_MS };
      const answer = await port.agents.call(hostId, 'reconfigure', asked);
      return step.isDone(answer.configuration) ? answer : { reason: answer.reason };
    });
    await awaitHostReports(port, at, (now) => now.configId >= reached.configId);
    step.onDone?.(reached);
    return { state: 'succeeded', detail: `configuration ${reached.configId}` };
  });
}

export function memberIn({ members }: Configuration, nodeId: string) {
  return members.find((member) => member.nodeId === nodeId);
}

type Heard = { readonly configuration: Configuration } | { readonly reason: string };

/** The leader refuses a change while a learner is behind or a voter is missing. Both may be temporary. */
async function insist(
  port: NodeAccess,
  at: ClusterCallOptions,
  failed: string,
  ask: (leader: MemberStatus) => Promise<Heard>,
): Promise<Configuration> {
  const watch = new NodeProgressMonitor(port.status(at.clusterId));
  let deadline = port.clock() + progressTimeoutsMs.agreement;
  let reason: string | null = null;
  for (let left = progressTimeoutsMs.agreement; left > 0; left = deadline - port.clock()) {
    const leader = await waitWhileProgressing(port, { ...at, timeoutMs: left }, leaderMember);
    if (leader === null) break;
    const heard = await asking(() => ask(leader));
    if ('configuration' in heard) return heard.configuration;
    reason = heard.reason;
    const askedAt = port.clock();
    await waitForStatus(port, { ...at, timeoutMs: progressTimeoutsMs.nextSample }, (now) =>
      isNews(now, askedAt) ? now : null,
    );
    if (watch.hasProgressed(port.status(at.clusterId))) deadline = port.clock() + progressTimeoutsMs.agreement;
  }
  at.signal.throwIfAborted();
  const status = port.status(at.clusterId);
  const { name } = status.cluster;
  throw new FailureError({
    kind: reason === null ? 'noLeader' : 'reconfigureRefused',
    message: `${failed}: ${reason ?? `${name} has no leader`}.`,
    ...asNextStep(joinAdvice([...nextStepsOrDefault(status, 'Fix the problem.'), 'Then run this again to continue.'])),
  });
}

/** Treats an agent error as a failed attempt. The change may still have been made, which the next attempt detects. */
async function asking(ask: () => Promise<Heard>): Promise<Heard> {
  try {
    return await ask();
  } catch (error) {
    if (error instanceof AgentError) return { reason: error.message };
    throw error;
  }
}

function isNews({ members }: ClusterStatus, sinceUnixMs: number): boolean {
  return members.some(({ observation }) => (observation?.observedAtUnixMs ?? 0) > sinceUnixMs);
}
