/** How a cause of the catalog is found in flight records. Each rule is in rules/, and has one line in registry.ts. */
import type { Link } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import type { CauseName } from '../../../../cluster-node/shared/judgement/causes/catalog.ts';
import type { CauseDescription } from '../../../../cluster-node/shared/judgement/causes/description.ts';
import type { CauseSign } from '../../../../cluster-node/shared/judgement/causes/diagnosis.ts';
import type { InjectedFault } from '../../../../cluster-node/shared/judgement/causes/fault-reach.ts';
import type { CauseEvidence, IncidentFacts } from '../../../contract/incidents/causes.ts';
import type { metricDefinitions } from '../../../contract/monitoring/metrics.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { toPeriod } from '../../../shared/periods.ts';
import type { Advice } from '../../state/failures/pure/advice.ts';
import type { IndexedIncidentFacts, NodeIncidentFacts } from './facts.ts';

/**
 * Who was affected, widest first. `node`: the clients of one node. `clients`: some clients could not do their work.
 * `latency`: writes succeeded, but late. `requests`: single requests were refused, perhaps those of a stranger.
 * `unattributed`: requests failed or were slow, and the records do not say whose or why.
 */
export const effectReaches = ['everyone', 'node', 'clients', 'latency', 'requests', 'unattributed'] as const;
export type EffectReach = (typeof effectReaches)[number];

/** `text` is a clause without the time. */
export interface ClientEffect extends CauseEvidence {
  readonly reach: EffectReach;
  /** The cause whose `harm` this effect is. Missing: writes stopped, failed or were slow. */
  readonly cause?: CauseName;
  /** If the effect happened more than once: text that follows the time, and the sum of all durations. */
  readonly again?: string;
  readonly totalMs?: number;
  /** The combined period of this effect and the effects that adjoin it. Set only if that period is much longer. */
  readonly impact?: Period;
  /** The refused connections may be those of a port scan, so it is unknown whether a client was affected. */
  readonly mayBeStranger?: true;
  /** Requests succeeded, but late. */
  readonly isSlowness?: true;
  /** Most writes were late, not just a few. Such a slowdown counts as time in which clients were affected. */
  readonly areMostWritesSlow?: boolean;
}

/** A direction in which nothing arrived, between member slots. */
export type LinkSilence = Link & Period;

/** How strong a cause was, as far as that was measured. A drill imitates it from this. */
interface Strength {
  /** The node had no process. */
  readonly isDown?: true;
  /** The delay of each sync, or of each message. */
  readonly delayMs?: number;
  /** The longest time for which the disk or the process stalled. */
  readonly stalledMs?: number;
  readonly lossRatio?: number;
  /** The share of the time in which the node could run. */
  readonly cpuRatio?: number;
  /** Connections were refused or closed, and not left without an answer. */
  readonly isRejected?: boolean;
  readonly silences?: readonly LinkSilence[];
}

export interface DetectedCause extends Period, Omit<CauseSign<NodeIncidentFacts>, 'name'> {
  /** A clause that says what happened and where, but not when. If `subject` is set, the clause omits the subject. */
  readonly text: string;
  /** The node that is the clause's subject. `plural` replaces `text` if several nodes were affected: "were frozen". */
  readonly subject?: { readonly name: string; readonly plural: string };
  /** Replaces the formatted period, if that would not read well. */
  readonly time?: string;
  /** Follows the time, in brackets. */
  readonly remark?: string | undefined;
  readonly evidence: readonly CauseEvidence[];
  readonly strength?: Strength;
  /** Set if the cause is an injected fault. */
  readonly fault?: InjectedFault;
  /** This occurrence can explain an effect on writes, despite its rule's `explainsNothing`. */
  readonly affectsWrites?: true;
  /** More specific alternatives to the cause's `brief`, longest first. */
  readonly briefs?: readonly string[];
  /** The nodes that the advice is about, if they differ from those that are blamed. */
  readonly adviceFor?: readonly NodeIncidentFacts[];
  /** If the cause explains the effect on several nodes, a single piece of advice names all of them. */
  readonly hasJointAdvice?: boolean;
  /** Replaces the catalog's advice with one that only a console can give, as in the status. */
  readonly advice?: Advice | undefined;
  /** What the cause did to clients, if that does not show in the progress of the log: "Puts were refused". */
  readonly harm?: Pick<ClientEffect, 'text' | 'reach' | 'mayBeStranger'>;
}

export interface CauseRule {
  /** Worth reporting, but does not explain why writes were affected. It may still explain its own `harm`. */
  readonly explainsNothing?: true;
  /** The cause can keep requests from reaching a node, so the lost requests appear in no record. */
  readonly losesRequests?: true;
  /** The cause also happens regularly in a healthy cluster, so it may fall within an effect by chance. */
  readonly isRoutine?: true;
  /** A short occurrence disappears in the averages of coarse samples, so these cannot rule it out. */
  readonly needsFineSamples?: true;
  /** Every occurrence in the records, also outside of the period. */
  find(facts: IndexedIncidentFacts, name: CauseName): DetectedCause[];
  /** Whether a more specific cause already reports this one. It is then neither found nor ruled out. */
  isFoundAsAnother?(facts: IndexedIncidentFacts): boolean;
  /** Describes evidence of the cause that was too weak for `find`. Such evidence keeps the cause from being ruled out. */
  sign?(facts: IndexedIncidentFacts, name: CauseName): string | null;
  /** A sentence that rules the cause out if nothing was found. null: it was not measured. */
  against(facts: IndexedIncidentFacts): string | null;
}

export type NamedCause = DetectedCause & {
  readonly name: CauseName;
  readonly cause: CauseRule & CauseDescription;
  readonly advice: Advice;
  /** Somebody did this to end another cause at the same node. */
  readonly isRemedy?: boolean;
};

export const nodeSeriesKeys = (nodes: readonly NodeIncidentFacts[], metric: keyof typeof metricDefinitions.node) =>
  nodes.map(({ nodeId }) => `${nodeId}/${metric}`);
export const hostSeriesKeys = ({ hostId }: NodeIncidentFacts, metric: keyof typeof metricDefinitions.host) => [
  `${hostId}/${metric}`,
];

export function chartEvidence(period: Period, keys: string[], text: string): CauseEvidence {
  return { ...toPeriod(period), text, link: { kind: 'chart', keys } };
}

export function journalEvidence(period: Period, { nodeId }: NodeIncidentFacts, text: string): CauseEvidence {
  return { ...toPeriod(period), text, link: { kind: 'journal', nodeId } };
}

export function auditEvidence(act: IncidentFacts['acts'][number]): CauseEvidence {
  const text = `${act.who} ran "${act.title}"${act.why === null ? '' : ` and gave the reason "${act.why}"`}.`;
  return { ...toPeriod(act), text, link: { kind: 'audit' } };
}
