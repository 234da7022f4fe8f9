/** Decides whether a recovery may run while another restore or recovery is unfinished. Pure. */
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { isSameReseedCommand } from '../../../../contract/model/reseed-command.ts';
import { assessUnfinishedReseed, unfinishedGenerationAdvice } from '../../../monitoring/status/unfinished-order.ts';
import { unfinishedReseed, nodesAwaitingDataRollback } from '../../../state/store/pure/reseed-states.ts';
import { type Advice, advice, joinAdvice } from '../../../state/failures/pure/advice.ts';
import type { PortProbeResults } from './ask-ports.ts';
import type { SurveyedNode } from './find-disks.ts';
import { abandonRecoveryAdvice } from './majority-lost.ts';
import type { SurvivingData } from './remains.ts';

type Facts = Pick<SurvivingData, 'cluster' | 'nodes' | 'status' | 'served' | 'dropped' | 'droppedByFinishing'> &
  Pick<PortProbeResults, 'serving'> & { readonly without: readonly string[] };

/** `continues`: the recovery would only finish an interrupted recovery. Empty: it may run. */
export function unfinishedReseedRefusals(facts: Facts, continues: boolean): Advice[] {
  const { cluster, nodes, status, without } = facts;
  const { command, stage } = unfinishedReseed(cluster) ?? {};
  const said = [assessUnfinishedReseed({ ...status, cluster })?.said ?? []].flat();
  if (command !== undefined && unfinishedGenerationAdvice(cluster) !== null) {
    const isSame = isSameReseedCommand(command, { kind: 'recover', without: [...without] }) && stage !== 'abandoning';
    // Allow a different recovery if the begun generation has lost a node: it then cannot be abandoned, and may be
    // impossible to finish.
    const hasLostNode = nodes.some((node) => !node.member.isLeaving && (isUnread(node) || !node.isWritable));
    if (!isSame && !(stage === 'begun' && hasLostNode)) return said;
  }
  const canBePutBack = ({ member, trouble, isWritable }: SurveyedNode) =>
    nodesAwaitingDataRollback(cluster).includes(member.nodeId) && trouble === null && isWritable;
  if (nodes.some(canBePutBack)) return said;
  if (facts.served === 'yes') return [];
  if (continues) return returned(facts);
  // The generation cannot be abandoned without its lost node, and its other nodes must not replace a serving cluster.
  const goesOn = ({ member, trouble, isWritable }: SurveyedNode) =>
    !member.isLeaving && !trouble && isWritable && !without.includes(member.nodeId);
  const back = nodes.filter(({ member }) => member.former && facts.serving.includes(member.name));
  return back.length > 0 && nodes.some(goesOn) ? [joinAdvice([describeBack(back), withoutMembers(facts)])] : [];
}

/**
 * Refuses to finish the recovery if former members have returned, and there is a way to keep their writes. If there is
 * none, the recovery is finished, and what that drops must be accepted.
 */
function returned(facts: Facts): Advice[] {
  const { cluster, nodes, serving, served } = facts;
  const former = nodes.filter(({ member }) => member.former?.hasStoodDown === false);
  const drops = (dropped: Facts['dropped'], { disks }: SurveyedNode) =>
    dropped.some(({ source }) => disks.includes(source));
  const hasMore = (node: SurveyedNode) =>
    serving.includes(node.member.name) || (drops(facts.droppedByFinishing, node) && !drops(facts.dropped, node));
  const back = former.filter((node) => hasMore(node) || (node.trouble?.kind !== 'away' && wasAway(cluster, node)));
  const abandon = [describeBack(back), abandonRecoveryAdvice(cluster.name)];
  const unread = unreadMembers(facts);
  if (unread.length === 0) return back.length > 0 && served === 'no' ? [joinAdvice(abandon)] : [];
  const doubt = `Abandoning may fail, because no data from ${formatList(unread)} was found. In that case, there is one alternative.`;
  return back.some(hasMore) ? [joinAdvice([...abandon, doubt, withoutMembers(facts)])] : [];
}

/** Without the seed's origin, only a node that was fenced and can be read is taken to have been there. */
function wasAway({ beginnings, order }: Facts['cluster'], { member: { nodeId }, trouble }: SurveyedNode): boolean {
  const isFenced = order?.fenced.some((one) => one.nodeId === nodeId);
  return beginnings?.at(-1)?.origin?.away.includes(nodeId) ?? (!isFenced || trouble !== null);
}

function describeBack(back: readonly SurveyedNode[]): string {
  const names = formatList(back.map(({ member }) => member.name));
  return `${names} ${back.length === 1 ? 'is' : 'are'} back, and may have writes that this recovery would lose.`;
}

function withoutMembers({ cluster, nodes }: Facts): Advice {
  const members = nodes.filter(({ member }) => !member.isLeaving).map(({ member }) => member);
  return advice(
    `Recover again without ${formatList(members.map(({ name }) => name))}, which continues on the nodes that are back.`,
    {
      kind: 'continueChange',
      cluster: cluster.name,
      command: { kind: 'recover', without: members.map(({ nodeId }) => nodeId) },
    },
  );
}

/** Names of the present generation's nodes whose disks cannot show whether it has served. */
function unreadMembers({ nodes }: Pick<Facts, 'nodes'>): string[] {
  return nodes.filter((node) => !node.member.isLeaving && isUnread(node)).map(({ member }) => member.name);
}

/** A wiped host answers, but reveals no more than an unreachable host. */
function isUnread({ trouble, disks }: SurveyedNode): boolean {
  return trouble !== null || disks.length === 0;
}

/** Warns of the writes that an interrupted recovery's nodes may have, if their disks cannot be read. */
export function replacedRecoveryWarnings(facts: Pick<Facts, 'cluster' | 'nodes' | 'served'>): string[] {
  const unread = unreadMembers(facts);
  if (facts.served === 'yes' || facts.cluster.beginnings?.at(-1)?.kind !== 'recover' || unread.length === 0) return [];
  return [
    `This replaces the interrupted recovery. If ${formatList(unread)} accepted writes after that recovery, those writes are lost: the data there cannot be checked.`,
  ];
}
