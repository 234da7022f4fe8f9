/** Stops a node and starts it again. */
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
import { beginning, isServiceWork, markEnd, onHost, serve } from './node-service.ts';

export const nodeRestart: ActionKind<ActionOf<'nodeRestart'>> = {
  recordedAs: 'nodeRestart',
  title: (picture, { nodeId }) => `Restart ${nameOf(picture, nodeId)}`,
  alias: 'reboot bounce cycle',
  offers: (picture) => {
    const { clusterId } = picture.situation.cluster;
    return nodesNotDown(picture).map(({ nodeId }) => ({ kind: 'nodeRestart', clusterId, nodeId }));
  },
  consequence: (picture, { nodeId }) =>
    onNode(picture, nodeId, (member) => {
      const after = goneFrom(courseNow(picture), member.memberSlot);
      return {
        refusals: unaskable(picture, member),
        warnings: [
          ...leaderWarning(picture, member, after),
          `${member.name} is back after about ${backSeconds(picture)} s; until then the cluster tolerates fewer failures.`,
        ],
        runs: [runsOn(picture, member, `stop ${member.name}, then start it again`)],
        after,
        interruptionMs: interruptionMs(picture, member),
        quorumBackMs: backMs(picture),
        undo: null,
      };
    }),
  clashesWith: ({ nodeId }, running) => isServiceWork(running, [nodeId]),
  run: async ({ nodes }, run, action) => {
    const began = beginning(nodes, action);
    run.announce([onHost(began, 'Restart'), onHost(began, 'Catch up')]);
    markEnd(nodes, began);
    await serve(nodes, run, { began, step: 'Restart', call: 'restart', wanted: 'running' });
    return catchUp(nodes, run, { began, exceptPid: began.member.service?.pid ?? null, what: 'restarted' });
  },
};
