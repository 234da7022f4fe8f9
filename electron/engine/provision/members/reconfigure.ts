/**
 * Changes a cluster's configuration by one step: asks the current leader until the change is active. Skips a step
 * that was already done, for example by an engine that was killed.
 */
import type { Configuration, ConfigurationChange } from '../../../../cluster-node/contract/configuration.ts';
import { follow } from '../../changes/follow.ts';
import type { NodePort } from '../../changes/node-port.ts';
import { AgentError } from '../../agents/agent-error.ts';
import { FailureError } from '../../failures/failure.ts';
import { asNextStep, joined } from '../../status/advice.ts';
import type { ClusterStatus } from '../../status/cluster-status.ts';
import type { MemberStatus } from '../../status/member-status.ts';
import { nextStepsOr } from '../../status/next-steps.ts';

export interface ConfigurationStep {
  readonly isDone: (now: Configuration) => boolean;
  readonly change: ConfigurationChange;
  /** Beginning of the error message: "node-4 could not be made a voter". */
  readonly failed: string;
}

export interface Asked {
  readonly clusterId: string;
  readonly signal: AbortSignal;
}

const ANSWER_WITHIN_MS = 4000;
/**
 * The leader refuses unsafe changes, for example if a learner is behind or a voter is missing. Both may be temporary.
 */
const IN_FORCE_WITHIN_MS = 30_000;
const NEWS_WITHIN_MS = 1500;
const SEEN_WITHIN_MS = 5000;

/** The leader's current configuration. Throws FailureError `noLeader`. */
export function configurationNow(port: NodePort, at: Asked): Promise<Configuration> {
  return insist(port, at, 'The configuration could not be read', async ({ hostId, nodeId }) => {
    const { configuration } = await port.agents.call(hostId, 'configuration', { nodeId });
    return { configuration };
  });
}

/**
 * Waits until the nodes use the new configuration. Throws FailureError `reconfigureRefused` with the leader's reason,
 * or `noLeader`.
 */
export async function reconfigure(port: NodePort, at: Asked, step: ConfigurationStep): Promise<Configuration> {
  const reached = await insist(port, at, step.failed, async ({ hostId, nodeId }) => {
    const { configuration } = await port.agents.call(hostId, 'configuration', { nodeId });
    if (step.isDone(configuration)) return { configuration };
    const asked = { nodeId, change: step.change, timeoutMs: ANSWER_WITHIN_MS };
    const answer = await port.agents.call(hostId, 'reconfigure', asked);
    return step.isDone(answer.configuration) ? answer : { reason: answer.reason };
  });
  const wait = { ...at, timeoutMs: SEEN_WITHIN_MS };
  await follow(port, wait, (now) => (now.configId >= reached.configId ? now : null));
  return reached;
}

export function memberIn({ members }: Configuration, nodeId: string) {
  return members.find((member) => member.nodeId === nodeId);
}

type Heard = { readonly configuration: Configuration } | { readonly reason: string };

async function insist(
  port: NodePort,
  at: Asked,
  failed: string,
  ask: (leader: MemberStatus) => Promise<Heard>,
): Promise<Configuration> {
  const deadline = port.clock() + IN_FORCE_WITHIN_MS;
  let reason: string | null = null;
  for (let left = IN_FORCE_WITHIN_MS; left > 0; left = deadline - port.clock()) {
    const leader = await follow(port, { ...at, timeoutMs: left }, leaderOf);
    if (leader === null) break;
    const heard = await asking(() => ask(leader));
    if ('configuration' in heard) return heard.configuration;
    reason = heard.reason;
    const askedAt = port.clock();
    await follow(port, { ...at, timeoutMs: NEWS_WITHIN_MS }, (now) => (isNews(now, askedAt) ? now : null));
  }
  at.signal.throwIfAborted();
  const status = port.status(at.clusterId);
  const { name } = status.cluster;
  throw new FailureError({
    kind: reason === null ? 'noLeader' : 'reconfigureRefused',
    message: `${failed}: ${reason ?? `${name} has no leader`}.`,
    ...asNextStep(joined([...nextStepsOr(status, 'Fix that.'), 'Then run this again to continue.'])),
  });
}

/** Without an answer, the change may still have been made. The next attempt finds out. */
async function asking(ask: () => Promise<Heard>): Promise<Heard> {
  try {
    return await ask();
  } catch (error) {
    if (error instanceof AgentError) return { reason: error.message };
    throw error;
  }
}

function leaderOf(status: ClusterStatus): MemberStatus | null {
  return status.members.find((member) => member.memberSlot === status.leader?.memberSlot) ?? null;
}

function isNews({ members }: ClusterStatus, sinceUnixMs: number): boolean {
  return members.some(({ observation }) => (observation?.observedAtUnixMs ?? 0) > sinceUnixMs);
}
