/** Decides whether a recovery may run while another restore or recovery is unfinished. Pure. */
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { isSameReseedCommand } from '../../../../contract/model/reseed-command.ts';
import { assessUnfinishedReseed, unfinishedGenerationAdvice } from '../../../monitoring/status/unfinished-order.ts';
import { unfinishedReseed, nodesAwaitingDataRollback } from '../../../state/store/pure/reseed-states.ts';
import { type Advice, advice, joinAdvice } from '../../../state/failures/pure/advice.ts';
import type { PortProbeResults } from './ask-ports.ts';
import type { SurveyedNode } from './find-disks.ts';
import { abandonRecoveryAdvice } from './majority-lost.ts';
import { hasWritesAfterSeed, isGenerationUnused, seedSlotOf, type SurvivingData } from './remains.ts';

type Facts = Pick<SurvivingData, 'cluster' | 'nodes' | 'status' | 'isOvertaken'> &
  Pick<PortProbeResults, 'serving'> & { readonly without: readonly string[] };

/** `continues`: the recovery would only finish an interrupted recovery. Empty: it may run. */
export function unfinishedReseedRefusals(facts: Facts, continues: boolean): Advice[] {
  const { cluster, nodes, status, without } = facts;
  const { command, stage } = unfinishedReseed(cluster) ?? {};
  const said = [assessUnfinishedReseed({ ...status, cluster })?.said ?? []].flat();
  if (command && unfinishedGenerationAdvice(cluster) !== null) {
    const isSame = isSameReseedCommand(command, { kind: 'recover', without: [...without] }) && stage !== 'abandoning';
    // Allow a different recovery if the begun generation has lost a node: it then cannot be abandoned, and may be
    // impossible to finish.
    const hasLostNode = nodes.some((node) => !node.member.isLeaving && (isUnread(node) || !node.isWritable));
    if (!isSame && !(stage === 'begun' && hasLostNode)) return said;
  }
  const canBePutBack = ({ member, trouble, isWritable }: SurveyedNode) =>
    nodesAwaitingDataRollback(cluster).includes(member.nodeId) && trouble === null && isWritable;
  if (nodes.some(canBePutBack)) return said;
  if (!isGenerationUnused(cluster, nodes)) return [];
  if (continues) return returned(facts);
  // The generation cannot be abandoned without its lost node, and its other nodes must not replace a serving cluster.
  const goesOn = ({ member, trouble, isWritable }: SurveyedNode) =>
    !member.isLeaving && !trouble && isWritable && !without.includes(member.nodeId);
  const back = nodes.filter(({ member }) => member.former && facts.serving.includes(member.name));
  return back.length > 0 && nodes.some(goesOn) ? [joinAdvice([describeBack(back), withoutMembers(facts)])] : [];
}

/**
 * Refuses to finish the recovery if former members have returned. Finishing would discard writes that they have made
 * since, or that could still be recovered from them.
 */
function returned(facts: Facts): Advice[] {
  const { cluster, nodes, serving, without } = facts;
  const { name, order } = cluster;
  const back = nodes.filter(({ member, trouble, disks }) => {
    if (member.former?.hasStoodDown !== false) return false;
    if (serving.includes(member.name)) return true;
    const hasMore = disks.some(({ survey }) => hasWritesAfterSeed(cluster, survey));
    if (order === undefined) return hasMore && facts.isOvertaken === true;
    const isFenced = order.fenced.some(({ nodeId }) => nodeId === member.nodeId);
    // An earlier attempt may have fenced a node whose host was away when the seed was built.
    const mayBeLeftOut = !isFenced || (hasMore && !without.includes(member.nodeId));
    const wasMember = order.before.nodes.some(({ nodeId, isLeaving }) => nodeId === member.nodeId && !isLeaving);
    return wasMember && mayBeLeftOut && trouble?.kind !== 'away';
  });
  if (back.length === 0) return [];
  if (order === undefined) return [joinAdvice([describeBack(back), withoutMembers(facts)])];
  const unread = unreadMembers(facts);
  const otherwise =
    unread.length === 0
      ? []
      : [
          `Abandoning may fail, because no data from ${formatList(unread)} was found. In that case, there is one alternative.`,
          withoutMembers(facts),
        ];
  return [joinAdvice([describeBack(back), abandonRecoveryAdvice(name), ...otherwise])];
}

function describeBack(back: readonly SurveyedNode[]): string {
  const names = formatList(back.map(({ member }) => member.name));
  return `${names} ${back.length === 1 ? 'is' : 'are'} back, and may have writes that this recovery would lose.`;
}

function withoutMembers({ cluster, nodes, isOvertaken }: Facts): Advice {
  const members = nodes.filter(({ member }) => !member.isLeaving).map(({ member }) => member);
  const effect = isOvertaken ? ': this uses the data of the nodes that are back' : '';
  return advice(`Recover again without ${formatList(members.map(({ name }) => name))}${effect}.`, {
    kind: 'continueChange',
    cluster: cluster.name,
    command: { kind: 'recover', without: members.map(({ nodeId }) => nodeId) },
  });
}

/** Warns of writes on former members that are lost if an interrupted recovery's seed is used. */
export function laterWritesWarnings(
  { cluster, nodes }: Pick<Facts, 'cluster' | 'nodes'>,
  continues: boolean,
): Advice[] {
  if (cluster.beginnings?.at(-1)?.kind !== 'recover' || !isGenerationUnused(cluster, nodes)) return [];
  const further = nodes.filter(
    ({ member, disks }) =>
      member.former?.hasStoodDown === false && disks.some(({ survey }) => hasWritesAfterSeed(cluster, survey)),
  );
  if (further.length === 0) return [];
  const names = formatList(further.map(({ member }) => member.name));
  const text = `The recovered data ends at slot ${seedSlotOf(cluster)}, and there are later writes on ${names}. They may have been acknowledged, and this recovery does not keep them.`;
  const canBeAbandoned = continues && cluster.order !== undefined;
  const nextStep = canBeAbandoned
    ? abandonRecoveryAdvice(cluster.name)
    : 'If you can, bring back the other hosts first, whose logs may allow these writes to be kept.';
  return [joinAdvice([text, nextStep])];
}

/** Names of the present generation's nodes whose disks cannot show whether it has served. */
export function unreadMembers({ nodes }: Pick<Facts, 'nodes'>): string[] {
  return nodes.filter((node) => !node.member.isLeaving && isUnread(node)).map(({ member }) => member.name);
}

/** A wiped host answers, but reveals no more than an unreachable host. */
function isUnread({ trouble, disks }: SurveyedNode): boolean {
  return trouble !== null || disks.length === 0;
}

export function describeSupersededRecovery(facts: Pick<Facts, 'nodes'>): string {
  const unread = unreadMembers(facts);
  const doubt =
    unread.length === 0
      ? 'That recovery has received no writes.'
      : `If ${formatList(unread)} accepted writes after that recovery, those writes are lost: the data there cannot be checked.`;
  return `This continues with the data of the nodes that have come back, and replaces the interrupted recovery. ${doubt}`;
}
