/** Cuts links between nodes for a limited time. */
import { pluralize, formatDuration, formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { FaultOf, Link } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import { faultTtlSetting } from '../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { isolateMember } from '../../../shared/partitions.ts';
import { type FaultTraits, nodesExpectedToDropMessages } from '../../monitoring/faults/pure/fault-state.ts';
import { partitionTitle } from '../../monitoring/faults/pure/fault-title.ts';
import {
  type ClusterStatus,
  clusterStatusOf,
  leaderMember,
  memberNameLookup,
} from '../../monitoring/status/cluster-status.ts';
import { availabilityAt, type Connectivity, connectivityNow } from '../../monitoring/status/connectivity.ts';
import { CutLinks, reachableMembers } from '../../monitoring/status/links.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import type { OperationRun } from '../../state/operations/operations.ts';
import type { ChangeOutcome } from '../runner/change.ts';
import type { ActionKind, ActionOf, ActionDeps, FaultKind } from './action-kind.ts';
import type { ConsequenceDraft } from './draft.ts';
import { splitFaultTargets, whyCannotInject } from './holders.ts';
import { injectFault, describeFaultExpiry } from './inject.ts';
import { estimatedElectionMs, nodesNotDown, hostCommandPreview } from './on-node.ts';
import { VERIFY_FAULT_STEP, verifyPartition, whyPartitionUnverified } from './verify-partition.ts';

export const partitionAction: ActionKind<ActionOf<'partition'>> & FaultKind<'partition'> = {
  recordedAs: 'faultInject',
  title: ({ members }, { links }) => {
    const isolated = isolatedBy(links, members);
    return isolated ? `Isolate ${isolated.name}` : `Partition: ${partitionTitle(links, members)}`;
  },
  words: (status, { links, ttlMs }) => {
    const { clusterId, name } = status.cluster;
    const isolated = isolatedBy(links, status.members);
    const title = isolated ? `Isolate ${isolated.name}` : `Partition ${name}`;
    return {
      title: `${title} for ${formatDuration(ttlMs)}`,
      run: isolated ? title : 'Cut the links',
      targetId: isolated?.nodeId ?? clusterId,
      tone: 'fault',
    };
  },
  alias: 'isolate partition cut off disconnect network split',
  offers: (status) => {
    const { clusterId } = status.cluster;
    const slots = status.members.map(({ memberSlot }) => memberSlot);
    // With two nodes, isolating either cuts the same links.
    const nodes = slots.length > 2 ? nodesNotDown(status) : status.members.slice(1);
    return nodes
      .map(({ memberSlot }) => isolateMember(memberSlot, slots))
      .map((links) => ({ kind: 'partition', clusterId, links, ttlMs: faultTtlSetting.usual }));
  },
  consequence,
  nature: (fault, { members }) => natureOf(fault, members),
  run: cut,
};

function natureOf({ kind, links }: FaultOf<'partition'>, members: Parameters<typeof partitionTitle>[1]): FaultTraits {
  return { kind, links, pausesNodes: false, title: partitionTitle(links, members) };
}

async function cut(
  { faults: port }: ActionDeps,
  run: OperationRun,
  action: ActionOf<'partition'>,
): Promise<ChangeOutcome> {
  const { clusterId, links, ttlMs } = action;
  const observed = port.observed(clusterId);
  const { members } = clusterStatusOf(observed);
  const ends = members.filter(({ memberSlot }) =>
    links.some(({ from, to }) => from === memberSlot || to === memberSlot),
  );
  const { holders, idle } = splitFaultTargets(observed, ends);
  const alive = members.filter((one) => one.alive === true).map((one) => one.memberSlot);
  const biting = nodesExpectedToDropMessages(links, { holders: holders.map((one) => one.memberSlot), alive });
  const nodes = holders.filter((one) => biting.includes(one.memberSlot));
  const unproven = nodes.length === 0 ? whyPartitionUnverified(observed, idle) : null;
  const fault: FaultOf<'partition'> = { kind: 'partition', links: [...links] };
  const nature = natureOf(fault, members);
  return injectFault(port, run, {
    clusterId,
    fault,
    nature,
    ttlMs,
    holders,
    step: 'Set the deadline and cut the links',
    proofs: [VERIFY_FAULT_STEP],
    proven: async (faultId) => {
      const dropped = await verifyPartition(port, run, { faultId, nodes, unproven });
      const proof = unproven ? `. It is ${unproven}.` : `; ${pluralize(dropped, 'message')} already dropped.`;
      return `Cut ${pluralize(links.length, 'link')} on ${pluralize(holders.length, 'node')} (${nature.title})${proof}`;
    },
  });
}

/** The one node that is cut off from all others, both ways; undefined: the partition has a different shape. */
function isolatedBy(links: readonly Link[], members: readonly MemberStatus[]): MemberStatus | undefined {
  if (members.length < 3 || links.length !== 2 * (members.length - 1)) return undefined;
  return members.find(({ memberSlot }) => links.every(({ from, to }) => from === memberSlot || to === memberSlot));
}

function consequence(status: ClusterStatus, { links, ttlMs }: ActionOf<'partition'>): ConsequenceDraft {
  const now = connectivityNow(status);
  const after: Connectivity = { ...now, cut: [...now.cut, ...links] };
  const ends = status.members.filter((one) => links.some(({ from, to }) => [from, to].includes(one.memberSlot)));
  const { holders, idle } = splitFaultTargets(status, ends);
  return {
    refusals: partitionRefusals(status, links, holders),
    warnings: [
      ...leaderCutWarning(status, after),
      ...unfollowedWarning(status, after),
      ...idle.map(
        (one) =>
          `${one.name} ${whyCannotInject(status, one)} and cannot apply the fault; the other end of each link applies it.`,
      ),
    ],
    runs: holders.map((member) => {
      const dropped = droppedAt(links, member.memberSlot, status);
      return hostCommandPreview(
        status,
        member,
        `${member.name} sets the fault to expire in ${formatDuration(ttlMs)}, then drops ${dropped}`,
      );
    }),
    after,
    interruptionMs: leaderLosesQuorum(status, after) ? estimatedElectionMs(status) : 0,
    undo: describeFaultExpiry(ttlMs),
    actsIn: 'node',
    cutLinks: [...links],
  };
}

function partitionRefusals(status: ClusterStatus, links: readonly Link[], holders: readonly MemberStatus[]): string[] {
  const known = new Set(status.members.map((member) => member.memberSlot));
  const strange = links.filter(({ from, to }) => !known.has(from) || !known.has(to));
  if (strange.length > 0) return [`There is no member ${strange.map(({ from, to }) => `${from} → ${to}`).join(', ')}.`];
  if (links.some(({ from, to }) => from === to)) return ['A node cannot be cut off from itself.'];
  const holding = new Set(holders.map((member) => member.memberSlot));
  const loose = links.filter(({ from, to }) => !holding.has(from) && !holding.has(to));
  if (loose.length === 0) return [];
  return [
    `Cannot cut ${formatList(loose.map(({ from, to }) => `${memberNameLookup(status)(from)} → ${memberNameLookup(status)(to)}`))}: neither end is running and reachable.`,
  ];
}

function leaderLosesQuorum(status: ClusterStatus, after: Connectivity): boolean {
  const leader = status.leader?.memberSlot;
  return leader !== undefined && !availabilityAt(after, status.quorumSize).candidates.includes(leader);
}

function leaderCutWarning(status: ClusterStatus, after: Connectivity): string[] {
  if (!leaderLosesQuorum(status, after)) return [];
  const availability = availabilityAt(after, status.quorumSize);
  const names = status.members.filter((one) => availability.candidates.includes(one.memberSlot)).map((one) => one.name);
  if (names.length === 0) return [];
  const leader = leaderMember(status);
  return [
    `${leader?.name ?? 'The leader'} loses its quorum. Writes stop for about ${estimatedElectionMs(status)} ms, until ${formatList(names, 'or')} becomes the leader.`,
  ];
}

/** Names the running members that will stop working. Members that reach the leader through other nodes keep up. */
function unfollowedWarning(status: ClusterStatus, after: Connectivity): string[] {
  const { leader, working } = availabilityAt(after, status.quorumSize);
  if (leader === null) return [];
  const links = new CutLinks(after.cut);
  const connected = new Set([leader]);
  for (const one of connected) for (const other of reachableMembers(one, after.alive, links)) connected.add(other);
  const idle = after.alive.filter((slot) => !working.includes(slot));
  const sentence = (slots: number[], ofOne: string, ofSeveral: string): string[] => {
    const names = formatList(slots.map(memberNameLookup(status)));
    return slots.length === 0 ? [] : [`${names} ${slots.length === 1 ? ofOne : ofSeveral}`];
  };
  const relayed = idle.filter((slot) => connected.has(slot));
  const alone = idle.filter((slot) => !connected.has(slot));
  return [
    ...sentence(alone, 'falls behind until the partition heals.', 'fall behind until the partition heals.'),
    ...sentence(
      relayed,
      'is cut off from the leader until the partition heals, but keeps up through other nodes.',
      'are cut off from the leader until the partition heals, but keep up through other nodes.',
    ),
  ];
}

function droppedAt(links: readonly Link[], self: number, status: ClusterStatus): string {
  const names = (slots: number[]) => formatList(slots.map(memberNameLookup(status)));
  const out = links.filter((link) => link.from === self).map((link) => link.to);
  const into = links.filter((link) => link.to === self).map((link) => link.from);
  const parts = [
    ...(out.length > 0 ? [`messages to ${names(out)}`] : []),
    ...(into.length > 0 ? [`messages from ${names(into)}`] : []),
  ];
  return parts.join(' and ');
}
