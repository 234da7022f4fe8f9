/** Stops a node and starts it again. */
import { connectivityNow } from '../status/connectivity.ts';
import type { ActionKind, ActionOf } from './action-kind.ts';
import { catchUp } from './catch-up.ts';
import { beginning, isServiceWork, markEnd, onHost, serve } from './node-service.ts';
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
      const after = goneFrom(connectivityNow(status), member.memberSlot);
      return {
        refusals: unaskable(status, member),
        warnings: [
          ...leaderWarning(status, member, after),
          `${member.name} is back after about ${backSeconds(status)} s; until then the cluster tolerates fewer failures.`,
        ],
        runs: [runsOn(status, member, `stop ${member.name}, then start it again`)],
        after,
        interruptionMs: interruptionMs(status, member),
        quorumBackMs: backMs(status),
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
