/** The changes of a cluster that were begun and not finished, each with advice on resuming and abandoning it. Pure. */

import type { Operation } from '../../../contract/model/model.ts';
import type { Remedy } from '../../../contract/model/remedies.ts';
import { pendingSettingsOf } from '../../../contract/model/settings.ts';
import {
  type AuthorityAfterAbandon,
  describeNewerCa,
  memberWithNewerCa,
  unfinishedRotationAdvice,
} from '../../state/certificates/pure/keys-state.ts';
import {
  type Advice,
  advice,
  failureAsAdvice,
  joinAdvice,
  remediesOf,
  adviceText,
} from '../../state/failures/pure/advice.ts';
import { describeSettingsConflict } from '../../state/store/pure/pending-settings.ts';
import type { UnfinishedChange } from '../../state/store/records.ts';
import { type ClusterStatus, hostNameOf, isServing } from './cluster-status.ts';
import { describeLaterGeneration, describeRivalGeneration, keepOneAdvice } from './generations.ts';
import { isMissingVoter } from './lost-quorum.ts';
import type { MemberStatus } from './member-status.ts';
import { adviceWhileMissing, nextStepsOf } from './next-steps.ts';
import type { DesiredMember } from './observed-cluster.ts';
import { assessAttempt, isBlockedByAttempt } from './unfinished-order.ts';
import { isRunningRival } from '../../state/store/pure/generation-order.ts';
import {
  isUnprovenGeneration,
  unfinishedAttempt,
  nodesAwaitingDataRollback,
} from '../../state/store/pure/reseed-states.ts';

export interface UnfinishedWork {
  /** `reseed`: a restore or recovery. `waiting`: an abandoned one that waits for a host. `steps`: a change that only the runner knows of. */
  readonly kind:
    | 'behind'
    | 'destruction'
    | 'reseed'
    | 'waiting'
    | 'apply'
    | 'steps'
    | 'members'
    | 'split'
    | 'former'
    | 'certificates'
    | 'settings';
  /** For the headline. */
  readonly clause: string;
  readonly advice: Advice;
  /** The runner's stored state of the change. Omitted if another console began it. */
  readonly stored?: UnfinishedChange | undefined;
  /** The status omits this change, because another change comes first or none of its steps has begun. */
  readonly isHidden?: boolean;
  /** Other changes are refused until this one has ended. */
  readonly isBlocking?: boolean;
  /** What abandoning the change does. Default: nothing. */
  readonly ifAbandoned?: string | undefined;
  /** Why the change cannot be abandoned. */
  readonly stays?: readonly Advice[];
  /** The node that is joining. */
  readonly nodeId?: string;
}

const all = (kind: UnfinishedWork['kind'], clause: string, texts: readonly Advice[]) =>
  texts.map((one) => ({ kind, clause, advice: one }));

const storedAs = ({ storedChanges = [] }: ClusterStatus, kind: Operation['kind'], host?: string) =>
  storedChanges.find((one) => one.kind === kind && one.order?.host === host);

const abandon = ({ cluster }: ClusterStatus): Remedy => ({ kind: 'abandonChange', cluster: cluster.name });

const SPLIT = 'it has split into two clusters';

/** Most urgent first. The status, its remedies, the runner's conflict checks and `abandon` all use this list. */
export function unfinishedWorkOf(status: ClusterStatus): UnfinishedWork[] {
  const why = status.behind?.kind === 'twoClusters' ? SPLIT : 'this console is behind';
  const behind = all('behind', why, describeBehind(status));
  const open: UnfinishedWork[] = [
    ...(status.cluster.lifecycle === 'destroying' ? [destruction(status)] : reseed(status)),
    ...apply(status),
    ...steps(status),
    ...unfinishedMembers(status),
    ...all('split', SPLIT, describeRivalNodes(status)),
    ...all('split', 'the cluster that was given up is not saved', describeUnsavedNodes(status)),
    ...all('former', 'a former member remains', formerMembers(status)),
    ...certificates(status),
    ...settings(status),
  ];
  const abandoned = workToAbandon(open);
  const canAbandon = abandoned.every(({ stays = [] }) => stays.length === 0);
  const completed = (one: UnfinishedWork): UnfinishedWork => {
    const isOffered = ({ kind }: Remedy) => kind !== 'abandonChange' || (canAbandon && abandoned.includes(one));
    const reached = one.stored?.reached ? ` The last completed step was “${one.stored.reached}”.` : '';
    const said = advice(
      `${adviceText(one.advice)}${reached}`,
      ...(remediesOf([one.advice]).remedies ?? []).filter(isOffered),
    );
    // A console that is behind would advise on members that the cluster no longer has.
    return { ...one, advice: said, isHidden: one.isHidden || behind.length > 0 };
  };
  return [...behind, ...open.map(completed)];
}

/**
 * The changes that one abandon command gives up: a destruction, restore or recovery on its own, or else all others
 * together. A certificate rotation is only ever abandoned on its own, because clients may already have the new files.
 */
export function workToAbandon(unfinished: readonly UnfinishedWork[]): UnfinishedWork[] {
  const of = (...kinds: UnfinishedWork['kind'][]) => unfinished.filter(({ kind }) => kinds.includes(kind));
  const groups = [of('destruction', 'reseed'), of('apply', 'steps', 'members', 'settings'), of('certificates')];
  return groups.find((group) => group.length > 0) ?? [];
}

/** What must be continued or abandoned before a change of this kind. null: nothing. */
export function blockingChangeAdvice(status: ClusterStatus): Advice | null {
  return unfinishedWorkOf(status).find(({ isBlocking }) => isBlocking)?.advice ?? null;
}

/** Like `blockingChangeAdvice`, for changes that are allowed during a destruction, or check for it themselves. */
export const blockingReseedAdvice = (status: ClusterStatus): Advice | null =>
  status.cluster.lifecycle === 'destroying' ? null : blockingChangeAdvice(status);

function describeBehind(status: ClusterStatus): Advice[] {
  if (status.behind) return [failureAsAdvice(status.behind)];
  const later = memberWithNewerCa(status.members, status.keys);
  if (later === undefined) return describeLaterGeneration(status);
  return [describeNewerCa(status.cluster.name, status.hosts.get(later.hostId)?.name)];
}

/** The nodes that do not vote yet, or no longer. */
function joiningOf({ members }: ClusterStatus): MemberStatus[] {
  return members.filter(({ standing }) => standing !== 'voter');
}

function destruction(status: ClusterStatus): UnfinishedWork {
  const { members, voters, working } = status;
  const { name: cluster, beforeDestroy } = status.cluster;
  const destroy = { kind: 'destroyCluster', cluster } as const;
  // A destruction by another console left no marker, but if all nodes work, the data is intact.
  const isWhole = voters.length > 0 && working.length === voters.length && members.length >= voters.length;
  const stored = storedAs(status, 'clusterDestroy');
  const found = { kind: 'destruction', clause: 'its destruction did not finish', isBlocking: true, stored } as const;
  if (beforeDestroy === undefined && !isWhole)
    return {
      ...found,
      advice: advice(`${cluster} is partly removed from its hosts. Destroy it again to continue.`, destroy),
      stays: [advice(`${cluster} is partly deleted, which cannot be undone. Destroy it again to finish.`, destroy)],
    };
  const text = `Destroying ${cluster} did not finish, and nothing has been deleted. Destroy it again to continue, or abandon the change.`;
  return {
    ...found,
    advice: advice(text, destroy, abandon(status)),
    ifAbandoned: `${cluster} and its data will be kept.`,
  };
}

const RESEEDS = { restore: 'a restore', undoRestore: 'a rollback to earlier data', recover: 'a recovery' };

function reseed(status: ClusterStatus): UnfinishedWork[] {
  const { cluster, members, leaving, hosts } = status;
  const assessed = assessAttempt(status);
  if (cluster.order === undefined || assessed === null) return [];
  const { kind } = cluster.order.command;
  const { said, refusal } = assessed;
  const clause = `${RESEEDS[kind]} did not finish`;
  const work = { kind: 'reseed', clause, advice: said, stays: refusal ? [refusal] : [] } as const;
  const waiting = [...members, ...leaving].filter(({ nodeId }) => nodesAwaitingDataRollback(cluster).includes(nodeId));
  const areAway = waiting.length > 0 && !waiting.some(({ hostId }) => hosts.get(hostId)?.agentConnected);
  if (areAway && unfinishedAttempt(cluster) === null) return all('waiting', clause, [said]);
  return [
    {
      ...work,
      stored: storedAs(status, kind === 'recover' ? 'clusterRecover' : 'clusterRestore'),
      isBlocking: isBlockedByAttempt(cluster),
      ifAbandoned:
        'The nodes start with their previous data. If a write to the new data has been accepted by then, nothing is abandoned.',
    },
  ];
}

function apply(status: ClusterStatus): UnfinishedWork[] {
  const { name: cluster, lifecycle, lastApplied } = status.cluster;
  if (lifecycle !== 'incomplete' || unfinishedAttempt(status.cluster) !== null) return [];
  const stored = storedAs(status, 'clusterCreate');
  const [clause, goOn] =
    stored?.order?.kind === 'abandonChange'
      ? ['last change was abandoned', 'Apply the plan to make all hosts consistent again.']
      : ['last change did not finish', 'Apply the plan to continue.'];
  // Offer to abandon, because an apply would fail again on pending or partly installed changes. An apply also refuses a
  // wiped host.
  const giveUp = lastApplied !== undefined || joiningOf(status).length > 0 ? [abandon(status)] : [];
  const missing = status.members.find((member) => isMissingVoter(status, member));
  const next = missing
    ? [adviceWhileMissing(status, missing), advice('Then apply the plan.', ...giveUp)]
    : [advice(goOn, { kind: 'applyPlan', cluster }, ...giveUp)];
  return [{ kind: 'apply', clause: `the ${clause}`, advice: joinAdvice([`The ${clause}.`, ...next]), stored }];
}

function steps(status: ClusterStatus): UnfinishedWork[] {
  const { cluster, members, storedChanges = [] } = status;
  const isPending = cluster.lastApplied !== undefined || members.some(({ service }) => service?.state === 'stopped');
  const goOn = ({ kind, order }: UnfinishedChange): [string, ...Remedy[]] =>
    kind === 'clusterRestart' && isPending
      ? [
          'It is blocked by a stopped node or by new settings. Apply the plan',
          { kind: 'applyPlan', cluster: cluster.name },
        ]
      : ['Run it again to continue', ...(order ? [order] : [])];
  const clause = 'the last change did not finish';
  return storedChanges.flatMap((stored): UnfinishedWork[] => {
    const [text, ...remedies] = goOn(stored);
    const said = advice(
      `“${stored.title}” did not finish. ${text}, or abandon the change.`,
      ...remedies,
      abandon(status),
    );
    const ifAbandoned = `The remaining steps of “${stored.title}” are abandoned. Completed steps are not reverted.`;
    return stored.skipsDone ? [{ kind: 'steps', clause, advice: said, stored, ifAbandoned }] : [];
  });
}

function settings(status: ClusterStatus): UnfinishedWork[] {
  const { cluster } = status;
  if (cluster.lastApplied === undefined) return [];
  const conflict = describeSettingsConflict(cluster);
  const text = conflict ?? 'Apply the plan to send the new settings to the nodes, or abandon the change.';
  return [
    {
      kind: 'settings',
      clause: 'new settings are not applied',
      advice: advice(text, { kind: 'applyPlan', cluster: cluster.name }, abandon(status)),
      isHidden: conflict === null,
      ifAbandoned: `Timeouts and settings revert to the last applied values. Discarded: ${pendingSettingsOf(cluster).join(', ')}.`,
    },
  ];
}

const afterKeys: Readonly<Record<AuthorityAfterAbandon, string>> = {
  sameAuthority: 'The nodes will keep the certificates that were issued for them so far.',
  oldAuthority:
    'The CA replacement is abandoned, and the client files on this computer match the current CA again. After the plan is applied, clients with files from the abandoned CA are refused.',
  newAuthority:
    'The old CA cannot be restored, so the new CA will become the only CA, without further stages. After the plan is applied, clients need the files that are on this computer, and writes may pause for a few seconds.',
};

function certificates(status: ClusterStatus): UnfinishedWork[] {
  const { keys } = status;
  const stored = keys?.replacement === 'interrupted' ? storedAs(status, 'certificatesRotate') : undefined;
  const texts = unfinishedRotationAdvice(status);
  const why = whyKeysStay(status);
  const ofReplacement = {
    stored,
    ifAbandoned: keys?.ifAbandoned && afterKeys[keys.ifAbandoned],
    stays: why ? [why, ...texts] : [],
  };
  // The advice for the rotation follows the advice for nodes that an earlier rotation skipped.
  return all('certificates', 'a certificate change is unfinished', texts).map((one, at) =>
    at === texts.length - 1 ? { ...one, ...ofReplacement } : one,
  );
}

function whyKeysStay({ keys }: ClusterStatus): string | null {
  return keys?.replacement && keys.ifAbandoned === undefined
    ? 'This replacement cannot be abandoned, because this computer does not have the key of the other CA.'
    : null;
}

function unfinishedMembers(status: ClusterStatus): UnfinishedWork[] {
  const { members, leaving } = status;
  const { name: cluster, lifecycle } = status.cluster;
  const clause = 'a membership change did not finish';
  const on = (member: DesiredMember) => `${member.name} on ${hostNameOf(status, member)}`;
  const folderOf = ({ dataFolder }: DesiredMember) => (dataFolder ? { folder: dataFolder } : {});
  const storedFor = (member: DesiredMember) => storedAs(status, 'membersChange', hostNameOf(status, member));
  // Only the stored request distinguishes a replacement on another host from an addition.
  const replacedBy = (member: DesiredMember) => {
    const { kind, node } = storedFor(member)?.order ?? {};
    return [...members, ...leaving].find(({ name, hostId }) =>
      kind === 'replaceNode' ? name === node : hostId === member.hostId && name !== member.name,
    );
  };
  const sayJoining = (member: MemberStatus): Advice => {
    const [old, place] = [replacedBy(member), { cluster, host: hostNameOf(status, member), ...folderOf(member) }];
    if (old) {
      const text = `${on(member)} is meant to replace ${old.name}${old.hostId === member.hostId ? ' on the same host' : ''}. Run the replacement again to continue.`;
      return advice(text, { kind: 'replaceNode', node: old.name, ...place }, abandon(status));
    }
    return advice(
      member.standing === 'learner'
        ? `${on(member)} is a learner and does not vote. Add it again to continue, or remove it.`
        : `${on(member)} is not in the cluster. Add a new node on that host, or remove the leftover node.`,
      { kind: 'addNode', ...place },
      { kind: 'removeNode', cluster, node: member.name },
      abandon(status),
    );
  };
  const sayLeaving = (member: DesiredMember): Advice =>
    member.isAbandoned
      ? advice(`${on(member)} was abandoned. Apply the plan to remove it.`, { kind: 'applyPlan', cluster })
      : advice(
          `${on(member)} was removed, but its host was not cleaned up. To delete its files, repeat the removal once the host works. If the host is permanently lost, remove it from the fleet.`,
          { kind: 'removeNode', cluster, node: member.name, isRemoved: true },
          { kind: 'forgetHost', host: hostNameOf(status, member) },
        );
  const joining = joiningOf(status);
  const isHidden = lifecycle !== 'provisioned';
  const replaced = isHidden ? [] : joining.map(replacedBy);
  const left = leaving.filter((one) => one.isAbandoned || (!one.former && !replaced.includes(one)));
  return [
    ...joining.map(
      (member): UnfinishedWork => ({
        kind: 'members',
        clause,
        advice: sayJoining(member),
        stored: storedFor(member),
        isHidden,
        nodeId: member.nodeId,
        ifAbandoned: `${member.name}, which does not vote, will be removed with its data.`,
        // If the node has become a voter without the console noticing, abandoning it could lose the quorum permanently.
        stays: isServing(status)
          ? []
          : ['A quorum is needed to determine whether the new node is already a voter.', ...nextStepsOf(status)],
      }),
    ),
    ...members
      .filter((member) => member.moving)
      .map(
        (member): UnfinishedWork => ({
          kind: 'members',
          clause,
          advice: advice(
            `The data of ${on(member)} is only partly moved. Move the node again with the same directory, or apply the plan to abandon the move.`,
            { kind: 'moveNode', cluster, node: member.name, folder: member.moving?.to ?? undefined },
            { kind: 'applyPlan', cluster },
          ),
          stored: storedAs(status, 'membersChange'),
          ifAbandoned: `The data of ${member.name} will stay in the directory that has the complete copy.`,
        }),
      ),
    ...left.flatMap((one) =>
      all('members', one.isAbandoned ? clause : `${hostNameOf(status, one)} is not cleaned up`, [sayLeaving(one)]),
    ),
  ];
}

/** Advice on former members. While the recovery can still be abandoned, a node is not yet permanently a former member. */
function formerMembers(status: ClusterStatus): Advice[] {
  const { cluster, leaving } = status;
  return leaving
    .filter(({ former }) => former && (former.hasStoodDown || !isUnprovenGeneration(cluster)))
    .filter(({ hostId }) => !joiningOf(status).some((member) => member.hostId === hostId))
    .filter((member) => !isRunningRival(member) && !isUnsaved(status, member))
    .map((member) => describeFormer(member, { cluster: cluster.name, host: hostNameOf(status, member) }));
}

const isUnsaved = ({ cluster }: ClusterStatus, { nodeId }: DesiredMember) =>
  cluster.unsavedNodes?.some((one) => one.nodeId === nodeId);

function describeRivalNodes(status: ClusterStatus): Advice[] {
  const { cluster, leaving } = status;
  if (isUnprovenGeneration(cluster)) return [];
  return leaving
    .filter((member) => isRunningRival(member) && !isUnsaved(status, member))
    .map((member) => {
      const host = hostNameOf(status, member);
      const text = `${member.name} on ${host} ${describeRivalGeneration(cluster.name)}.`;
      return joinAdvice([text, keepOneAdvice(cluster.name, host)]);
    });
}

function describeUnsavedNodes(status: ClusterStatus): Advice[] {
  const { name: cluster, unsavedNodes = [] } = status.cluster;
  const keep = { kind: 'keepCluster', cluster } as const;
  return unsavedNodes.flatMap(({ nodeId, name: node, host: recorded, isAdded }) => {
    const member = [...status.members, ...status.leaving].find((one) => one.nodeId === nodeId);
    if (!member && !isAdded) return [];
    const host = member ? hostNameOf(status, member) : recorded;
    const what = `${node} on ${host} belongs to the cluster that was given up`;
    if (status.leaving.some((one) => one.nodeId === nodeId && one.former?.hasStoodDown))
      return advice(
        `${what}. It is stopped, but its writes are not saved. Keep this cluster again to save them. If that fails, remove the node and accept the loss.`,
        keep,
        { kind: 'removeNodeWithLoss', cluster, node },
      );
    const text = `${what}. It may still serve clients, and its writes are not saved. When ${host} responds, keep this cluster again. If the host is permanently lost,`;
    return member
      ? advice(`${text} remove it from the fleet.`, keep, { kind: 'forgetHost', host })
      : advice(`${text} do that now, and accept the loss.`, keep);
  });
}

function describeFormer(
  { name: node, former }: DesiredMember,
  { cluster, host }: { cluster: string; host: string },
): Advice {
  return former?.hasStoodDown
    ? advice(
        `${node} on ${host} is a former member, and is permanently stopped. Its data may contain writes that the recovery lacks, and can be saved as a backup. Replacing or removing the node deletes this data.`,
        { kind: 'showSetAside', cluster },
        { kind: 'replaceNode', cluster, node, host },
        { kind: 'removeNode', cluster, node },
      )
    : advice(
        `${node} on ${host} is a former member that has not been reached since the recovery. If it is running, it may serve clients with the old data: keep clients away from it. If the host is permanently lost, remove it from the fleet.`,
        { kind: 'forgetHost', host },
      );
}
