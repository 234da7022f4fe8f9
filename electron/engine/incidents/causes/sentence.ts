/** Puts an effect and its causes into one sentence, without repeating any timestamp. */
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { Period } from '../../../contract/basics/period.ts';
import type { ClientEffect, DetectedCause } from './cause.ts';
import { describeDeletedKeyCount, massDeletionsIn } from './deletions.ts';
import { describeEffect, describeLeadership, lastLedSampleBefore, leadersIn } from './effect.ts';
import { hasNewTimeouts } from './experience.ts';
import { type IndexedIncidentFacts, type NodeIncidentFacts, SAMPLE_SKEW_MS } from './facts.ts';
import { describeSilentNodes } from './words.ts';

const CAUSES_IN_SENTENCE = 3;

/** `repeats`: the number of further occurrences that this one represents. */
export type ReportedCause = DetectedCause & { readonly repeats: number };

export interface IncidentSummaryInput {
  readonly effect: ClientEffect | null;
  /** What accounts for the effect. */
  readonly reasons: readonly ReportedCause[];
  /** What else happened at that time. */
  readonly beside: readonly ReportedCause[];
  /** The records are inconclusive. */
  readonly isOpen: boolean;
  /** Clients noticed something that is not part of the incident. */
  readonly hasForeignEffect: boolean;
}

export function incidentSummarySentence(
  facts: IndexedIncidentFacts,
  { effect, reasons, beside, isOpen, hasForeignEffect }: IncidentSummaryInput,
): string {
  if (effect === null) return withoutEffect(facts, [...reasons, ...beside], { isOpen, hasForeignEffect });
  const what = describeEffect(facts, effect);
  // If the leader at the start is unknown, the first one in the records may have been elected afterwards.
  const leaders = effect.cause || !lastLedSampleBefore(facts, effect) ? [] : leadersIn(facts, effect);
  const clausesOf = clauseWriter(facts, effect, leaders[0]);
  if (isOpen)
    return `${what}, and the cause is not known${beside.length > 0 ? `; the records show only that ${clausesOf(beside)}` : ''}.`;
  const isNamed = groupsOf(reasons)
    .slice(0, CAUSES_IN_SENTENCE)
    .some((group) => group.some(({ subject, nodes }) => subject && nodes[0] === leaders[0]));
  // The loss of the majority is implied, so it is not mentioned.
  const also = beside.filter(({ nodes }) => nodes.length > 0);
  const clauses = [
    clausesOf(reasons),
    describeLeadership(facts, { leaders, reasons, isNamed }) ?? [],
    also.length > 0 ? `also, ${clausesOf(also)}` : [],
  ];
  return `${what}: ${clauses.flat().join('; ')}.`;
}

function withoutEffect(
  facts: IndexedIncidentFacts,
  found: readonly ReportedCause[],
  { isOpen, hasForeignEffect }: Pick<IncidentSummaryInput, 'isOpen' | 'hasForeignEffect'>,
): string {
  const seen = clauseWriter(facts, null)(found);
  const when = facts.between(facts.asked);
  const isUnrecorded = facts.samples.length === 0;
  const lost = facts.nodes.filter(({ lostSinceUnixMs }) => lostSinceUnixMs < Infinity);
  if (isOpen && isUnrecorded)
    return `What happened ${when} is not known: ${lost.length > 0 ? `${describeSilentNodes(lost)}, and ` : ''}no record of that time could be read.`;
  if (isOpen && seen === '' && hasNewTimeouts(facts))
    return `Some requests timed out ${when}, and the cause is not known.`;
  if (isOpen)
    return `What happened ${when} is only partly known; the records ${seen ? `show only that ${seen}` : 'that exist show nothing unusual'}.`;
  const [deletion] = massDeletionsIn(facts);
  if (seen === '' && deletion)
    return `${describeDeletedKeyCount(deletion)} were deleted ${facts.at(deletion.atUnixMs)}, while the nodes were healthy.`;
  if (seen === '') return `The records show nothing unusual ${when}.`;
  if (hasForeignEffect) return `The records show that ${seen}.`;
  return `${isUnrecorded ? 'It is unknown whether writes were affected' : 'No node recorded slow or failed writes'}, but ${seen}.`;
}

/** The whole clause, with its time. */
export function causeClauseOf(facts: IndexedIncidentFacts, one: ReportedCause): string {
  return [one.subject?.name, one.text, one.time ?? facts.when(one), ...asides(one)].filter(Boolean).join(' ');
}

const asides = ({ remark, repeats }: ReportedCause) => [
  remark && `(${remark})`,
  repeats > 0 && `(and ${repeats} more like it)`,
];

/** The returned function leaves out a time that the sentence has already said, beginning with that of `effect`. */
function clauseWriter(facts: IndexedIncidentFacts, effect: Period | null, leader?: NodeIncidentFacts) {
  const said: Period[] = effect === null ? [] : [effect];
  const nameOf = ({ subject, nodes }: ReportedCause) =>
    subject && `${subject.name}${nodes[0] === leader ? ' (the leader)' : ''}`;
  const clause = (group: readonly [ReportedCause, ...ReportedCause[]]) => {
    const [first] = group;
    const isSaid = said.some((period) => beginTogether(period, first));
    said.push(first);
    const isAlone = group.length === 1;
    const ownTime = isAlone ? (first.time ?? facts.when(first)) : facts.at(first.fromUnixMs);
    const time = isSaid ? effect === null && 'at the same time' : ownTime;
    const names = formatList(group.flatMap((one) => nameOf(one) ?? []));
    return [names, isAlone ? first.text : first.subject?.plural, time, ...asides(first)].filter(Boolean).join(' ');
  };
  return (found: readonly ReportedCause[]) => {
    const groups = groupsOf(found);
    const more = groups.slice(CAUSES_IN_SENTENCE).flat().length;
    const rest = more > 0 ? [`${more} more in the list of causes`] : [];
    return [...groups.slice(0, CAUSES_IN_SENTENCE).map(clause), ...rest].join('; ');
  };
}

const beginTogether = (a: Period, b: Period) => Math.abs(a.fromUnixMs - b.fromUnixMs) <= SAMPLE_SKEW_MS;

/** The same thing on several nodes at the same time is one clause. */
function groupsOf(found: readonly ReportedCause[]): [ReportedCause, ...ReportedCause[]][] {
  const groups: [ReportedCause, ...ReportedCause[]][] = [];
  for (const one of found) {
    const isSame = ([first]: readonly [ReportedCause, ...ReportedCause[]]) =>
      first.text === one.text && asides(first).join() === asides(one).join() && beginTogether(first, one);
    const group = one.subject && groups.find(isSame);
    if (group) group.push(one);
    else groups.push([one]);
  }
  return groups;
}
