/** Stops a node and starts it again. */
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { connectivityNow } from '../../monitoring/status/connectivity.ts';
import { isSilent, isSilentPeer, type MemberStatus } from '../../monitoring/status/member-status.ts';
import { adviceWhileDown } from '../../monitoring/status/next-steps.ts';
import type { ActionKind, ActionOf, ActionStep } from './action-kind.ts';
import { catchUp } from './catch-up.ts';
import type { Draft } from './draft.ts';
import { beginning, markEnd, onHost, serve } from './node-service.ts';
import {
  backMs,
  backSeconds,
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

export const nodeRestart: ActionKind<ActionOf<'nodeRestart'>> = {
  recordedAs: 'nodeRestart',
  title: (status, { nodeId }) => `Restart ${nameOf(status, nodeId)}`,
  alias: 'reboot bounce cycle',
  offers: (status) => {
    const { clusterId } = status.cluster;
    return nodesNotDown(status).map(({ nodeId }) => ({ kind: 'nodeRestart', clusterId, nodeId }));
  },
  consequence: (status, { nodeId }) =>
    onNode(status, nodeId, (member) => {
      if (isMendedByRestart(status, member)) return mended(status, member);
      const after = goneFrom(connectivityNow(status), member.memberSlot);
      return {
        refusals: unaskable(status, member),
        warnings: [
          ...leaderWarning(status, member, after),
          `${member.name} is back after about ${backSeconds(status)} s; until then the cluster tolerates fewer failures.`,
        ],
        after,
        stopsVoter: true,
        interruptionMs: interruptionMs(status, member),
        quorumBackMs: backMs(status),
        undo: null,
      };
    }),
  steps: (status, { nodeId }) => nodeWithId(status, nodeId).map((member) => restartStep(status, member)),
};

function restartStep(status: ClusterStatus, member: MemberStatus): ActionStep {
  const { nodeId } = member;
  return {
    title: 'Restart the node',
    says: [runsOn(status, member, `stop ${member.name}, then start it again`)],
    stops: { nodeId, verb: 'restart' },
    async run({ nodes }, run) {
      const began = beginning(nodes, { clusterId: status.cluster.clusterId, nodeId });
      run.announce([onHost(began, 'Restart'), onHost(began, 'Catch up')]);
      markEnd(nodes, began);
      await serve(nodes, run, { began, step: 'Restart', call: 'restart', wanted: 'running' });
      return catchUp(nodes, run, { began, exceptPid: began.member.service?.pid ?? null, what: 'restarted' });
    },
  };
}

/** It is frozen for its peers too, or merely stopped. So the cluster has nothing more to lose, and gets it back. */
function isMendedByRestart(status: ClusterStatus, member: MemberStatus): boolean {
  const { service, memberSlot, disabledBy } = member;
  if (disabledBy.length > 0) return false;
  if (service?.state === 'stopped') return adviceWhileDown(status, member, service.exitReason) === null;
  const asPeer = status.members.flatMap(
    ({ sample }) => sample?.peers.filter((peer) => peer.memberSlot === memberSlot) ?? [],
  );
  return isSilent(member) && asPeer.every((peer) => isSilentPeer(peer, status.cluster));
}

function mended(status: ClusterStatus, member: MemberStatus): Draft {
  const gone = goneFrom(connectivityNow(status), member.memberSlot);
  const alive = member.standing === 'voter' ? [...gone.alive, member.memberSlot].sort((a, b) => a - b) : gone.alive;
  return {
    refusals: unaskable(status, member),
    warnings: [],
    result: `${member.name} works again after it has restarted and caught up.`,
    after: { ...gone, alive },
    interruptionMs: 0,
    quorumBackMs: null,
    undo: null,
  };
}
