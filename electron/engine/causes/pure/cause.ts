/** The interface of a cause. Each cause is one file in rules/ and one line in registry.ts. */
import type { Evidence, Facts } from '../../../contract/causes.ts';
import type { metrics } from '../../../contract/metrics.ts';
import type { Period } from '../../../contract/period.ts';
import type { IndexedFacts, NodeFacts } from './facts.ts';
import { periodOf } from './periods.ts';

export interface Found extends Period {
  /** Where the cause was. Empty: no host is to blame. */
  readonly nodes: readonly NodeFacts[];
  /** A clause with what, where and when. */
  readonly text: string;
  readonly evidence: readonly Evidence[];
  /**
   * Names of causes that can lead to this one. If one of them covers the same time, this becomes evidence for that one.
   */
  readonly symptomOf?: readonly string[];
}

export interface Cause {
  readonly title: string;
  /** Worth reporting, but does not explain why writes were affected. */
  readonly explainsNothing?: true;
  /** Every occurrence in the records, also outside of the period. */
  find(facts: IndexedFacts): Found[];
  /** A sentence that rules the cause out if nothing was found. null: the data is inconclusive. */
  against(facts: IndexedFacts): string | null;
}

export const nodeSeries = (nodes: readonly NodeFacts[], metric: keyof typeof metrics.node) =>
  nodes.map(({ nodeId }) => `${nodeId}/${metric}`);
export const hostSeries = ({ hostId }: NodeFacts, metric: keyof typeof metrics.host) => [`${hostId}/${metric}`];

export function inChart(period: Period, keys: string[], text: string): Evidence {
  return { ...periodOf(period), text, link: { kind: 'chart', keys } };
}

export function inJournal(period: Period, { nodeId }: NodeFacts, text: string): Evidence {
  return { ...periodOf(period), text, link: { kind: 'journal', nodeId } };
}

export function inAudit(act: Facts['acts'][number]): Evidence {
  const text = `${act.who} ran "${act.title}"${act.why === null ? '' : ` and gave the reason "${act.why}"`}.`;
  return { ...periodOf(act), text, link: { kind: 'audit' } };
}
