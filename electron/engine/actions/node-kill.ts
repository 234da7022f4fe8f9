/** Kills a node's process with SIGKILL. Its supervisor or systemd restarts it. */
import { courseNow } from '../status/connectivity.ts';
import type { ActionKind, ActionOf } from './action-kind.ts';
import { catchUp } from './catch-up.ts';
import {
  backMs,
  backSeconds,
  goneFrom,
  interruptionMs,
  leaderWarning,
  nameOf,
  nodesNotDown,
  onNode,
  runsOn,
  unaskable,
} from './on-node.ts';
import { beginning, markEnd, onHost, orUnknown } from './node-service.ts';

export const nodeKill: ActionKind<ActionOf<'nodeKill'>> = {
  recordedAs: 'nodeKill',
  title: (picture, { nodeId }) => `Kill ${nameOf(picture, nodeId)}`,
  words: (picture, { nodeId }) => ({ title: `Kill ${nameOf(picture, nodeId)} with SIGKILL` }),
  alias: 'crash sigkill terminate',
  offers: (picture) => {
    const { clusterId } = picture.situation.cluster;
    return nodesNotDown(picture).map(({ nodeId }) => ({ kind: 'nodeKill', clusterId, nodeId }));
  },
  consequence: (picture, { nodeId }) =>
    onNode(picture, nodeId, (member) => {
      const { name, service } = member;
      const after = goneFrom(courseNow(picture), member.memberSlot);
      const dead = member.fresh && service?.pid == null;
      return {
        refusals: [...unaskable(picture, member), ...(dead ? [`${name} has no process to kill.`] : [])],
        warnings: [
          ...leaderWarning(picture, member, after),
          `The supervisor of ${name} restarts it automatically. It is back after about ${backSeconds(picture)} s; until then the cluster tolerates fewer failures.`,
        ],
        runs: [runsOn(picture, member, `kill -9 ${service?.pid ?? ''} (${name})`.replace('  ', ' '))],
        after,
        interruptionMs: interruptionMs(picture, member),
        quorumBackMs: backMs(picture),
        undo: null,
      };
    }),
  run: async ({ nodes }, run, action) => {
    const began = beginning(nodes, action);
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
