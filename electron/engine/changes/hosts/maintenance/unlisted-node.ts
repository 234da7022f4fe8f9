/** Asks a node that the store does not have, through the agent of its own release. */
import { asSentence } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { NodeMaintenanceLock } from '../../../../../cluster-node/shared/contract/services/host-locks.ts';
import {
  MAINTENANCE_CALL_TIMEOUT_MS,
  type MaintenanceLockResult,
} from '../../../../../cluster-node/shared/contract/services/maintenance.ts';
import type { AgentSession } from '../../../hosts/agents/agent-session.ts';
import type { AgentPool } from '../../../hosts/agents/agents.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { asNextStep } from '../../../state/failures/pure/advice.ts';
import { adviceAboutUnlistedNode, type UnlistedNode } from './host-nodes.ts';

type Visitor = Pick<AgentPool, 'visit'>;
type Agent = Pick<AgentSession, 'call'>;

const UNCHANGED = { kind: 'done', isChanged: false } as const;

async function visit<T>(agents: Visitor, node: UnlistedNode, work: (agent: Agent) => Promise<T>): Promise<T> {
  if (node.agent !== null) return agents.visit(node.agent, work);
  throw new FailureError({
    kind: 'incomplete',
    host: node.host,
    message: `${node.title} is not completely installed.`,
    ...asNextStep(adviceAboutUnlistedNode(node)),
  });
}

async function isDown(agent: Agent, { nodeId }: UnlistedNode): Promise<boolean> {
  const state = (await agent.call('nodes', {})).nodes.find((one) => one.nodeId === nodeId)?.state;
  return state === 'stopped' || state === 'failed';
}

/** Throws FailureError, AgentError. */
export function isUnlistedNodeDown(agents: Visitor, node: UnlistedNode): Promise<boolean> {
  return visit(agents, node, (agent) => isDown(agent, node));
}

/** Does nothing if the node is running. Throws FailureError, AgentError. */
export function startUnlistedNode(agents: Visitor, node: UnlistedNode): Promise<void> {
  return visit(agents, node, async (agent) => {
    if (await isDown(agent, node)) await agent.call('start', { nodeId: node.nodeId });
  });
}

/**
 * The same maintenance lock that the cluster's own console takes. If the node is down, the lock is left unchanged and
 * `onDown` is called: no quorum depends on that node, and no other member can be asked instead.
 */
export function unlistedNodeLock(agents: Visitor, node: UnlistedNode, onDown: () => void): NodeMaintenanceLock {
  const { nodeId, title, host } = node;
  const about = { nodeId, forNodeId: nodeId, timeoutMs: MAINTENANCE_CALL_TIMEOUT_MS } as const;
  const ask = (
    call: (agent: Agent) => Promise<MaintenanceLockResult>,
    ifDown: MaintenanceLockResult,
    unknown: string,
  ) =>
    visit(agents, node, (agent) =>
      call(agent).catch(async (error: unknown) => {
        if (failureOf(error).kind !== 'notRunning' || !(await isDown(agent, node))) throw error;
        if (ifDown.kind === 'done') onDown();
        return ifDown;
      }),
    ).catch((error: unknown): MaintenanceLockResult => {
      const { message } = failureOf(error);
      return { kind: 'noAnswer', reason: `It is unknown whether ${unknown}. ${asSentence(message)}` };
    });
  return {
    take: (request) =>
      ask((agent) => agent.call('takeTurn', { ...about, ...request }), UNCHANGED, `${title} is needed for a quorum`),
    release: (isForced, turnId) =>
      ask(
        (agent) => agent.call('releaseTurn', { ...about, isForced, turnId }),
        isForced ? UNCHANGED : { kind: 'notLevel', reason: `${title} is not running on ${host}.` },
        `${title} has caught up`,
      ),
  };
}
