/** Judges whether a recovery may run, which nodes go on, and what it cannot prevent. Pure. */

import { generationIdOf, parseGenerationId } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { RecoveredNode } from '../../../../contract/changes/recovery.ts';
import { isServing } from '../../../monitoring/status/cluster-status.ts';
import { unfinishedAttempt } from '../../../state/store/pure/reseed-states.ts';
import { type Advice, advice, joinAdvice } from '../../../state/failures/pure/advice.ts';
import { generationOf, sharesPort } from '../../../state/store/records.ts';
import { settingRisks } from '../../install/cluster/new-settings.ts';
import { logsDiffer, describeUnusedDisk } from '../data-folders/pure/compatible-disks.ts';
import { releaseChangeWarnings } from '../../runner/downgrade.ts';
import { wasMemberBefore } from '../steps/attempt.ts';
import { adviceOnDropped, type Dropped } from './dropped.ts';
import type { RecoveryFacts } from './facts.ts';
import type { SurveyedNode } from '../data-folders/find-disks.ts';
import { rivalGenerationSince } from './remains.ts';
import { recoveryRerunOf, unfinishedReseedRefusals } from './unfinished.ts';

export interface RecoveryVerdict {
  /** The run only finishes a recovery that has committed. */
  readonly continues: boolean;
  readonly nodes: RecoveredNode[];
  readonly refusals: readonly Advice[];
  readonly warnings: readonly Advice[];
  /** Nothing is left of the current data. */
  readonly losesAll: boolean;
  readonly dropped: Dropped;
}

export function recoveryVerdictOf(facts: RecoveryFacts): RecoveryVerdict {
  const nodes = facts.nodes.map((node) => nodeOf(node, facts));
  const behind = facts.behind ? [facts.behind] : [];
  if (recoveryRerunOf(facts) === 'continues') {
    const shown = facts.nodes.map((node) => finishedNodeOf(node, facts));
    return { continues: true, nodes: shown, refusals: behind, warnings: [], dropped: [], losesAll: false };
  }
  const survivors = nodes.filter(({ survives }) => survives);
  const { dropped } = facts;
  const losesAll = facts.losesAll || rivalGenerationSince(facts) !== null;
  const away = nodes.flatMap(({ disk, host }) => (disk === 'away' ? host : []));
  const refusals =
    [behind, unfinishedReseedRefusals(facts), refusalsOf(facts, survivors)].find(({ length }) => length > 0) ?? [];
  const warnings = [
    ...(dropped.length === 0 ? [] : [adviceOnDropped(dropped, away)]),
    ...restoreWarnings(facts),
    ...reinstalledWarnings(facts),
    ...(losesAll ? [describeTotalLoss(facts)] : []),
    ...unreadableWarnings(facts),
    ...needlessWarnings(facts),
    ...formerWarnings(facts, nodes),
    ...otherWarnings(facts, survivors),
    ...(hasExpired(facts, survivors) ? [renewal(facts, 'afterwards')] : []),
  ];
  return { continues: false, nodes, refusals, warnings: refusals.length === 0 ? warnings : [], dropped, losesAll };
}

/** The members are settled by then. One that cannot start is left for later. */
function finishedNodeOf(node: SurveyedNode, facts: RecoveryFacts): RecoveredNode {
  const survives = !node.member.isLeaving && isFit(node, []) && !node.isEmptied;
  return { ...nodeOf(node, facts), survives, ...(!survives && !node.member.isLeaving && { staysMember: true }) };
}

function isFit({ member, trouble, isWritable }: SurveyedNode, without: readonly string[]): boolean {
  return trouble === null && isWritable && member.moving === null && !without.includes(member.nodeId);
}

function mayGoOn(node: SurveyedNode, facts: RecoveryFacts): boolean {
  const { cluster, nodes, without, status } = facts;
  // An interrupted replacement has not yet deleted the removed node whose ports this node is meant to take.
  const lacksPorts = status.leaving.some((old) => !old.former && sharesPort(old, node.member));
  if (lacksPorts && node.disks.length === 0 && nodes.some((one) => one !== node && isFit(one, without))) return false;
  // An attempt that has not committed has removed nobody.
  const isMember = (one: SurveyedNode) =>
    !one.member.isLeaving ||
    (cluster.order !== undefined && recoveryRerunOf(facts) === 'replaces' && wasMemberBefore(cluster.order, one));
  // A former member may hold the only copy of some writes. It rejoins only if no member survives.
  const isNeeded = isMember(node) || nodes.every((one) => !isMember(one) || !isFit(one, without));
  return isNeeded && isFit(node, without);
}

function nodeOf(node: SurveyedNode, facts: RecoveryFacts): RecoveredNode {
  const { member, host, trouble, disks, unread } = node;
  const disk = trouble?.kind ?? (unread ? 'unreadable' : disks.length === 0 ? 'empty' : 'read');
  // A node and the one that was to replace it on its host cannot both run.
  const survives = facts.nodes.find((one) => sharesPort(one.member, member) && mayGoOn(one, facts)) === node;
  return { nodeId: member.nodeId, name: member.name, host, disk, found: describeFound(node, facts), survives };
}

function describeFound(
  { member, trouble, disks, isWritable, unread }: SurveyedNode,
  { cluster, plan }: RecoveryFacts,
): string {
  if (trouble !== null)
    return trouble.kind === 'away' ? 'its host does not respond' : `cannot be read: ${trouble.text}`;
  const held = disks.map(({ survey: { generationId, chosenUpTo, accepted, troubles } }) => {
    const { number } = parseGenerationId(generationId ?? '');
    const of = number === generationOf(cluster) ? '' : `generation ${number}, `;
    const more = accepted.length === 0 ? '' : `, accepted up to ${accepted.at(-1)?.upTo}`;
    return [`${of}chosen up to slot ${chosenUpTo}${more}`, ...troubles].join('; ');
  });
  const unfit = [
    ...plan.unused
      .filter(({ disk, why }) => why !== 'undecided' && disks.includes(disk))
      .map(({ why }) => `not used: ${describeUnusedDisk(why)}`),
    ...(isWritable ? [] : ['its disk is read-only']),
    ...(member.moving ? ['its data is only partly moved'] : []),
  ];
  return [...(held.length === 0 ? [unread ? describeUnread(unread.generationId) : 'no data'] : held), ...unfit].join(
    '; ',
  );
}

function describeUnread(generationId: string | null): string {
  const what =
    generationId === null
      ? 'data without a superblock'
      : `its data of generation ${parseGenerationId(generationId).number}`;
  return `has ${what}; not read yet, because its host has no runtime`;
}

function refusalsOf(facts: RecoveryFacts, survivors: readonly RecoveredNode[]): Advice[] {
  const { cluster, status, serving, nodes } = facts;
  const { name } = cluster;
  if (cluster.lifecycle === 'destroying') return [`${name} is partly destroyed.`];
  const isReplacing = recoveryRerunOf(facts) === 'replaces';
  if (isServing(status) === true && !isReplacing) {
    const replace = advice('Replace the nodes that are lost.', { kind: 'replaceNode', cluster: name });
    const isWhole = status.working.length === status.voters.length;
    return [joinAdvice([`${name} has a quorum, so there is nothing to recover.`, ...(isWhole ? [] : [replace])])];
  }
  // Nodes that take the place of an interrupted attempt, and former members that rejoin, are stopped and read first.
  const isStopped = (node: string) =>
    nodes.some(({ member, trouble }) => {
      const survives = survivors.some(({ nodeId }) => nodeId === member.nodeId);
      return member.name === node && (member.isLeaving ? survives : isReplacing && trouble?.kind !== 'away');
    });
  const following = status.members.filter(({ sample }) => isServing(status) === null && sample?.believedLeader);
  const signs = [
    ...following.flatMap(({ name: node }) => (isStopped(node) ? [] : `${node} follows a leader`)),
    ...serving.flatMap((node) => (isStopped(node) ? [] : `${node} serves clients`)),
  ];
  if (signs.length > 0)
    return [
      advice(
        `The majority of ${name} is not lost, although this console cannot reach it: ${formatList(signs)}. A recovery would create a second cluster alongside it. Restore connectivity to the hosts.`,
        { kind: 'checkHosts', hosts: nodes.filter(({ trouble }) => trouble !== null).map(({ host }) => host) },
      ),
    ];
  if (survivors.length > 0) return [...splitRefusals(facts), ...certificateRefusals(facts, survivors)];
  const why = nodes.map(
    (node) =>
      `${node.member.name}: ${facts.without.includes(node.member.nodeId) ? 'left out' : describeFound(node, facts)}`,
  );
  const problem = `No node of ${name} can be recovered (${why.join('; ')}).`;
  if (nodes.some((node) => isFit(node, []))) return [`${problem} Leave out fewer nodes.`];
  const remedy = nodes.some(({ trouble }) => trouble?.kind === 'unreadable')
    ? 'Make the data readable, then run this again. If it is lost,'
    : 'Bring back a host with a writable disk, or';
  return [
    advice(`${problem} ${remedy} restore a backup as a new cluster.`, {
      kind: 'restoreBackup',
    }),
  ];
}

/** Only the operator can say which of the divergent logs to keep. */
function splitRefusals({ nodes, plan }: RecoveryFacts): Advice[] {
  const undecided = plan.unused.filter(({ why }) => why === 'undecided');
  if (undecided.length === 0) return [];
  const isParty = ({ disks }: SurveyedNode) =>
    disks.some((own) => undecided.some(({ disk }) => disk === own || logsDiffer(disk, own)));
  const names = formatList(nodes.filter(isParty).map(({ member }) => member.name));
  const text = `The logs of ${names} differ, and neither side has a majority, so they cannot be combined. Back up each side. Then choose the side to discard, and specify only its nodes with --without: their disks are not used.`;
  return [advice(text, { kind: 'readRunbook', runbook: 'replicas-differ' })];
}

function certificateRefusals(facts: RecoveryFacts, survivors: readonly RecoveredNode[]): Advice[] {
  const { cluster, nodes, unasked } = facts;
  // A certificate renewal reaches only members that are still installed. Former members get new certificates when they
  // rejoin.
  const canRenew = nodes.some(({ member, disks }) => !member.isLeaving && disks.length > 0);
  const refusals = canRenew && hasExpired(facts, survivors) ? [renewal(facts, 'first')] : [];
  const running = nodes.filter(({ member, trouble }) => trouble?.kind === 'away' && unasked.includes(member.name));
  if (running.length === 0) return refusals;
  const hosts = running.map(({ host }) => host);
  const text = `The majority of ${cluster.name} may not be lost: the client port on ${formatList(hosts)} is open, but presents a certificate that has expired or is not trusted. Clients that are still connected may be served. Restore connectivity to the hosts, turn them off, or block that port.`;
  return [...refusals, advice(text, { kind: 'checkHosts', hosts })];
}

function hasExpired({ expired }: RecoveryFacts, survivors: readonly RecoveredNode[]): boolean {
  return survivors.some(({ nodeId }) => expired.includes(nodeId));
}

function renewal({ cluster: { name } }: RecoveryFacts, when: 'first' | 'afterwards'): Advice {
  const text = `Certificates of ${name} have expired, so the recovered nodes could not serve any client. Renew them ${when}; renewal does not need a majority.`;
  return advice(text, { kind: 'rotateCertificates', cluster: name });
}

function restoreWarnings({ cluster, generation }: RecoveryFacts): Advice[] {
  const attempt = unfinishedAttempt(cluster);
  if (!attempt?.hasBegun || attempt.state === 'committed' || attempt.command.kind === 'recover') return [];
  if (generation < generationOf(cluster)) return [];
  const text = `This continues with the data of the interrupted restore. The earlier data on the disks is set aside, and you can roll back to it afterwards.`;
  return [advice(text, { kind: 'showSetAside', cluster: cluster.name })];
}

/** An apply keeps the members, the revision and the leases, so it is preferable if it can bring a quorum back. */
function reinstalledWarnings(facts: RecoveryFacts): Advice[] {
  const { cluster, nodes, status } = facts;
  const unread = nodes.filter((node) => node.unread?.generationId === generationIdOf(cluster));
  const withData = nodes.filter((node) => !node.member.isLeaving && (unread.includes(node) || node.disks.length > 0));
  if (unread.length === 0 || withData.length < status.quorumSize || nodes.some(({ isEmptied }) => isEmptied)) return [];
  const text = `A quorum of the nodes still has its data, so a recovery may not be needed. Apply the plan first, which reinstalls ${formatList(unread.map(({ member }) => member.name))} with that data.`;
  return [advice(text, { kind: 'applyPlan', cluster: cluster.name })];
}

function describeTotalLoss(facts: RecoveryFacts): Advice {
  const { cluster, generation, plan, nodes } = facts;
  const { name } = cluster;
  if (rivalGenerationSince(facts) !== null) {
    const text = `Another console has started to recover or restore ${name}, and these disks have only the earlier data. All writes since then would be lost. If the host of one of its nodes can be reached, adopt ${name} from that host instead.`;
    return advice(text, { kind: 'adoptCluster' });
  }
  if (nodes.some((node) => node.unread))
    return `No data of the current generation was found. The data that was not read yet may be all that is left of ${name}.`;
  const data = generation < generationOf(cluster) ? `of generation ${generation}, from before` : 'that it had after';
  const begins = plan.upTo === 0 ? 'empty' : `with the data ${data} the last restore or recovery`;
  const text = `Nothing is left of the current data, so ${name} would start ${begins}. Stop its clients first, and restore a backup afterwards. If another console has moved it to other hosts, adopt it from those hosts instead.`;
  return advice(text, { kind: 'restoreInPlace', cluster: name });
}

function unreadableWarnings({ nodes }: RecoveryFacts): Advice[] {
  const unread = nodes.filter(({ trouble }) => trouble?.kind === 'unreadable').map(({ member }) => member.name);
  const text = `The data of ${formatList(unread)} cannot be read, and may have later writes. If you can repair that, do so first.`;
  return unread.length === 0 ? [] : [text];
}

function needlessWarnings(facts: RecoveryFacts): Advice[] {
  if (!facts.plan.isComplete || rivalGenerationSince(facts) !== null) return [];
  const stopped = facts.status.members.filter(({ service }) => service?.state === 'stopped');
  const starts = stopped.map(({ name }) => ({ kind: 'startNode', cluster: facts.cluster.name, node: name }) as const);
  const text =
    'A quorum of the disks is intact. If their nodes can be started and reach each other, no recovery is needed.';
  return [advice(text, ...starts)];
}

function formerWarnings({ status, served }: RecoveryFacts, nodes: readonly RecoveredNode[]): Advice[] {
  const former = nodes.filter(({ survives }) => !survives);
  if (former.length === 0) return [];
  const names = formatList(former.map(({ name }) => name));
  const warnings: Advice[] = [
    `${names} will be ${former.length === 1 ? 'a former member' : 'former members'}: rejected by the recovered nodes, and permanently stopped once the recovered nodes have served clients and this console reaches ${former.length === 1 ? 'its host' : 'their hosts'}. The data there is kept.`,
  ];
  const away = former.filter(({ disk }) => disk === 'away');
  if (away.length === 0) return warnings;
  const hosts = formatList(away.map(({ host }) => host));
  const [is, its] = away.length === 1 ? ['is', 'its node'] : ['are', 'their nodes'];
  const can =
    served !== 'yes' || away.length >= status.quorumSize
      ? 'can form a quorum and acknowledge writes that the recovered cluster never gets, and grant the same locks a second time'
      : 'can serve serializable reads from the old data';
  return [
    ...warnings,
    `Synod cannot tell whether ${hosts} ${is} dead or only cut off. Until ${away.length === 1 ? 'it' : 'they'} can be reached, ${its} ${can}. Make sure that ${hosts} ${is} powered off, or that no client can reach ${away.length === 1 ? 'it' : 'them'}. A former member also stops automatically when it reaches a recovered node that has served clients.`,
  ];
}

function otherWarnings(facts: RecoveryFacts, survivors: readonly RecoveredNode[]): Advice[] {
  const { cluster, releaseVersion, lockouts = [] } = facts;
  const unmanaged = (cluster.unmanaged ?? []).map(({ name }) => name);
  const warnings: Advice[] = [...settingRisks(cluster), ...lockouts];
  if (unmanaged.length > 0)
    warnings.push(
      `No console has installed ${formatList(unmanaged)}: stop each such node manually. Its disk is not read.`,
    );
  warnings.push(...releaseChangeWarnings(cluster, releaseVersion));
  if (survivors.length < 3) warnings.push(`Afterwards ${cluster.name} tolerates no failure until you add nodes.`);
  return warnings;
}
