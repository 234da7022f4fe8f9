/** Changes of a cluster that were started and not finished, each with the way to finish it. Pure. */

import type { Remedy } from '../../../contract/remedies.ts';
import { sayLaterAuthority, underLaterAuthority, unfinishedKeys } from '../../state/certificates/pure/keys-state.ts';
import { type Advice, advice, joined } from '../../state/failures/pure/advice.ts';
import { type ClusterStatus, hostOf, isServing } from './cluster-status.ts';
import { sayLaterGeneration, sayRival } from './generations.ts';
import { isMissing } from './lost-quorum.ts';
import type { MemberStatus } from './member-status.ts';
import { adviceWhileMissing } from './next-steps.ts';
import type { MemberDesired } from './observed-cluster.ts';
import { isSeenToServe, isUnproven, orderInTheWay, sayUnfinishedReseed, unfinishedReseed } from './unfinished-order.ts';

interface Unfinished {
  readonly kind: 'behind' | 'order' | 'apply' | 'steps' | 'members' | 'former' | 'certificates';
  /** For the headline. */
  readonly clause: string;
  readonly advice: Advice;
}

const ORDERS = { restore: 'a restore', undoRestore: 'going back to earlier data', recover: 'a recovery' };

const all = (kind: Unfinished['kind'], clause: string, texts: readonly Advice[]) =>
  texts.map((one) => ({ kind, clause, advice: one }));

/** The most pressing first. The status, its remedies and `abandon` all ask this. */
export function unfinishedOf(status: ClusterStatus): Unfinished[] {
  // A console that is behind would advise on members that the cluster no longer has.
  const behind = all('behind', 'another console has changed the cluster', sayBehind(status));
  if (behind.length > 0) return behind;
  return [
    ...unfinishedSetup(status),
    ...all('steps', 'the last change did not finish', unfinishedSteps(status)),
    ...all('members', 'a change of members did not finish', unfinishedMembers(status)),
    ...all('former', 'a former member is left', formerMembers(status)),
    ...all('certificates', 'a change of certificates is unfinished', unfinishedKeys(status)),
  ];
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

/** Giving up a node that has become a voter unseen could take the quorum for good. */
export function mayHaveJoined(status: ClusterStatus): boolean {
  return joiningOf(status).length > 0 && isServing(status) !== true;
}

function abandoning(status: ClusterStatus): Remedy[] {
  return mayHaveJoined(status) ? [] : [{ kind: 'abandonChange', cluster: status.cluster.name }];
}

function unfinishedSetup(status: ClusterStatus): Unfinished[] {
  const { name: cluster, lifecycle, lastApplied } = status.cluster;
  const reseed = lifecycle === 'destroying' ? null : unfinishedReseed(status.cluster);
  const served =
    reseed?.stage === 'begun' &&
    reseed.command &&
    isSeenToServe(status) &&
    advice('The new data has served. Continue the change, which keeps its writes.', {
      kind: 'continueChange',
      cluster,
      command: reseed.command,
    });
  const ofOrder =
    served && lifecycle !== 'provisioning'
      ? [served]
      : [orderInTheWay(status) ?? sayUnfinishedReseed(status.cluster) ?? []].flat();
  const order = all('order', `${reseed ? ORDERS[reseed.kind] : 'its destruction'} did not finish`, ofOrder);
  if (lifecycle !== 'incomplete' || (reseed && reseed.stage !== 'abandoned')) return order;
  // An apply would fail again on what is pending or half there, and refuses a host that was emptied.
  const giveUp = lastApplied !== undefined || joiningOf(status).length > 0 ? abandoning(status) : [];
  const missing = status.members.find((member) => isMissing(status, member));
  const next = missing
    ? [adviceWhileMissing(status, missing), advice('Then apply the plan.', ...giveUp)]
    : [advice('Apply the plan to continue.', { kind: 'applyPlan', cluster }, ...giveUp)];
  return [
    ...order,
    ...all('apply', 'the last change did not finish', [joined(['The last change did not finish.', ...next])]),
  ];
}

function unfinishedSteps(status: ClusterStatus): Advice[] {
  if (!status.storedChange?.skipsDone) return [];
  const { title, done, order } = status.storedChange;
  const text = `“${title}” did not finish. Run it again to continue with step ${done.length + 1}, or abandon it.`;
  return [advice(text, ...(order ? [order] : []), ...abandoning(status))];
}

function unfinishedMembers(status: ClusterStatus): Advice[] {
  const { members, leaving } = status;
  const { name: cluster, lifecycle } = status.cluster;
  const on = (member: MemberDesired) => `${member.name} on ${hostOf(status, member)}`;
  const folderOf = ({ dataFolder }: MemberDesired) => (dataFolder ? { folder: dataFolder } : {});
  // Only the stored order tells a replacement on another host from an addition.
  const { kind, node: replaced, host } = status.storedChange?.order ?? {};
  const replacedBy = (member: MemberDesired) =>
    [...members, ...leaving].find(({ name, hostId }) =>
      kind === 'replaceNode' && host === hostOf(status, member)
        ? name === replaced
        : hostId === member.hostId && name !== member.name,
    );
  const joining = lifecycle === 'provisioned' ? joiningOf(status) : [];
  const giveUp = abandoning(status);
  const replacing = joining.filter(replacedBy);
  return [
    ...replacing.map((member) => {
      const { name: node, hostId } = replacedBy(member) ?? {};
      const text = `${on(member)} is to replace ${node}${hostId === member.hostId ? ' there' : ''}. Replace it again to continue.`;
      return advice(
        text,
        { kind: 'replaceNode', cluster, node, host: hostOf(status, member), ...folderOf(member) },
        ...giveUp,
      );
    }),
    ...joining
      .filter((member) => !replacing.includes(member))
      .map((member) =>
        advice(
          member.standing === 'learner'
            ? `${on(member)} learns and does not vote. Add it again to continue, or remove it.`
            : `${on(member)} is not in the cluster. Add a new node there, or remove what is left.`,
          { kind: 'addNode', cluster, host: hostOf(status, member), ...folderOf(member) },
          { kind: 'removeNode', cluster, node: member.name },
          ...giveUp,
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
      .filter(({ former, isAbandoned }) => !former && !isAbandoned)
      .filter((member) => !replacing.some((one) => replacedBy(one) === member))
      .map((member) =>
        advice(
          `${on(member)} was removed, but its host was not cleaned. Remove the node again. If the host is gone for good, remove it from the fleet.`,
          { kind: 'removeNode', cluster, node: member.name },
          { kind: 'forgetHost', host: hostOf(status, member) },
        ),
      ),
  ];
}

/** Nodes are not former members for good while the recovery can be abandoned. */
function formerMembers(status: ClusterStatus): Advice[] {
  const { cluster, leaving } = status;
  return leaving
    .filter(({ former }) => former && (former.hasStoodDown || !isUnproven(cluster)))
    .filter(({ hostId }) => !joiningOf(status).some((member) => member.hostId === hostId))
    .map((member) => sayFormer(member, { cluster: cluster.name, host: hostOf(status, member) }));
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
