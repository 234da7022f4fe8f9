/** What a row of the table of causes is. Each is a file in rules/ and a line in registry.ts. */
import type { Evidence, Facts } from '../../../contract/causes.ts';
import type { metrics } from '../../../contract/metrics.ts';
import type { Scene, SceneNode } from './scene.ts';
import { type Span, spanOf } from './spans.ts';

export interface Found extends Span {
  /** Where the cause lay. Empty: it is no host's fault. */
  readonly nodes: readonly SceneNode[];
  /** A clause with what, where and when. */
  readonly text: string;
  readonly evidence: readonly Evidence[];
  /** Names of causes that can bring this about. If one of them covers its time, this becomes evidence of that one. */
  readonly symptomOf?: readonly string[];
}

export interface Cause {
  readonly title: string;
  /** It is worth telling, but does not say why writes suffered. */
  readonly explainsNothing?: true;
  /** Every occurrence in the records, also outside of the stretch. */
  find(scene: Scene): Found[];
  /** What speaks against it when nothing was found, as a sentence. null: the figures do not tell. */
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
