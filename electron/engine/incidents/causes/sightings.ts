/**
 * What was seen in a period, whether or not a cause accounts for it: the conditions of its incidents, and the failing
 * duties in its flight records. A period that has any is never called quiet.
 */
import type { IncidentKind } from '../../../../cluster-node/shared/contract/common/conditions.ts';
import { type WithLastErrors, withLastErrors } from '../../../../cluster-node/shared/contract/common/last-error.ts';
import { incidentKindOf } from '../../../../cluster-node/shared/judgement/documented-kinds.ts';
import type { IncidentExplanation, IncidentFacts } from '../../../contract/incidents/causes.ts';
import type { Incident } from '../../../contract/incidents/incidents.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { periodMs, periodsOverlap, toPeriod } from '../../../shared/periods.ts';
import { incidentReportIn } from '../../../shared/post-mortem.ts';
import type { IndexedIncidentFacts } from './facts.ts';
import { dutyFailuresOf, problemOfDuty } from './recorded-failures.ts';
import { MAX_INCIDENT_TIMELINE_LINES } from './timeline.ts';
import { createTimeFormatter, PLACEHOLDER_TIME_ZONE, type TimeFormatter } from './words.ts';

const MAX_SHOWN = 3;
/** As for incidents. A new standby is behind for a moment. */
const MIN_RECORDED_MS = 5000;

interface Sighting extends Period, WithLastErrors {
  readonly kind: IncidentKind;
  readonly title: string;
  readonly text: string;
}

/** Every cause is about the service of clients, so none accounts for a standby's or a backup's problem. */
export const isOfDuty = ({ kind }: Pick<Sighting, 'kind'>) => kind === 'standby' || kind === 'backup';

function sightingsOfIncident(incident: NonNullable<IncidentFacts['incidents']>[number], nowUnixMs: number): Sighting[] {
  return [incident, ...(incident.symptoms ?? [])].flatMap(({ kind, title, text = '', lastErrors, ...times }) => {
    const { beganAtUnixMs: fromUnixMs, endedAtUnixMs } = times;
    const toUnixMs = endedAtUnixMs ?? Math.max(fromUnixMs, nowUnixMs);
    return kind && title ? { kind, title, text, lastErrors, fromUnixMs, toUnixMs } : [];
  });
}

/** The incident that began last comes first, because an old warning is no news. */
export function sightingsIn(facts: IndexedIncidentFacts): Sighting[] {
  const { clusterId, clusterName: name = 'The cluster', incidents = [], nodes, nowUnixMs, asked } = facts;
  const stored = incidents
    .filter((one) => (one.clusterId ? one.clusterId === clusterId : nodes.some(({ hostId }) => hostId === one.hostId)))
    .sort((a, b) => b.beganAtUnixMs - a.beganAtUnixMs)
    .flatMap((one) => sightingsOfIncident(one, nowUnixMs));
  const all = stored.filter((one) => periodsOverlap(one, asked));
  const recorded = nodes.flatMap(dutyFailuresOf).sort((a, b) => periodMs(b) - periodMs(a));
  for (const duty of recorded.filter((one) => periodMs(one) >= MIN_RECORDED_MS && periodsOverlap(one, asked))) {
    const { kind } = incidentKindOf(duty.condition);
    if (all.some((one) => one.kind === kind && periodsOverlap(one, duty))) continue;
    const { past, lastErrors } = problemOfDuty(duty, { clusterId, name });
    all.push({ kind, ...past, lastErrors, ...toPeriod(duty) });
  }
  return all;
}

const describe = (sightings: readonly Sighting[], { when }: TimeFormatter) =>
  sightings
    .slice(0, MAX_SHOWN)
    .map((one) => `${one.title} (${when(one)}). ${one.text}`.trim())
    .join(' ');

const errorsOf = ({ lastErrors }: IncidentExplanation, sightings: readonly Sighting[]) =>
  withLastErrors(lastErrors, ...sightings.map((one) => one.lastErrors));

/** Adds the sightings to an explanation that is about something else. */
export function withSightings(
  explanation: IncidentExplanation,
  sightings: readonly Sighting[],
  times: TimeFormatter,
): IncidentExplanation {
  const { causes, sentence, notKnown } = explanation;
  const hasCause = causes.some(({ explains }) => explains);
  const open = hasCause ? sightings.filter(isOfDuty) : sightings;
  const errors = errorsOf(explanation, sightings);
  if (open.length === 0) return { ...explanation, ...errors };
  const seen = `Seen, with no known cause: ${describe(open, times)}`;
  return {
    ...explanation,
    ...errors,
    ...(hasCause ? { notKnown: [seen, ...notKnown] } : { sentence: `${sentence} ${seen}` }),
  };
}

/** Makes an explanation about the sightings. Its findings become other events of the period. */
export function ledBySightings(
  explanation: IncidentExplanation,
  sightings: readonly Sighting[],
  times: TimeFormatter,
): IncidentExplanation {
  const [main] = sightings;
  if (main === undefined) return explanation;
  const report = incidentReportIn(explanation);
  const lines = sightings.slice(0, MAX_SHOWN).flatMap((one) => {
    const began = { kind: 'effect', atUnixMs: one.fromUnixMs, text: `${one.title}.` } as const;
    const ended = { kind: 'recovery', atUnixMs: one.toUnixMs, text: `Over: ${one.title}.` } as const;
    return times.goesOn(one) || one.toUnixMs > explanation.toUnixMs ? [began] : [began, ended];
  });
  const others = report.timeline.map((line) => ({ ...line, kind: 'event' as const }));
  return {
    ...explanation,
    ...errorsOf(explanation, sightings),
    verdict: 'unknown',
    ...(isOfDuty(main) && { ruledOut: [] }),
    sentence: `${describe(sightings, times)} The cause is not known.`,
    causes: explanation.causes.map((one) => ({ ...one, explains: false, isConsequence: false })),
    report: {
      ...report,
      title: `${main.title}: cause not known`,
      cause: 'Not known',
      timeline: [...lines, ...others].slice(0, MAX_INCIDENT_TIMELINE_LINES).sort((a, b) => a.atUnixMs - b.atUnixMs),
    },
  };
}

/** A stored post-mortem that calls its period quiet lacks its incident. The sentences need `withLocalTimes`. */
export function withOwnIncident(explanation: IncidentExplanation, incident: Incident): IncidentExplanation {
  if (explanation.verdict !== 'quiet' || explanation.causes.some(({ isOrdinary }) => !isOrdinary)) return explanation;
  const read = { fromUnixMs: -Infinity, toUnixMs: Infinity };
  const times = createTimeFormatter({ whole: explanation, read, latestUnixMs: Infinity }, PLACEHOLDER_TIME_ZONE);
  return ledBySightings(explanation, sightingsOfIncident(incident, explanation.toUnixMs), times);
}
