/** What the records do not cover. */
import { pluralize } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { overlapMs, periodMs, periodsOverlap, toPeriod, uncoveredPeriods } from '../../../shared/periods.ts';
import type { IndexedIncidentFacts, NodeIncidentFacts } from './facts.ts';
import { membersDuring, SETUP_MS } from './tenure.ts';

/** A record lags by a second or two, and its first sample takes as long. */
const LAG_MS = 3000;

/** The whole explanation for a period that cannot contain any data. null: the period can contain data. */
export function whyPeriodHasNoData(facts: IndexedIncidentFacts): string | null {
  const { fromUnixMs, toUnixMs, nowUnixMs, createdAtUnixMs = 0 } = facts;
  if (fromUnixMs > nowUnixMs) return `The period ${facts.between(facts)} has not started yet.`;
  if (fromUnixMs === toUnixMs) return `The period is empty: it starts and ends ${facts.at(fromUnixMs)}.`;
  return toUnixMs < createdAtUnixMs ? `The period ${facts.between(facts)} ended before the cluster was created.` : null;
}

/** One sentence for each record that is missing, wholly or in part. */
export function describeMissingFlightRecords(facts: IndexedIncidentFacts): string[] {
  const ofMembers = membersDuring(facts, facts).flatMap((node) => {
    if (node.problem !== null) return `The flight record of ${node.name} could not be read. ${node.problem}`;
    const [longest, ...shorter] = gapsOf(facts, node).sort((a, b) => periodMs(b) - periodMs(a));
    const more = shorter.length > 0 ? `, and ${pluralize(shorter.length, 'shorter gap')}` : '';
    return longest ? `${node.name} has no flight record ${facts.between(longest)}${more}.` : [];
  });
  return [
    ...ofMembers,
    ...departed(facts).map((slot) => `Member ${slot} has since been removed, along with its flight record.`),
  ];
}

/** Whether too much is missing to call the period quiet. */
export function mayHideProblem(facts: IndexedIncidentFacts): boolean {
  const isMissed = (node: NodeIncidentFacts) =>
    node.problem === null ? gapsOf(facts, node).length > 0 : !leftInGoodHealth(facts, node);
  return facts.samples.length === 0 || departed(facts).length > 0 || membersDuring(facts, facts).some(isMissed);
}

/** A planned removal deletes the node's record. But its peers heard it until it left, and there was no incident. */
function leftInGoodHealth(facts: IndexedIncidentFacts, { tenure, reports }: NodeIncidentFacts): boolean {
  const { clusterId, fromUnixMs, toUnixMs, createdAtUnixMs = 0, incidents = [] } = facts;
  if (tenure.toUnixMs > toUnixMs) return false;
  const past = { ...tenure, fromUnixMs: Math.max(fromUnixMs, createdAtUnixMs, tenure.fromUnixMs) };
  const hadIncident = incidents.some(
    (one) =>
      one.clusterId === clusterId &&
      periodsOverlap(past, { fromUnixMs: one.beganAtUnixMs, toUnixMs: one.endedAtUnixMs ?? Infinity }),
  );
  const heard = reports.filter(({ heartbeats }) => heartbeats);
  return !hadIncident && gapsIn(past, heard.map(coveredBy)).length === 0;
}

/** Whether a node's record of this time is missing, so that nothing can be ruled out for it. */
export function isPartlyUnrecorded(facts: IndexedIncidentFacts, period: Period): boolean {
  const isMissed = (gap: Period) => overlapMs(gap, period) >= Math.min(LAG_MS, periodMs(period));
  return (
    facts.samples.length === 0 ||
    departed(facts).length > 0 ||
    membersDuring(facts, period).some((node) => node.problem !== null || gapsOf(facts, node).some(isMissed))
  );
}

export function futurePeriodNotes(facts: IndexedIncidentFacts): string[] {
  if (facts.toUnixMs <= facts.nowUnixMs + LAG_MS) return [];
  return [`The period ends in the future. The records were read ${facts.at(facts.nowUnixMs)}.`];
}

/** The records of the others still name a member that was removed since. */
function departed({ nodes, samples }: IndexedIncidentFacts): number[] {
  const newestSlot = Math.max(...nodes.map(({ memberSlot }) => memberSlot));
  // They also name a new member before it first runs.
  const former = samples.flatMap(({ peers }) => peers.filter((one) => one.memberSlot < newestSlot || one.heartbeats));
  const named = new Set(former.map(({ memberSlot }) => memberSlot));
  for (const { memberSlot } of nodes) named.delete(memberSlot);
  return [...named];
}

function gapsOf(
  { fromUnixMs, toUnixMs, createdAtUnixMs = 0 }: IndexedIncidentFacts,
  node: NodeIncidentFacts,
): Period[] {
  const firstStart = node.events.find(
    ({ kind, lastRun, atUnixMs }) => kind === 'runBegan' && !lastRun && atUnixMs < createdAtUnixMs + SETUP_MS,
  );
  const past = {
    fromUnixMs: Math.max(fromUnixMs, node.tenure.fromUnixMs, firstStart?.atUnixMs ?? createdAtUnixMs),
    toUnixMs: Math.min(toUnixMs, node.readAtUnixMs),
  };
  const idle = [...node.absences, ...(node.standstill ? [node.standstill] : [])];
  return gapsIn(past, [...node.samples.map(coveredBy), ...idle]);
}

/** Up to one sample is missing where the ten-second samples end and the one-second samples begin. */
const coveredBy = (sample: Period): Period => ({
  ...toPeriod(sample),
  toUnixMs: sample.toUnixMs + Math.min(periodMs(sample), 10_000),
});

const gapsIn = (whole: Period, covered: readonly Period[]) =>
  uncoveredPeriods(whole, covered).filter((gap) => periodMs(gap) > LAG_MS);
