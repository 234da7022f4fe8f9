/** What a recovery finds of an unfinished restore or recovery, and its objections to replacing that. Pure. */
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { isServing } from '../../../monitoring/status/cluster-status.ts';
import { assessAttempt, isHeldBack } from '../../../monitoring/status/unfinished-order.ts';
import {
  type CommitState,
  nodesAwaitingDataRollback,
  unfinishedAttempt,
} from '../../../state/store/pure/reseed-states.ts';
import { type Advice, joinAdvice } from '../../../state/failures/pure/advice.ts';
import type { PlannedRisk } from '../../runner/risks.ts';
import type { SurveyedNode } from '../data-folders/find-disks.ts';
import { classifyAttempt, hasBegunGeneration, judgeRerun, type Rerun } from '../steps/attempt.ts';
import type { RecoveryFacts } from './facts.ts';
import { abandonRecoveryAdvice } from './majority-lost.ts';

type Evidence = Pick<RecoveryFacts, 'cluster' | 'nodes' | 'served'>;
type Facts = Evidence & Pick<RecoveryFacts, 'status' | 'serving' | 'without'>;

/** `leftOut`: the nodes that the new attempt does not take over. */
export function commitSeenByRecovery(
  { cluster, nodes, served }: Evidence,
  leftOut: readonly SurveyedNode[] = [],
): CommitState {
  const isBegun = hasBegunGeneration(cluster);
  if (isBegun && served === 'yes') return 'committed';
  // An abandonment reads only the last attempt's founders.
  if (isBegun && leftOut.some(({ member }) => !member.isLeaving)) return 'unknown';
  return classifyAttempt(cluster, nodes).seen === 'uncommitted' ? 'uncommitted' : 'unknown';
}

export function recoveryRerunOf(facts: Facts): Rerun {
  const evidence = { seen: commitSeenByRecovery(facts), lacksQuorum: isServing(facts.status) !== true };
  return judgeRerun(facts.cluster, { kind: 'recover', without: [...facts.without] }, evidence);
}

/** Empty: the recovery may run. */
export function unfinishedReseedRefusals(facts: Facts): Advice[] {
  const { cluster, nodes, status, serving } = facts;
  const said = [assessAttempt({ ...status, cluster })?.said ?? []].flat();
  const isUsable = ({ trouble, isWritable }: SurveyedNode) => trouble === null && isWritable;
  const waiting = nodes.filter(({ member }) => nodesAwaitingDataRollback(cluster).includes(member.nodeId));
  if (recoveryRerunOf(facts) === 'refused' || waiting.some(isUsable)) return said;
  const attempt = unfinishedAttempt(cluster);
  if (attempt === null || attempt.state === 'committed') return [];
  const canAbandon = judgeRerun(cluster, 'abandon', classifyAttempt(cluster, nodes)) === 'discards';
  if (attempt.command.kind !== 'recover') {
    // A restore that has lost a node may be impossible to finish.
    const isWhole = nodes.every((node) => node.member.isLeaving || (isUsable(node) && node.disks.length > 0));
    return (attempt.hasBegun ? isWhole : canAbandon) ? said : [];
  }
  // Abandoning does not interrupt the nodes that serve clients again.
  const isOldQuorumBack = !hasBegunGeneration(cluster) && isServing(status) === true;
  const isFormerServing = nodes.some(({ member }) => member.former && serving.includes(member.name));
  const hasReturned = isOldQuorumBack || isFormerServing || isHeldBack(status);
  if (!hasReturned || !canAbandon) return [];
  const why = 'The lost majority has returned, and may have writes that this recovery would lose.';
  return [joinAdvice([why, abandonRecoveryAdvice(cluster.name)])];
}

/** An attempt may have committed just before its console died, and only the disks of its founders can show that. */
export function unseenCommitRisks({ cluster, nodes, served }: Evidence): PlannedRisk[] {
  const founders = nodes.filter(({ member }) => !member.isLeaving);
  const isRead = ({ trouble, isEmptied }: SurveyedNode) => trouble === null && !isEmptied;
  if (served === 'yes' || !hasBegunGeneration(cluster) || founders.some(isRead)) return [];
  const names = formatList(founders.map(({ member, host }) => `${member.name} on ${host}`));
  const text = `The data of ${names} cannot be read. If the interrupted attempt got far enough to accept writes there, they are lost.`;
  const nextStep = 'Bring that data back if you can. Otherwise accept the loss.';
  return [{ kind: 'loss', subject: 'attempt', text, ifRefused: { nextStep } }];
}
