/** The interface of a cause. Each cause is one file in rules/ and one line in registry.ts. */
import type { Evidence, Facts } from '../../../contract/causes.ts';
import type { metrics } from '../../../contract/metrics.ts';
import type { Scene, SceneNode } from './facts.ts';
import { type Span, spanOf } from './periods.ts';

export interface Found extends Span {
  /** Where the cause was. Empty: no host is to blame. */
  readonly nodes: readonly SceneNode[];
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
  /** Every occurrence in the records, also outside of the stretch. */
  find(scene: Scene): Found[];
  /** A sentence that rules the cause out if nothing was found. null: the data is inconclusive. */
  against(scene: Scene): string | null;
}

export const nodeSeries = (nodes: readonly SceneNode[], metric: keyof typeof metrics.node) =>
  nodes.map(({ nodeId }) => `${nodeId}/${metric}`);
export const hostSeries = ({ hostId }: SceneNode, metric: keyof typeof metrics.host) => [`${hostId}/${metric}`];

export function inChart(span: Span, keys: string[], text: string): Evidence {
  return { ...spanOf(span), text, link: { kind: 'chart', keys } };
}

export function inJournal(span: Span, { nodeId }: SceneNode, text: string): Evidence {
  return { ...spanOf(span), text, link: { kind: 'journal', nodeId } };
}

export function inAudit(act: Facts['acts'][number]): Evidence {
  const text = `${act.who} ran "${act.title}"${act.why === null ? '' : ` and gave the reason "${act.why}"`}.`;
  return { ...spanOf(act), text, link: { kind: 'audit' } };
}
