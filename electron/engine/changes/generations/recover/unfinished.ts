/** Decides what a recovery does about a restore or recovery that is unfinished. Pure. */
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { isSameReseedCommand } from '../../../../contract/model/reseed-command.ts';
import { isServing } from '../../../monitoring/status/cluster-status.ts';
import { assessUnfinishedReseed, isHeldBack } from '../../../monitoring/status/unfinished-order.ts';
import { unfinishedReseed, nodesAwaitingDataRollback } from '../../../state/store/pure/reseed-states.ts';
import { type Advice, joinAdvice } from '../../../state/failures/pure/advice.ts';
import type { PlannedRisk } from '../../runner/risks.ts';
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

/** An attempt may have committed just before its console died, and only the disks of its founders can show that. */
export function unseenCommitRisks({
  cluster,
  nodes,
  served,
}: Pick<Facts, 'cluster' | 'nodes' | 'served'>): PlannedRisk[] {
  const founders = nodes.filter(({ member }) => !member.isLeaving);
  const isRead = ({ trouble, isEmptied }: SurveyedNode) => trouble === null && !isEmptied;
  if (served === 'yes' || !hasBegunGeneration(cluster) || founders.some(isRead)) return [];
  const names = formatList(founders.map(({ member, host }) => `${member.name} on ${host}`));
  const text = `The data of ${names} cannot be read. If the interrupted attempt got far enough to accept writes there, they are lost.`;
  const nextStep = 'Bring that data back if you can. Otherwise accept the loss.';
  return [{ kind: 'loss', subject: 'attempt', text, ifRefused: { nextStep } }];
}
