/** Stops a node and starts it again. */

import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { isSilentMember, isSilentPeer, type MemberStatus } from '../../monitoring/status/member-status.ts';
import { adviceWhileDown } from '../../monitoring/status/next-steps.ts';
import type { ActionKind, ActionOf } from './action-kind.ts';
import { waitForNodeCatchUp } from './catch-up.ts';
import type { ConsequenceDraft } from './draft.ts';
import { markLeaderStopped, hostStepName, setServiceState } from './node-service.ts';
import { estimatedRestartMs, estimatedRestartSeconds } from './on-node.ts';
import { nodeStopBehaviour } from './stops-node.ts';

export const nodeRestartAction: ActionKind<ActionOf<'nodeRestart'>> = {
  alias: 'reboot bounce cycle',
  ...nodeStopBehaviour('nodeRestart', {
    verb: 'restart',
    consequence(status, member, usual) {
      if (isMendedByRestart(status, member)) return mended(member, usual);
      const back = `${member.name} will be back in about ${estimatedRestartSeconds(status)} s.`;
      return { ...usual, warnings: [...usual.warnings, back], quorumBackMs: estimatedRestartMs(status) };
    },
    says: ({ name }) => `stop ${name}, then start it again`,
    async run(nodes, run, began) {
      run.announce([hostStepName(began, 'Restart'), hostStepName(began, 'Catch up')]);
      markLeaderStopped(nodes, began);
      await setServiceState(nodes, run, { began, step: 'Restart', call: 'restart', wanted: 'running' });
      return waitForNodeCatchUp(nodes, run, { began, exceptPid: began.member.service?.pid ?? null, what: 'restarted' });
    },
  }),
};

/** True if the node is stopped, or frozen for its peers too. A restart then costs nothing and brings the node back. */
function isMendedByRestart(status: ClusterStatus, member: MemberStatus): boolean {
  const { service, memberSlot, disabledBy } = member;
  if (disabledBy.length > 0) return false;
  if (service?.state === 'stopped') return adviceWhileDown(status, member, service.exitReason) === null;
  const asPeer = status.members.flatMap(
    ({ sample }) => sample?.peers.filter((peer) => peer.memberSlot === memberSlot) ?? [],
  );
  return isSilentMember(member) && asPeer.every((peer) => isSilentPeer(peer, status.cluster));
}

function mended(member: MemberStatus, { refusals, after: gone }: ConsequenceDraft): ConsequenceDraft {
  const alive = member.standing === 'voter' ? [...gone.alive, member.memberSlot].sort((a, b) => a - b) : gone.alive;
  const result = `${member.name} works again after it has restarted and caught up.`;
  return { refusals, warnings: [], result, after: { ...gone, alive } };
}
