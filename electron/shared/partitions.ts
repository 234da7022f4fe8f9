/**
 * Typical partitions as directed links between member slots, for the console, the command line and drills. Names follow
 * Jepsen's nemeses and Ng et al., "Omni-Paxos: Breaking the Barriers of Partial Connectivity", 2023.
 */

import { formatList } from '../../cluster-node/shared/contract/common/wording.ts';
import type { Link } from '../../cluster-node/shared/contract/faults/fault.ts';

/** All links between members of different groups, in both directions. Members without a group keep their links. */
export function linksBetweenGroups(groups: readonly (readonly number[])[]): Link[] {
  return groups.flatMap((group, at) =>
    groups.flatMap((other, otherAt) =>
      at === otherAt ? [] : group.flatMap((from) => other.map((to) => ({ from, to }))),
    ),
  );
}

/** "node-3 cut off from node-1 and node-2". `isCut` false: the links between the groups are only impaired. */
export function partitionGroupsTitle(groups: readonly (readonly string[])[], isCut = true): string {
  const [smaller = [], larger = []] = groups.toSorted((a, b) => a.length - b.length);
  if (groups.length === 2)
    return isCut
      ? `${formatList(smaller)} cut off from ${formatList(larger)}`
      : `the links that connect ${formatList(smaller)} to ${formatList(larger)}`;
  if (groups.every(({ length }) => length === 1)) return isCut ? 'each node cut off from all others' : 'all links';
  const all = groups.map((group) => formatList(group)).join('; ');
  return isCut
    ? `${groups.length} groups cut off from each other (${all})`
    : `the links between ${groups.length} groups (${all})`;
}

/** Cuts one member off from all others. */
export function isolateMember(one: number, members: readonly number[]): Link[] {
  return linksBetweenGroups([[one], members.filter((member) => member !== one)]);
}

/** Two halves. If the number is odd, the first one is larger. */
export function halvesPartition(members: readonly number[]): Link[] {
  const middle = Math.ceil(members.length / 2);
  return linksBetweenGroups([members.slice(0, middle), members.slice(middle)]);
}

/** Puts the leader into the largest possible minority. */
export function leaderMinorityPartition(leader: number, members: readonly number[]): Link[] {
  const others = members.filter((member) => member !== leader);
  const company = Math.ceil(members.length / 2) - 2;
  return linksBetweenGroups([[leader, ...others.slice(0, Math.max(0, company))], others.slice(Math.max(0, company))]);
}

/** Two halves. Only `over` still reaches both. */
export function bridgePartition(over: number, members: readonly number[]): Link[] {
  return halvesPartition(members.filter((member) => member !== over));
}

/** Each member reaches a different majority: its nearest neighbours on a ring. */
export function majoritiesRingPartition(members: readonly number[]): Link[] {
  const count = members.length;
  const reach = Math.ceil(Math.floor(count / 2) / 2);
  return members.flatMap((from, at) =>
    members.flatMap((to, otherAt) => {
      const apart = Math.min((at - otherAt + count) % count, (otherAt - at + count) % count);
      return apart > reach ? [{ from, to }] : [];
    }),
  );
}

/** Messages from `from` are dropped. It still receives those of the others. */
export function cutOutgoingLinks(from: number, members: readonly number[]): Link[] {
  return members.filter((member) => member !== from).map((to) => ({ from, to }));
}

/** Messages to `to` are dropped. The others still receive its own. */
export function cutIncomingLinks(to: number, members: readonly number[]): Link[] {
  return members.filter((member) => member !== to).map((from) => ({ from, to }));
}

/** Each member reaches only its neighbours in the list. */
export function chainPartition(members: readonly number[]): Link[] {
  return members.flatMap((from, at) =>
    members.filter((_, otherAt) => Math.abs(at - otherAt) > 1).map((to) => ({ from, to })),
  );
}

interface Layout {
  readonly members: readonly number[];
  /** null: none is known. */
  readonly leader: number | null;
  /** The members that the partition is about. They keep their links to each other. */
  readonly targets?: readonly number[];
}

const NO_LEADER = 'no leader is known';

function othersOf({ members, targets = [] }: Layout): number[] {
  return members.filter((member) => !targets.includes(member));
}

/** A shape that needs targets. Without any, it is about the leader. */
function around(shape: (targets: readonly number[], others: readonly number[]) => Link[]) {
  return (layout: Layout) => {
    const targets = layout.targets ?? (layout.leader === null ? null : [layout.leader]);
    return targets === null ? NO_LEADER : shape(targets, othersOf({ ...layout, targets }));
  };
}

const shapes = {
  isolate: around((targets, others) => linksBetweenGroups([targets, others])),
  mute: around((targets, others) => targets.flatMap((target) => cutOutgoingLinks(target, others))),
  deafen: around((targets, others) => targets.flatMap((target) => cutIncomingLinks(target, others))),
  /** Targets fill the smaller half first. */
  halves: (layout) => halvesPartition([...othersOf(layout), ...(layout.targets ?? [])]),
  'leader-in-minority': ({ members, leader }) =>
    leader === null ? NO_LEADER : leaderMinorityPartition(leader, members),
  bridge: around((_, others) => halvesPartition(others)),
  ring: ({ members }) => majoritiesRingPartition(members),
  /** The chain begins with the targets. */
  chain: (layout) => chainPartition([...(layout.targets ?? []), ...othersOf(layout)]),
  all: ({ members }) => linksBetweenGroups(members.map((member) => [member])),
} satisfies Record<string, (layout: Layout) => Link[] | string>;

export type PartitionName = keyof typeof shapes;
export const partitionNames = Object.keys(shapes) as PartitionName[];

/** The links of a partition, or a sentence that says why there are none. */
export function namedPartition(name: PartitionName, layout: Layout): Link[] | string {
  const links = shapes[name](layout);
  if (links.length > 0) return links;
  const count = layout.members.length;
  if (count > 1 && othersOf(layout).length === 0) return 'all nodes are targets, so none is left for the other side';
  return `${count === 1 ? '1 node is' : `${count} nodes are`} too few for this`;
}

/** Groups of nodes that hear each other in both directions, directly or through others. Sorted by member slot. */
export function connectedGroups(slots: readonly number[], cut: readonly Link[]): number[][] {
  const gone = new Set(cut.flatMap(({ from, to }) => [`${from}>${to}`, `${to}>${from}`]));
  const left = new Set(slots);
  const groups: number[][] = [];
  for (const start of slots) {
    if (!left.delete(start)) continue;
    const group = [start];
    for (let at = 0; at < group.length; at += 1)
      for (const slot of left)
        if (!gone.has(`${group[at]}>${slot}`)) {
          left.delete(slot);
          group.push(slot);
        }
    groups.push(group.sort((a, b) => a - b));
  }
  return groups;
}
