/** Decides what a recovery does about a restore or recovery that is unfinished. Pure. */
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { isSameReseedCommand } from '../../../../contract/model/reseed-command.ts';
import { isServing } from '../../../monitoring/status/cluster-status.ts';
import { assessUnfinishedReseed, isHeldBack } from '../../../monitoring/status/unfinished-order.ts';
import { unfinishedReseed, nodesAwaitingDataRollback } from '../../../state/store/pure/reseed-states.ts';
import { type Advice, joinAdvice } from '../../../state/failures/pure/advice.ts';
import type { SurveyedNode } from '../data-folders/find-disks.ts';
import { classifyAttempt, hasBegunGeneration } from '../steps/attempt.ts';
import type { RecoveryFacts } from './facts.ts';
import { abandonRecoveryAdvice } from './majority-lost.ts';

type Facts = Pick<RecoveryFacts, 'cluster' | 'nodes' | 'status' | 'served' | 'serving' | 'without'>;

/** The same recovery has committed, and its nodes serve, so only the last steps are left. */
export function isOnlyFinishing({ cluster, status, served, without }: Facts): boolean {
  const { command, stage } = unfinishedReseed(cluster) ?? {};
  if (command === undefined || !isSameReseedCommand(command, { kind: 'recover', without: [...without] })) return false;
  return (stage === 'begun' || stage === 'served') && served === 'yes' && isServing(status) === true;
}

/** A new recovery takes the place of this attempt, whether or not its nodes have a quorum. */
export function replacesAttempt({ cluster, served }: Pick<Facts, 'cluster' | 'served'>): boolean {
  const stage = unfinishedReseed(cluster)?.stage;
  return stage === 'stopping' || (stage === 'begun' && served !== 'yes');
}

/** Empty: the recovery may run. */
export function unfinishedReseedRefusals(facts: Facts): Advice[] {
  const { cluster, nodes, status, serving } = facts;
  const { kind, stage } = unfinishedReseed(cluster) ?? {};
  const said = [assessUnfinishedReseed({ ...status, cluster })?.said ?? []].flat();
  const isUsable = ({ trouble, isWritable }: SurveyedNode) => trouble === null && isWritable;
  const waiting = nodes.filter(({ member }) => nodesAwaitingDataRollback(cluster).includes(member.nodeId));
  if (stage === 'abandoning' || waiting.some(isUsable)) return said;
  if (stage !== 'stopping' && stage !== 'begun') return [];
  const canAbandon = classifyAttempt(cluster, nodes).kind === 'uncommitted';
  if (kind !== 'recover') {
    // A restore that has lost a node may be impossible to finish.
    const isWhole = nodes.every((node) => node.member.isLeaving || (isUsable(node) && node.disks.length > 0));
    return (stage === 'stopping' ? canAbandon : isWhole) ? said : [];
  }
  // Abandoning does not interrupt the nodes that serve clients again.
  const isOldQuorumBack = !hasBegunGeneration(cluster) && isServing(status) === true;
  const isFormerServing = nodes.some(({ member }) => member.former && serving.includes(member.name));
  const hasReturned = isOldQuorumBack || isFormerServing || isHeldBack(status);
  if (!hasReturned || !canAbandon) return [];
  const why = 'The lost majority has returned, and may have writes that this recovery would lose.';
  return [joinAdvice([why, abandonRecoveryAdvice(cluster.name)])];
}

/** Warns of the writes that an interrupted recovery's nodes may have, if their disks cannot be read. */
export function replacedRecoveryWarnings({
  cluster,
  nodes,
  served,
}: Pick<Facts, 'cluster' | 'nodes' | 'served'>): string[] {
  const unread = classifyAttempt(cluster, nodes).unproven.flatMap(({ member }) =>
    member.isLeaving ? [] : member.name,
  );
  if (served === 'yes' || cluster.beginnings?.at(-1)?.kind !== 'recover' || unread.length === 0) return [];
  return [
    `This replaces the interrupted recovery. If ${formatList(unread)} accepted writes after that recovery, those writes are lost: the data there cannot be checked.`,
  ];
}
