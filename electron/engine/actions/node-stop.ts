/** Stops a node gracefully. It stays stopped. */
import { courseNow } from '../status/connectivity.ts';
import type { ActionKind, ActionOf } from './action-kind.ts';
import { followLeader } from './next-leader.ts';
import { goneFrom, interruptionMs, leaderWarning, nameOf, nodesNotDown, onNode, runsOn, unaskable } from './on-node.ts';
import { beginning, isServiceWork, markEnd, onHost, serve, whole } from './node-service.ts';

export const nodeStop: ActionKind<ActionOf<'nodeStop'>> = {
  recordedAs: 'nodeStop',
  title: (picture, { nodeId }) => `Stop ${nameOf(picture, nodeId)}`,
  alias: 'shutdown shut down halt pause',
  offers: (picture) => {
    const { clusterId } = picture.situation.cluster;
    return nodesNotDown(picture).map(({ nodeId }) => ({ kind: 'nodeStop', clusterId, nodeId }));
  },
  already: ({ members }, { nodeId }) => {
    const member = members.find((one) => one.nodeId === nodeId);
    return member?.service?.state === 'stopped' ? `${member.name} is stopped` : null;
  },
  consequence: (picture, { nodeId }) =>
    onNode(picture, nodeId, (member) => {
      const after = goneFrom(courseNow(picture), member.memberSlot);
      return {
        refusals: unaskable(picture, member),
        warnings: leaderWarning(picture, member, after),
        runs: [runsOn(picture, member, `stop ${member.name} and its supervisor; its data stays`)],
        after,
        interruptionMs: interruptionMs(picture, member),
        quorumBackMs: null,
        undo: `Start ${member.name}.`,
      };
    }),
  clashesWith: ({ nodeId }, running) => isServiceWork(running, [nodeId]),
  run: async ({ nodes }, run, action) => {
    const began = beginning(nodes, action);
    run.announce([onHost(began, 'Stop'), ...(began.led ? [whole('Follow the leader')] : [])]);
    markEnd(nodes, began);
    await serve(nodes, run, { began, step: 'Stop', call: 'stop', wanted: 'stopped' });
    const leader = began.led ? await followLeader(nodes, run, began) : '';
    return `${began.member.name} is stopped.${leader}`;
  },
};
