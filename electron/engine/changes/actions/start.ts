/** Starts one stopped node, or several at once. After a loss of quorum, no node can catch up until a quorum runs again. */

import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { NodeAccess } from '../../monitoring/live/node-port.ts';
import { type ClusterStatus, memberById } from '../../monitoring/status/cluster-status.ts';
import { connectivityNow } from '../../monitoring/status/connectivity.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import type { OperationRun } from '../../state/operations/operations.ts';
import type { ChangeOutcome } from '../runner/change.ts';
import { nodeResource } from '../runner/conflicts.ts';
import { awaitHostReports, memberOf } from '../runner/follow.ts';
import { joinChangeOutcomes } from '../runner/outcomes.ts';
import type { ActionKind, ActionOf } from './action-kind.ts';
import { waitForNodeCatchUp } from './catch-up.ts';
import type { ConsequenceDraft } from './draft.ts';
import { nodeActionContext, hostStepName, setServiceState } from './node-service.ts';
import {
  memberNameOf,
  nodesInCondition,
  noSuchNodeMessage,
  refusedConsequence,
  hostCommandPreview,
  unreachableRefusals,
} from './on-node.ts';

export const nodeStartAction: ActionKind<ActionOf<'nodeStart'>> = {
  recordedAs: 'nodeStart',
  title: (status, { nodeId }) => `Start ${memberNameOf(status, nodeId)}`,
  alias: 'boot run up launch resume',
  offers: (status) => {
    const { clusterId } = status.cluster;
    const down = nodesInCondition(status, 'stopped', 'failed', 'unknown');
    return down.map(({ nodeId }) => ({ kind: 'nodeStart', clusterId, nodeId }));
  },
  already: (status, { nodeId }) => runsAlready(status, nodeId),
  consequence: (status, { nodeId }) => consequence(status, [nodeId]),
  touches: ({ nodeId }) => ({ changes: [nodeResource(nodeId)] }),
  run: ({ nodes }, run, { clusterId, nodeId }) => startSeveral(nodes, run, { clusterId, nodeIds: [nodeId] }),
};

export const nodesStartAction: ActionKind<ActionOf<'nodesStart'>> = {
  recordedAs: 'nodeStart',
  title: (status, { nodeIds }) => `Start ${formatList(nodeIds.map((nodeId) => memberNameOf(status, nodeId)))}`,
  words: (_, { nodeIds }) => ({ targetId: nodeIds.join(' ') }),
  alias: 'boot run up launch resume quorum recover',
  offers: (status) => {
    const { clusterId } = status.cluster;
    const nodeIds = nodesInCondition(status, 'stopped', 'failed').map(({ nodeId }) => nodeId);
    return nodeIds.length > 1 ? [{ kind: 'nodesStart', clusterId, nodeIds }] : [];
  },
  already: (status, { nodeIds }) => {
    const each = nodeIds.map((nodeId) => runsAlready(status, nodeId));
    return each.includes(null) ? null : each.join('; nothing to do. ');
  },
  consequence: (status, { nodeIds }) => consequence(status, nodeIds),
  touches: ({ nodeIds }) => ({ changes: nodeIds.map(nodeResource) }),
  run: ({ nodes }, run, action) => startSeveral(nodes, run, action),
};

/** A running service with a `reason` still needs a start, for example because its supervisor is missing. */
function runsAlready(status: ClusterStatus, nodeId: string): string | null {
  const member = memberById(status, nodeId);
  if (member?.service?.state !== 'running' || member.service.reason !== null) return null;
  return member.pausedBy === null ? `${member.name} is already running` : null;
}

function consequence(status: ClusterStatus, nodeIds: readonly string[]): ConsequenceDraft {
  const members = status.members.filter((one) => nodeIds.includes(one.nodeId));
  const missing = nodeIds.find((nodeId) => !members.some((one) => one.nodeId === nodeId));
  return missing === undefined
    ? start(status, members)
    : refusedConsequence(status, noSuchNodeMessage(status, missing));
}

function paused({ cluster: { name: cluster } }: ClusterStatus, { name, pausedBy }: MemberStatus): Advice[] {
  if (pausedBy === null) return [];
  return [advice(`${name} is paused, not stopped. Heal that fault to resume it.`, { kind: 'healFaults', cluster })];
}

function start(status: ClusterStatus, members: readonly MemberStatus[]): ConsequenceDraft {
  const now = connectivityNow(status);
  const started = members.map((member) => member.memberSlot);
  return {
    refusals: members.flatMap((member) => [...unreachableRefusals(status, member), ...paused(status, member)]),
    warnings: [],
    runs: members.map((member) => hostCommandPreview(status, member, `start ${member.name} under its supervisor`)),
    after: {
      ...now,
      alive: [...new Set([...now.alive, ...started])].sort((a, b) => a - b),
      unheard: now.unheard.filter((memberSlot) => !started.includes(memberSlot)),
    },
    onlyStarts: true,
    undo: `Stop ${formatList(members.map(({ name }) => name))}.`,
  };
}

async function startSeveral(
  port: NodeAccess,
  run: OperationRun,
  { clusterId, nodeIds }: Omit<ActionOf<'nodesStart'>, 'kind'>,
): Promise<ChangeOutcome> {
  const nodes = nodeIds.map((nodeId) => nodeActionContext(port, { clusterId, nodeId }));
  run.announce(nodes.flatMap((began) => [hostStepName(began, 'Start'), hostStepName(began, 'Catch up')]));
  const starts = await Promise.allSettled(
    nodes.map((began) => setServiceState(port, run, { began, step: 'Start', call: 'start', wanted: 'running' })),
  );
  const started = nodes.filter((_, at) => starts[at]?.status === 'fulfilled');
  // Wait for all nodes. Otherwise the first node would report a missing quorum while the others are starting.
  const isUp = (status: ClusterStatus) => started.every(({ nodeId }) => memberOf(status, nodeId).alive);
  if (nodes.length > 1) await awaitHostReports(port, { clusterId, signal: run.signal }, isUp);
  const outcomes = await Promise.all(
    started.map((began) => waitForNodeCatchUp(port, run, { began, exceptPid: null, what: 'is running' })),
  );
  for (const start of starts) if (start.status === 'rejected') throw start.reason;
  return joinChangeOutcomes(outcomes);
}
