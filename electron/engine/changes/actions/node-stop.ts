/** Stops a node gracefully. It stays stopped. */
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { connectivityNow } from '../../monitoring/status/connectivity.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import type { ActionKind, ActionOf, ActionStep } from './action-kind.ts';
import { followLeader } from './next-leader.ts';
import { beginning, markEnd, onHost, serve, whole } from './node-service.ts';
import {
  goneFrom,
  interruptionMs,
  leaderWarning,
  nameOf,
  nodesNotDown,
  nodeWithId,
  onNode,
  runsOn,
  unaskable,
} from './on-node.ts';

export const nodeStop: ActionKind<ActionOf<'nodeStop'>> = {
  recordedAs: 'nodeStop',
  title: (status, { nodeId }) => `Stop ${nameOf(status, nodeId)}`,
  alias: 'shutdown shut down halt pause',
  offers: (status) => {
    const { clusterId } = status.cluster;
    return nodesNotDown(status).map(({ nodeId }) => ({ kind: 'nodeStop', clusterId, nodeId }));
  },
  already: ({ members }, { nodeId }) => {
    const member = members.find((one) => one.nodeId === nodeId);
    return member?.service?.state === 'stopped' ? `${member.name} is stopped` : null;
  },
  consequence: (status, { nodeId }) =>
    onNode(status, nodeId, (member) => {
      const after = goneFrom(connectivityNow(status), member.memberSlot);
      return {
        refusals: unaskable(status, member),
        warnings: leaderWarning(status, member, after),
        after,
        stopsVoter: true,
        interruptionMs: interruptionMs(status, member),
        quorumBackMs: null,
        undo: `Start ${member.name}.`,
      };
    }),
  steps: (status, { nodeId }) => nodeWithId(status, nodeId).map((member) => stopStep(status, member)),
};

function stopStep(status: ClusterStatus, member: MemberStatus): ActionStep {
  const { nodeId } = member;
  return {
    title: 'Stop the node',
    says: [runsOn(status, member, `stop ${member.name} and its supervisor; its data stays`)],
    stops: { nodeId, verb: 'stop' },
    async run({ nodes }, run) {
      const began = beginning(nodes, { clusterId: status.cluster.clusterId, nodeId });
      run.announce([onHost(began, 'Stop'), ...(began.led ? [whole('Follow the leader')] : [])]);
      markEnd(nodes, began);
      await serve(nodes, run, { began, step: 'Stop', call: 'stop', wanted: 'stopped' });
      const leader = began.led ? await followLeader(nodes, run, began) : '';
      return `${began.member.name} is stopped.${leader}`;
    },
  };
}
