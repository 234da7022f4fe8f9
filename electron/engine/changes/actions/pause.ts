/** Pauses a node's process for a while, as on a host that hangs. Then the process resumes. */

import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { DEFAULT_NODE_PAUSE_MS, MAX_NODE_PAUSE_MS } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import type { FaultTraits } from '../../monitoring/faults/pure/fault-state.ts';
import { type ClusterStatus, memberById } from '../../monitoring/status/cluster-status.ts';
import { connectivityNow } from '../../monitoring/status/connectivity.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { type Advice } from '../../state/failures/pure/advice.ts';
import { nodeResource } from '../runner/conflicts.ts';
import type { ActionKind, ActionOf, FaultKind } from './action-kind.ts';
import { whyCannotInject } from './holders.ts';
import { injectFault } from './inject.ts';
import { awaitLeaderChange } from './next-leader.ts';
import { clusterStepName, markLeaderStopped, nodeActionContext } from './node-service.ts';
import * as connectivity from './on-node.ts';

export const pauseAction: ActionKind<ActionOf<'pause'>> & FaultKind<'pause'> = {
  recordedAs: 'faultInject',
  title: (status, { nodeId }) => `Pause ${connectivity.memberNameOf(status, nodeId)}`,
  words: (status, { nodeId, ttlMs }) => ({
    title: `Pause ${connectivity.memberNameOf(status, nodeId)} for ${formatDuration(ttlMs)}`,
    tone: 'fault',
  }),
  alias: 'freeze hang suspend sigstop halt',
  offers: (status) => {
    const { clusterId } = status.cluster;
    const running = connectivity.nodesInCondition(status, 'leader', 'follower', 'candidate', 'minority');
    return running.map(({ nodeId }) => ({ kind: 'pause', clusterId, nodeId, ttlMs: DEFAULT_NODE_PAUSE_MS }));
  },
  already: (status, { nodeId }) => {
    const member = memberById(status, nodeId);
    return member?.pausedBy ? `${member.name} is already paused` : null;
  },
  consequence: (status, { nodeId, ttlMs }) =>
    connectivity.draftNodeConsequence(status, nodeId, (member) => {
      const { name, service, memberSlot } = member;
      const after = connectivity.connectivityWithout(connectivityNow(status), memberSlot);
      return {
        refusals: refusals(status, member, ttlMs),
        warnings: [
          ...connectivity.leaderStopWarnings(status, member, after),
          `Connections to ${name} stay open, but it does not respond for ${formatDuration(ttlMs)}.`,
        ],
        runs: [
          connectivity.hostCommandPreview(
            status,
            member,
            `set the fault to expire in ${formatDuration(ttlMs)}, then kill -STOP ${service?.pid} (${name})`,
          ),
        ],
        after,
        interruptionMs: connectivity.estimatedWriteDowntimeMs(status, member),
        quorumBackMs: ttlMs + connectivity.estimatedElectionMs(status),
        undo: `Heal the fault. The host resumes ${name} after ${formatDuration(ttlMs)}, with or without this console.`,
      };
    }),
  touches: ({ nodeId }) => ({ needs: [nodeResource(nodeId)] }),
  nature: (_, { nodeId, members }) => natureOf(members.find((one) => one.nodeId === nodeId)?.name ?? nodeId),
  run: async ({ nodes, faults }, run, action) => {
    const { clusterId, ttlMs } = action;
    const began = nodeActionContext(nodes, action);
    const { member, led } = began;
    return injectFault(faults, run, {
      clusterId,
      fault: { kind: 'pause' },
      nature: natureOf(member.name),
      ttlMs,
      holders: [member],
      step: 'Set the deadline and stop the process',
      proofs: led ? [clusterStepName('Wait for a new leader')] : [],
      proven: async () => {
        // Mark the stop again: the pause begins only now, because starting the helper process that resumes the node took
        // some time.
        markLeaderStopped(nodes, began);
        const effect = 'writes wait until the node resumes';
        const leader = led ? await awaitLeaderChange(nodes, run, began, { withinMs: ttlMs, effect }) : '';
        return `${member.name} is paused and resumes after ${formatDuration(ttlMs)}.${leader}`;
      },
    });
  },
};

function natureOf(name: string): FaultTraits {
  return { kind: 'pause', links: [], pausesNodes: true, title: `${name} (paused)` };
}

function refusals(status: ClusterStatus, member: MemberStatus, ttlMs: number): Advice[] {
  const { cluster } = status;
  if (member.alive !== true) return [`${member.name} ${whyCannotInject(status, member)}, so it cannot be paused.`];
  const longestMs = MAX_NODE_PAUSE_MS[cluster.place];
  if (ttlMs > longestMs)
    return [
      `On ${cluster.name} a pause may last ${formatDuration(longestMs)} at most: systemd restarts a node that is unresponsive for longer.`,
    ];
  return connectivity.unreachableRefusals(status, member);
}
