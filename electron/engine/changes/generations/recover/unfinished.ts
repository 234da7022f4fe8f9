/** Decides whether a recovery may run while another restore or recovery is unfinished. Pure. */
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { isSameReseedCommand } from '../../../../contract/model/reseed-command.ts';
import {
  assessUnfinishedReseed,
  isHeldBack,
  unfinishedGenerationAdvice,
} from '../../../monitoring/status/unfinished-order.ts';
import { unfinishedReseed, nodesAwaitingDataRollback } from '../../../state/store/pure/reseed-states.ts';
import { type Advice, advice, joinAdvice } from '../../../state/failures/pure/advice.ts';
import type { PortProbeResults } from './ask-ports.ts';
import type { SurveyedNode } from '../data-folders/find-disks.ts';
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
    // Allow a different recovery if the begun generation has lost a node or accepted a write: it then cannot be
    // abandoned, and may be impossible to finish.
    const hasLostNode = nodes.some((node) => !node.member.isLeaving && (isUnread(node) || !node.isWritable));
    const isStuck = hasLostNode || (command.kind === 'recover' && facts.served === 'maybe');
    if (!isSame && !(stage === 'begun' && isStuck)) return said;
  }
  const canBePutBack = ({ member, trouble, isWritable }: SurveyedNode) =>
    nodesAwaitingDataRollback(cluster).includes(member.nodeId) && trouble === null && isWritable;
  if (nodes.some(canBePutBack)) return said;
  if (facts.served === 'yes') return [];
  if (continues) return refusalsToFinish(facts);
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
function refusalsToFinish(facts: Facts): Advice[] {
  const { cluster, nodes, serving, served, status } = facts;
  const former = nodes.filter(({ member }) => member.former?.hasStoodDown === false);
  const drops = (dropped: Facts['dropped'], { disks }: SurveyedNode) =>
    dropped.some(({ source }) => disks.includes(source));
  const hasMore = (node: SurveyedNode) =>
    serving.includes(node.member.name) || (drops(facts.droppedByFinishing, node) && !drops(facts.dropped, node));
  const back = former.filter(
    (node) => hasMore(node) || (node.trouble?.kind !== 'away' && wasAwayForSeed(cluster, node)),
  );
  const why =
    back.length > 0
      ? describeBack(back)
      : 'Former members returned during this recovery, and may have writes that it would lose.';
  if ((back.length > 0 || isHeldBack(status)) && served === 'no' && unreadMembers(facts).length === 0)
    return [joinAdvice([why, abandonRecoveryAdvice(cluster.name)])];
  const canReplace = back.some((node) => hasMore(node) && (node.isWritable || node.trouble !== null));
  return canReplace ? [joinAdvice([describeBack(back), withoutMembers(facts)])] : [];
}

/** Without the seed's origin, only a node that was fenced and can be read is taken to have been there. */
function wasAwayForSeed(
  { beginnings, order }: Facts['cluster'],
  { member: { nodeId }, trouble }: SurveyedNode,
): boolean {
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
