/** Changes of a cluster that were started and not finished, each with the way to finish it. Pure. */

import { sayLaterAuthority, underLaterAuthority, unfinishedKeys } from '../../state/certificates/pure/keys-state.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import type { ClusterStatus } from './cluster-status.ts';
import { sayLaterGeneration, sayRival } from './generations.ts';
import type { MemberStatus } from './member-status.ts';
import type { MemberDesired } from './observed-cluster.ts';
import { isUnproven, orderInTheWay, sayUnfinishedReseed, unfinishedReseed } from './unfinished-order.ts';

export function unfinishedOf(status: ClusterStatus): Advice[] {
  return [...unfinishedBesideKeys(status), ...(sayBehind(status).length > 0 ? [] : unfinishedKeys(status))];
}

/** Without a replacement of certificates. */
export function unfinishedBesideKeys(status: ClusterStatus): Advice[] {
  // A console that is behind would advise on members that the cluster no longer has.
  const behind = sayBehind(status);
  return behind.length > 0 ? behind : [...unfinishedSetup(status), ...unfinishedMembers(status)];
}

export function sayBehind(status: ClusterStatus): Advice[] {
  const later = underLaterAuthority(status.members, status.keys);
  if (later === undefined) return sayLaterGeneration(status);
  return [sayLaterAuthority(status.cluster.name, status.hosts.get(later.hostId)?.name)];
}

/** The nodes that do not vote yet, or no longer. */
export function joiningOf({ members }: ClusterStatus): MemberStatus[] {
  return members.filter(({ standing }) => standing !== 'voter');
}

function unfinishedSetup(status: ClusterStatus): Advice[] {
  const { name: cluster, lifecycle } = status.cluster;
  const order = orderInTheWay(status) ?? sayUnfinishedReseed(status.cluster);
  if (order !== null && unfinishedReseed(status.cluster)?.stage !== 'abandoned') return [order];
  const left = order === null ? [] : [order];
  // An apply would fail again on what is pending or half there.
  const mayGiveUp = status.cluster.lastApplied !== undefined || joiningOf(status).length > 0;
  const giveUp = mayGiveUp ? [{ kind: 'abandonChange', cluster } as const] : [];
  if (lifecycle === 'incomplete')
    return [
      ...left,
      advice('The last change did not finish. Apply the plan to continue.', { kind: 'applyPlan', cluster }, ...giveUp),
    ];
  return left;
}

function unfinishedMembers(status: ClusterStatus): Advice[] {
  const { members, leaving, hosts } = status;
  const { name: cluster, lifecycle } = status.cluster;
  const hostOf = ({ hostId }: MemberDesired) => hosts.get(hostId)?.name ?? hostId;
  const on = (member: MemberDesired) => `${member.name} on ${hostOf(member)}`;
  const folderOf = ({ dataFolder }: MemberDesired) => (dataFolder ? { folder: dataFolder } : {});
  const replacedBy = ({ nodeId, hostId }: MemberDesired) =>
    [...members, ...leaving].find((one) => one.hostId === hostId && one.nodeId !== nodeId);
  const joining = lifecycle === 'provisioned' ? joiningOf(status) : [];
  const giveUp = { kind: 'abandonChange', cluster } as const;
  const replacing = joining.filter(replacedBy);
  return [
    ...replacing.map((member) => {
      const node = replacedBy(member)?.name;
      const text = `${on(member)} is to replace ${node} there. Replace it again to continue.`;
      return advice(text, { kind: 'replaceNode', cluster, node, host: hostOf(member), ...folderOf(member) }, giveUp);
    }),
    ...joining
      .filter((member) => !replacing.includes(member))
      .map((member) =>
        advice(
          member.standing === 'learner'
            ? `${on(member)} learns and does not vote. Add it again to continue, or remove it.`
            : `${on(member)} is not in the cluster. Add a new node there, or remove what is left.`,
          { kind: 'addNode', cluster, host: hostOf(member), ...folderOf(member) },
          { kind: 'removeNode', cluster, node: member.name },
          giveUp,
        ),
      ),
    ...members
      .filter((member) => member.moving)
      .map((member) => {
        const text = `The data of ${on(member)} are half moved. Move the node again with the same folder, or apply the plan to give the move up.`;
        return advice(
          text,
          { kind: 'moveNode', cluster, node: member.name, folder: member.moving?.to ?? undefined },
          { kind: 'applyPlan', cluster },
        );
      }),
    ...leaving
      .filter(({ isAbandoned }) => isAbandoned)
      .map((member) =>
        advice(`${on(member)} was abandoned. Apply the plan to remove it.`, { kind: 'applyPlan', cluster }),
      ),
    ...leaving
      // Nodes are not former members for good while the recovery can be abandoned.
      .filter(({ former }) => former?.hasStoodDown !== false || !isUnproven(status.cluster))
      .filter(({ hostId, isAbandoned }) => !isAbandoned && !replacing.some((member) => member.hostId === hostId))
      .map((member) =>
        member.former
          ? sayFormer(member, { cluster, host: hostOf(member) })
          : advice(
              `${on(member)} was removed, but its host was not cleaned. Remove the node again. If the host is gone for good, remove it from the fleet.`,
              { kind: 'removeNode', cluster, node: member.name },
              { kind: 'forgetHost', host: hostOf(member) },
            ),
      ),
  ];
}

function sayFormer(
  { name: node, former }: MemberDesired,
  { cluster, host }: { cluster: string; host: string },
): Advice {
  if (former?.isRival)
    return advice(
      `${node} on ${host} ${sayRival(cluster)}. Keep clients away from one of them, and choose which goes on.`,
      {
        kind: 'readRunbook',
        runbook: 'majority-lost',
      },
    );
  return former?.hasStoodDown
    ? advice(
        `${node} on ${host} is a former member, and is stopped for good. Its data may have writes that the recovery lacks, and can be saved as a backup. Replacing or removing the node deletes them.`,
        { kind: 'showSetAside', cluster },
        { kind: 'replaceNode', cluster, node, host },
        { kind: 'removeNode', cluster, node },
      )
    : advice(
        `${node} on ${host} is a former member that was not reached since the recovery. If it runs, it may serve clients with the old data: keep them away from it. If the host is gone for good, remove it from the fleet.`,
        { kind: 'forgetHost', host },
      );
}
