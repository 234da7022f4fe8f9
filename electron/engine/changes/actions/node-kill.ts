/** Kills a node's process with SIGKILL. Its supervisor or systemd restarts it. */
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { connectivityNow } from '../../monitoring/status/connectivity.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import type { ActionKind, ActionOf, ActionStep } from './action-kind.ts';
import { catchUp } from './catch-up.ts';
import { beginning, markEnd, onHost, orUnknown } from './node-service.ts';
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

export const nodeKill: ActionKind<ActionOf<'nodeKill'>> = {
  recordedAs: 'nodeKill',
  title: (status, { nodeId }) => `Kill ${nameOf(status, nodeId)}`,
  words: (status, { nodeId }) => ({ title: `Kill ${nameOf(status, nodeId)} with SIGKILL` }),
  alias: 'crash sigkill terminate',
  offers: (status) => {
    const { clusterId } = status.cluster;
    return nodesNotDown(status).map(({ nodeId }) => ({ kind: 'nodeKill', clusterId, nodeId }));
  },
  consequence: (status, { nodeId }) =>
    onNode(status, nodeId, (member) => {
      const { name, service } = member;
      const after = goneFrom(connectivityNow(status), member.memberSlot);
      const dead = member.fresh && service?.state !== 'unknown' && service?.pid == null;
      return {
        refusals: [...unaskable(status, member), ...(dead ? [`${name} has no process to kill.`] : [])],
        warnings: [
          ...leaderWarning(status, member, after),
          `The supervisor of ${name} restarts it automatically. It is back after about ${backSeconds(status)} s; until then the cluster tolerates fewer failures.`,
        ],
        after,
        stopsVoter: true,
        interruptionMs: interruptionMs(status, member),
        quorumBackMs: backMs(status),
        undo: null,
      };
    }),
  steps: (status, { nodeId }) => nodeWithId(status, nodeId).map((member) => killStep(status, member)),
};

function killStep(status: ClusterStatus, member: MemberStatus): ActionStep {
  const { nodeId } = member;
  return {
    title: 'Kill the node',
    says: [runsOn(status, member, `kill -9 ${member.service?.pid ?? ''} (${member.name})`.replace('  ', ' '))],
    stops: { nodeId, verb: 'kill' },
    async run({ nodes }, run) {
      const began = beginning(nodes, { clusterId: status.cluster.clusterId, nodeId });
      const { hostId, service } = began.member;
      run.announce([onHost(began, 'Kill'), onHost(began, 'Catch up')]);
      let killedPid = service?.pid ?? null;
      await run.step(onHost(began, 'Kill'), async () => {
        markEnd(nodes, began);
        const answer = await orUnknown(() => nodes.agents.call(hostId, 'kill', { nodeId: began.nodeId }));
        if (answer === 'unknown') return { state: 'unknown', detail: 'no answer; checking what is running now' };
        killedPid = answer.killedPid;
        return { state: 'succeeded', detail: `process ${answer.killedPid} killed` };
      });
      return catchUp(nodes, run, { began, exceptPid: killedPid, what: 'was killed and restarted' });
    },
  };
}
