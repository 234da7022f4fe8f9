/** What a step of a drill can do. One entry each: most are one of the actions that an operator has as well. */
import type { Link } from '../../../../cluster-node/contract/fault.ts';
import type { Action } from '../../../contract/actions.ts';
import type { Random } from '../../checker/random.ts';
import * as partitions from '../../../contract/partitions.ts';
import type { MemberPicture, Picture } from '../../picture/picture.ts';
import { parseDuration } from './duration.ts';

/** The cluster when the step begins. */
export interface Moment {
  readonly picture: Picture;
  readonly random: Random;
}

export interface StepKind {
  /** Whether it is a fault, which says how long it lasts. */
  readonly lasts: boolean;
  /** What is wrong with what the file says; null: nothing. */
  flawOf(of: string): string | null;
  /** The action that it is, or a sentence why there is none now; left out: drills do it themselves (run-drill.ts). */
  actionOf?(moment: Moment, of: string, lastsMs: number): Action | string;
}

const MAX_WAIT_MS = 3_600_000;

const SHAPES = {
  halves: partitions.halves,
  ring: partitions.majoritiesRing,
  'leader in the minority': (members: readonly number[], leader: number) =>
    partitions.leaderInMinority(leader, members),
  bridge: (members: readonly number[], leader: number) => partitions.bridge(leader, members),
} as const satisfies Record<string, (members: readonly number[], leader: number) => Link[]>;

const isTarget = (of: string) => (of === '' ? 'say whom: leader, follower, any, or the name of a node.' : null);
const oneOf = (known: readonly string[]) => (of: string) =>
  known.includes(of) ? null : `"${of}" is not known here. Known: ${known.join(', ')}.`;
const isTime = (of: string) => {
  const duration = parseDuration(of);
  if (duration === null) return 'say a time such as "3 s", or "2 to 5 s" to draw one.';
  return duration.toMs > MAX_WAIT_MS ? 'a step waits for one hour at most.' : null;
};

export const stepKinds = {
  wait: { lasts: false, flawOf: isTime },
  until: { lasts: false, flawOf: oneOf(['writes']) },
  isolate: cutting(partitions.isolate),
  mute: cutting(partitions.mute),
  cut: {
    lasts: true,
    flawOf: oneOf(Object.keys(SHAPES)),
    actionOf: ({ picture }, of, ttlMs) => {
      const { leader, voters } = picture;
      if (leader === null) return 'nobody is known to lead';
      return partitionOf(picture, SHAPES[of as keyof typeof SHAPES](voters, leader.memberSlot), ttlMs);
    },
  },
  pause: {
    lasts: true,
    flawOf: isTarget,
    actionOf: (moment, of, ttlMs) => {
      const target = targetOf(moment, of);
      if (typeof target === 'string') return target;
      return { kind: 'pause', clusterId: clusterOf(moment.picture), nodeId: target.nodeId, ttlMs };
    },
  },
  kill: onOne('nodeKill'),
  restart: onOne('nodeRestart'),
  failover: {
    lasts: false,
    flawOf: isTarget,
    actionOf: (moment, of) => {
      const target = targetOf(moment, of);
      if (typeof target === 'string') return target;
      return { kind: 'failover', clusterId: clusterOf(moment.picture), target: target.nodeId };
    },
  },
  heal: {
    lasts: false,
    flawOf: oneOf(['all']),
    actionOf: ({ picture }) => ({ kind: 'healAll', clusterId: clusterOf(picture) }),
  },
} as const satisfies Record<string, StepKind>;

function cutting(links: (one: number, members: readonly number[]) => Link[]): StepKind {
  return {
    lasts: true,
    flawOf: isTarget,
    actionOf: (moment, of, ttlMs) => {
      const target = targetOf(moment, of);
      if (typeof target === 'string') return target;
      const { picture } = moment;
      const slots = picture.members.map(({ memberSlot }) => memberSlot);
      return partitionOf(picture, links(target.memberSlot, slots), ttlMs);
    },
  };
}

function onOne(kind: 'nodeKill' | 'nodeRestart'): StepKind {
  return {
    lasts: false,
    flawOf: isTarget,
    actionOf: (moment, of) => {
      const target = targetOf(moment, of);
      if (typeof target === 'string') return target;
      return { kind, clusterId: clusterOf(moment.picture), nodeId: target.nodeId };
    },
  };
}

function partitionOf(picture: Picture, links: Link[], ttlMs: number): Action | string {
  if (links.length === 0) return `${picture.members.length} nodes are too few for this`;
  return { kind: 'partition', clusterId: clusterOf(picture), links, ttlMs };
}

/** A node by its role or its name; a sentence: there is none. */
function targetOf({ picture, random }: Moment, of: string): MemberPicture | string {
  const running = picture.members.filter(({ alive }) => alive === true);
  const leads = ({ memberSlot }: MemberPicture) => memberSlot === picture.leader?.memberSlot;
  const named = picture.members.find(({ name }) => name === of);
  if (named !== undefined) return named;
  if (of === 'leader') return running.find(leads) ?? 'nobody is known to lead';
  const choices = of === 'any' ? running : of === 'follower' ? running.filter((one) => !leads(one)) : null;
  if (choices === null) return `there is no node "${of}"; roles are leader, follower and any`;
  return choices.length === 0 ? 'no such node runs' : random.pick(choices);
}

function clusterOf({ situation }: Picture): string {
  return situation.cluster.clusterId;
}
