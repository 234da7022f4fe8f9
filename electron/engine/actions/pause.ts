/** Pauses a node's process for a while, as on a host that hangs. Then the process resumes. */
import { LONGEST_PAUSE_MS } from '../../../cluster-node/contract/fault.ts';
import type { FaultNature } from '../faults/pure/fault-state.ts';
import { type Advice } from '../status/advice.ts';
import { courseNow } from '../status/connectivity.ts';
import type { MemberPicture, Picture } from '../status/cluster-status.ts';
import type { ActionKind, ActionOf, FaultKind } from './action-kind.ts';
import { seconds } from './faults/lease-words.ts';
import { whyIdle } from './holders.ts';
import { injectFault } from './inject.ts';
import { followLeader } from './next-leader.ts';
import * as course from './on-node.ts';
import { beginning, isServiceWork, markEnd, whole } from './node-service.ts';

/** Short enough for both places. */
const PAUSED_MS = 10_000;

export const pause: ActionKind<ActionOf<'pause'>> & FaultKind<'pause'> = {
  recordedAs: 'faultInject',
  title: (picture, { nodeId }) => `Pause ${course.nameOf(picture, nodeId)}`,
  words: (picture, { nodeId, ttlMs }) => ({
    title: `Pause ${course.nameOf(picture, nodeId)} for ${seconds(ttlMs)}`,
    tone: 'fault',
  }),
  alias: 'freeze hang suspend sigstop halt',
  offers: (picture) => {
    const { clusterId } = picture.situation.cluster;
    const running = course.nodesThatAre(picture, 'leader', 'follower', 'candidate', 'minority');
    return running.map(({ nodeId }) => ({ kind: 'pause', clusterId, nodeId, ttlMs: PAUSED_MS }));
  },
  already: ({ members }, { nodeId }) => {
    const member = members.find((one) => one.nodeId === nodeId);
    return member?.pausedBy ? `${member.name} is paused` : null;
  },
  consequence: (picture, { nodeId, ttlMs }) =>
    course.onNode(picture, nodeId, (member) => {
      const { name, service, memberSlot } = member;
      const after = course.goneFrom(courseNow(picture), memberSlot);
      return {
        refusals: refusals(picture, member, ttlMs),
        warnings: [
          ...course.leaderWarning(picture, member, after),
          `Connections to ${name} stay open, but it answers nothing for ${seconds(ttlMs)}.`,
        ],
        runs: [
          course.runsOn(picture, member, `arm the end in ${seconds(ttlMs)}, then kill -STOP ${service?.pid} (${name})`),
        ],
        after,
        interruptionMs: course.interruptionMs(picture, member),
        quorumBackMs: ttlMs + course.electionMs(picture),
        undo: `Heal it. Its host resumes ${name} after ${seconds(ttlMs)}, with or without this console.`,
      };
    }),
  clashesWith: ({ nodeId }, running) => isServiceWork(running, [nodeId]),
  nature: (_, { nodeId, members }) => natureOf(members.find((one) => one.nodeId === nodeId)?.name ?? nodeId),
  run: async ({ nodes, faults }, run, action) => {
    const { clusterId, ttlMs } = action;
    const began = beginning(nodes, action);
    const { member, led } = began;
    return injectFault(faults, run, {
      clusterId,
      fault: { kind: 'pause' },
      nature: natureOf(member.name),
      ttlMs,
      holders: [member],
      step: 'Set the deadline and stop the process',
      proofs: led ? [whole('Follow the leader')] : [],
      proven: async () => {
        // The pause begins only now, because starting the process that ends it took some time.
        markEnd(nodes, began);
        const otherwise = ' No other node leads: writes wait until it resumes.';
        const leader = led ? await followLeader(nodes, run, began, { withinMs: ttlMs, otherwise }) : '';
        return `${member.name} is paused and resumes after ${seconds(ttlMs)}.${leader}`;
      },
    });
  },
};

function natureOf(name: string): FaultNature {
  return { kind: 'pause', links: [], pausesNodes: true, title: `${name} (paused)` };
}

function refusals(picture: Picture, member: MemberPicture, ttlMs: number): Advice[] {
  const { cluster } = picture.situation;
  if (member.alive !== true) return [`${member.name} ${whyIdle(picture.situation, member)}, so it cannot be paused.`];
  const longestMs = LONGEST_PAUSE_MS[cluster.place];
  if (ttlMs > longestMs)
    return [
      `On ${cluster.name} a pause may last ${seconds(longestMs)} at most: systemd restarts a node that stands still for longer.`,
    ];
  return course.unaskable(picture, member);
}
