/** Answers a query after the flight records have filled its gaps. Without a console, nothing else would fill them. */
import { listed } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { HistoryBatch, HistoryQuestion } from '../../../contract/history.ts';
import type { Period } from '../../../contract/period.ts';
import type { HostContext } from '../../hosts/registry/context.ts';
import { answerHistory, type HistoryParts } from './history-answers.ts';

export interface FillingParts extends HistoryParts, Pick<HostContext, 'agents'> {
  readonly gaps: { fill(clusterId: string, period: Period): Promise<string[]>; loading(clusterId: string): Period[] };
}

export async function filledAnswer(parts: FillingParts, question: HistoryQuestion): Promise<HistoryBatch> {
  const { store, agents, gaps } = parts;
  const isAsked = (id: string) => question.keys.some((key) => key.startsWith(`${id}/`));
  const members = store
    .listClusters()
    .flatMap(({ clusterId }) => store.listMembers(clusterId))
    .filter(({ clusterId, nodeId, hostId }) => [clusterId, nodeId, hostId].some(isAsked));
  const failed: string[] = [];
  for (const clusterId of new Set(members.map((one) => one.clusterId)))
    failed.push(...(await gaps.fill(clusterId, question)));
  const batch = await answerHistory(parts, question);
  const unread = members
    .filter(({ nodeId, hostId }) => failed.includes(nodeId) || agents.stateOf(hostId)?.kind !== 'ready')
    .map(({ name }) => name);
  if (unread.length === 0 || batch.notice !== null) return batch;
  return { ...batch, notice: `There may be gaps, because the flight record of ${listed(unread)} cannot be read now.` };
}
