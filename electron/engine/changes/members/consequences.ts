/** Computes from current observations how a change of members affects the quorum, and what prevents it. Pure. */
import { majorityOf } from '../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { clientEndpointOf } from '../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { Labels } from '../../../contract/model/labels.ts';
import { type MembershipChange, type QuorumAtStage, warningsDuringChange } from '../../../contract/changes/members.ts';
import { type ClusterStatus, isServing, memberById } from '../../monitoring/status/cluster-status.ts';
import { emptyLeaderSiteWarning } from '../../monitoring/status/leader-site.ts';
import { lostQuorumAdvice } from '../../monitoring/status/lost-quorum.ts';
import { maintenanceCautions } from '../../monitoring/status/maintenance.ts';
import { adviceWhileDown, nextStepsOf } from '../../monitoring/status/next-steps.ts';
import { describeHangingDisks } from '../../monitoring/status/node-words.ts';
import {
  type LabelledVoter,
  labelledVoters,
  domainLossWarnings,
  domainToleranceOf,
} from '../../monitoring/status/survival.ts';
import { type Advice, advice, joinAdvice, remediesOf } from '../../state/failures/pure/advice.ts';
import { isRunningRival } from '../../state/store/pure/generation-order.ts';
import type { StoredMember } from '../../state/store/records.ts';
import { consentOf } from '../runner/consent.ts';
import { memberPortsDiffer } from './newcomer.ts';

const IN_USE_WITHIN_MS = 60_000;

export interface MembershipChangeContext {
  readonly change: MembershipChange;
  readonly status: ClusterStatus;
  /** The member that leaves or moves. null: a node is only added. */
  readonly member: StoredMember | null;
  /** The new node of an earlier attempt. null: there is none. */
  readonly begun: StoredMember | null;
  /** Names of the host that gets a node, and of the host on which a node leaves or moves. null: there is none. */
  readonly hosts: { readonly coming: string | null; readonly present: string | null };
  /** Further changes follow, so rack and site placement is not checked after this change. */
  readonly isOneOfSeveral?: boolean;
  /** The labels of the host that gets a node. */
  readonly comingLabels?: Labels | undefined;
  /** Reasons against the new node's host. */
  readonly unfit: readonly Advice[];
  /** Warnings about that host, and about the data of the node that leaves. */
  readonly doubts?: readonly Advice[];
}

export function membershipConsequencesOf(input: MembershipChangeContext) {
  const quorums = quorumsOf(input);
  const worst = Math.min(...quorums.map(({ tolerates }) => tolerates));
  const isMove = input.change.kind === 'move';
  const stopsWrites = isMove && worst < 0;
  const serving = input.status.working.filter((slot) => slot !== input.member?.memberSlot);
  const voters = votersAfter(input);
  const survival = isMove ? [] : domainToleranceOf(voters);
  const placing = [
    ...domainLossWarnings(survival, 'Afterwards'),
    ...emptyLeaderSiteWarning(input.status.cluster.settings?.leaderSite, voters),
  ];
  return {
    title: titleOf(input),
    refusals: [
      ...input.unfit,
      ...lateOptions(input),
      ...refusalsOf(input, quorums),
      ...besideMaintenance(input, quorums),
    ],
    warnings: [...warningsOf(input, quorums), ...(input.isOneOfSeveral ? [] : placing)],
    survival,
    quorums,
    stopsWrites,
    consent: consentOf(input.status, { outage: stopsWrites, serving }),
  };
}

function votersAfter({ change, status, member, begun, hosts, comingLabels }: MembershipChangeContext): LabelledVoter[] {
  const others = new Set([change.kind === 'move' ? null : member, begun].map((one) => one?.memberSlot));
  const staying = labelledVoters(status).filter(({ memberSlot }) => !others.has(memberSlot));
  return hosts.coming === null ? staying : [...staying, { name: hosts.coming, labels: comingLabels, works: true }];
}

function titleOf({ change, status, member, hosts }: MembershipChangeContext): string {
  const { name } = status.cluster;
  const who = member?.name ?? 'a node';
  switch (change.kind) {
    case 'add':
      return `Add a node on ${hosts.coming} to ${name}`;
    case 'remove':
      return `Remove ${who} from ${name}`;
    case 'replace':
      return isInPlaceReplacement(change, member)
        ? `Replace ${who} of ${name} by a new node on its own host ${hosts.coming}`
        : `Replace ${who} of ${name} by a node on ${hosts.coming}`;
    case 'move':
      return `Move the data of ${who} of ${name}`;
  }
}

function quorumsOf(input: MembershipChangeContext): QuorumAtStage[] {
  const { change, status, member } = input;
  const voters = status.voters.length;
  const working = status.working.length;
  const votes = member !== null && !member.isLeaving && status.voters.includes(member.memberSlot) ? 1 : 0;
  const works = member !== null && status.working.includes(member.memberSlot) ? 1 : 0;
  const at = (when: QuorumAtStage['when'], counts: { voters: number; working: number }): QuorumAtStage => {
    const size = majorityOf(counts.voters);
    return { when, ...counts, size, tolerates: counts.working - size };
  };
  const now = at('now', { voters, working });
  const without = { voters: voters - votes, working: working - works };
  const more = { voters: without.voters + 1, working: without.working + 1 };
  switch (change.kind) {
    case 'add':
      return [now, at('after', { voters: voters + 1, working: working + 1 })];
    case 'remove':
      return [now, at('after', without)];
    case 'replace': {
      const both = { voters: voters + 1, working: working + 1 };
      return [now, at('during', replacesOnlyVoter(input) ? both : without), at('after', more)];
    }
    case 'move':
      return [
        now,
        at('during', { voters, working: working - works }),
        at('after', { voters, working: working - works + votes }),
      ];
  }
}

function refusalsOf(input: MembershipChangeContext, quorums: readonly QuorumAtStage[]): Advice[] {
  const { change, status, member } = input;
  if (change.kind === 'move') return moveRefusals(input, change.dataFolder);
  const { name } = status.cluster;
  const [now, ...later] = quorums;
  if (now === undefined || now.tolerates < 0)
    return [
      {
        text: `${name} ${isServing(status) === null ? 'is not known to have a quorum' : 'has no quorum now'}, and only a quorum can change its members. ${unheardOf(status, member) ?? 'Bring nodes back first.'}`,
        ...remediesOf(nextStepsOf(status)),
      },
      ...[lostQuorumAdvice(status)].filter((remedy) => remedy !== null),
    ];
  if (later.some(({ voters }) => voters === 0))
    return [
      `${member?.name} is the last voter, and its data would be deleted with it: ${change.kind === 'replace' ? 'replace it with a node on another host' : 'add a node on another host first'}.`,
    ];
  const short = later.find(({ tolerates }) => tolerates < 0);
  if (short === undefined) return [];
  const away = status.members.filter(
    (one) =>
      one.standing === 'voter' &&
      one.alive !== null &&
      one.nodeId !== member?.nodeId &&
      !status.working.includes(one.memberSlot),
  );
  const who =
    away.length > 0
      ? `: ${formatList(away.map((one) => one.name))} ${away.length === 1 ? 'is' : 'are'} not working now`
      : '';
  return [
    {
      text: `This change would leave ${short.working} of ${short.voters} voters working, but ${short.size} are needed${who}. ${unheardOf(status, member) ?? 'Bring nodes back first.'}`,
      ...remediesOf(nextStepsOf(status)),
    },
  ];
}

/** An unfinished move must be completed to its original destination before the data can move elsewhere. */
function moveRefusals({ status, member, hosts }: MembershipChangeContext, to: string | null): Advice[] {
  if (member === null || hosts.present === null) return [];
  const { moving, dataFolder, name } = member;
  const say = (folder: string | null) => folder ?? 'its default directory';
  if (member.isLeaving) return [`${name} was removed from the cluster.`];
  if (moving !== null && moving.to !== to)
    return [`The data of ${name} is partly moved to ${say(moving.to)}. Finish the move to that directory first.`];
  if (moving !== null) return [];
  if (dataFolder === to) return [`The data of ${name} is already in ${say(dataFolder)}.`];
  const node = memberById(status, member.nodeId);
  const repair = node?.service?.exitReason === 'dataRefused' && adviceWhileDown(status, node, 'dataRefused');
  return repair ? [joinAdvice([`${name} refuses to use its data, and would also refuse a copy of it.`, repair])] : [];
}

/** A node in maintenance may go down at any moment, so a change must not make the quorum need it. */
function besideMaintenance(
  { status, member }: MembershipChangeContext,
  [now, ...later]: readonly QuorumAtStage[],
): Advice[] {
  const [held] = maintenanceCautions(status);
  const holder = status.members.find(({ nodeId }) => held?.nodeIds.includes(nodeId) && nodeId !== member?.nodeId);
  if (!held || !holder || !status.working.includes(holder.memberSlot)) return [];
  if (!now || now.tolerates <= 0 || later.every(({ tolerates }) => tolerates > 0)) return [];
  const text = `Writes would depend on ${holder.name}. ${held.cause} End the maintenance first.`;
  return [advice(text, ...(held.remedies ?? []))];
}

function warningsOf(input: MembershipChangeContext, quorums: readonly QuorumAtStage[]): Advice[] {
  const { status, member, change, hosts } = input;
  const [now] = quorums;
  const after = quorums.find(({ when }) => when === 'after');
  const stopsWrites = change.kind === 'move' && quorums.some(({ tolerates }) => tolerates < 0);
  const warnings = warningsDuringChange(quorums, member?.name).map(
    (text): Advice => (stopsWrites ? { kind: 'outage', text } : text),
  );
  // A refusal explains a change that would leave no quorum.
  if (after && now && after.tolerates >= 0 && after.tolerates < now.tolerates)
    warnings.push(
      `Afterwards ${after.tolerates === 0 ? 'no failure is' : after.tolerates === 1 ? '1 failure is' : `${after.tolerates} failures are`} tolerated.`,
    );
  if (after && after.voters > 0 && after.voters % 2 === 0 && change.kind !== 'move')
    warnings.push(`${after.voters} voters tolerate no more failures than ${after.voters - 1}; use an odd number.`);
  if (member && isRunningRival(member))
    warnings.push({
      kind: 'loss',
      text: `${member.name} belongs to a second cluster, which another console has recovered. Its writes would be deleted.`,
    });
  else if (
    member &&
    change.kind !== 'move' &&
    status.cluster.unsavedNodes?.some(({ nodeId }) => nodeId === member.nodeId)
  )
    warnings.push({
      kind: 'loss',
      text: `${member.name} belongs to the cluster that was given up. Its writes are not saved, and would be deleted.`,
    });
  else if (member?.former)
    warnings.push(`The data of ${member.name} may be the last copy of writes that the recovery lacks.`);
  const { serving, clients } = memberById(status, member?.nodeId)?.sample ?? {};
  const isInUse = (serving?.servedMsAgo ?? Infinity) < IN_USE_WITHIN_MS || (clients?.watchers ?? 0) > 0;
  if (member && isInUse && change.kind !== 'move' && hosts.coming !== hosts.present)
    warnings.push(
      `Clients use ${member.name}. Clients whose only endpoint is ${clientEndpointOf(member)} will lose access to the cluster.`,
    );
  warnings.push(...optionsOf(input), ...describeHangingDisks(status), ...(input.doubts ?? []));
  const unheard = unheardOf(status, member);
  if (unheard !== null) warnings.push(unheard);
  return warnings;
}

/** The new node of an earlier attempt, if it is a member already. */
function joinedNode({ status, begun }: MembershipChangeContext): StoredMember | null {
  return status.members.some(({ nodeId, standing }) => nodeId === begun?.nodeId && standing !== 'outside')
    ? begun
    : null;
}

function lateOptions(input: MembershipChangeContext): string[] {
  const { change } = input;
  const node = joinedNode(input);
  if (node === null || !('hostId' in change)) return [];
  if ((change.dataFolder ?? node.dataFolder) === node.dataFolder && !memberPortsDiffer(node, change)) return [];
  return [
    `${node.name} has already joined, with ports ${node.peerPort} and ${node.clientPort} and its data in ${describeDataFolder(node.dataFolder)}. Continue with these settings. Afterwards, you can move the node to change its directory, or replace it to change its ports.`,
  ];
}

/** Warns if the new node's data folder is not the folder that the operator may expect. */
function optionsOf(input: MembershipChangeContext): Advice[] {
  const { change, member, begun } = input;
  if (!('hostId' in change) || joinedNode(input) !== null) return [];
  const goTo = `The new node will store its data in ${describeDataFolder(change.dataFolder)}`;
  if (begun !== null && begun.dataFolder !== change.dataFolder)
    return [`${goTo}; the last attempt specified ${describeDataFolder(begun.dataFolder)}.`];
  if (!isInPlaceReplacement(change, member)) {
    const chosen = input.status.members.find(({ dataFolder }) => dataFolder);
    if (change.dataFolder !== null || !chosen?.dataFolder) return [];
    return [
      {
        kind: 'consequence',
        text: `${goTo}, which may be on the system disk; ${chosen.name} has its data in ${chosen.dataFolder}. Specify a directory to use a data disk.`,
      },
    ];
  }
  if (member.dataFolder !== change.dataFolder)
    return [`${goTo}; ${member.name} used ${describeDataFolder(member.dataFolder)}.`];
  return change.dataFolder === null ? [] : [`${goTo}, which ${member.name} also used.`];
}

/** True if the only voter is replaced on another host. The new node must then vote before the old one leaves. */
export function replacesOnlyVoter({ change, status, member }: MembershipChangeContext): boolean {
  const isOnly = status.voters.length === 1 && status.voters[0] === member?.memberSlot;
  return change.kind === 'replace' && isOnly && !isInPlaceReplacement(change, member);
}

/** True if the new node is on the same host as the one that it replaces. */
export function isInPlaceReplacement(change: MembershipChange, member: StoredMember | null): member is StoredMember {
  return change.kind === 'replace' && change.hostId === member?.hostId;
}

export function describeDataFolder(folder: string | null): string {
  return folder ?? 'the default data directory';
}

/** A sentence that names the nodes other than `member` whose state is unknown. null: there are no such nodes. */
function unheardOf(status: ClusterStatus, member: StoredMember | null): string | null {
  const unheard = status.members.filter((one) => one.alive === null && one.nodeId !== member?.nodeId);
  if (unheard.length === 0) return null;
  return `${formatList(unheard.map((one) => one.name))} ${unheard.length === 1 ? 'is' : 'are'} not reporting.`;
}
