/** What affected a drill's measurement besides its own faults: real failures, and stalls of the console. */
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { RECOVERY_MS } from '../../../../cluster-node/shared/judgement/causes/ranking.ts';
import type { Period } from '../../../contract/basics/period.ts';
import {
  type DrillOutcome,
  type DrillReport,
  type DrillMetrics,
  REAL_INCIDENTS_UNKNOWN,
} from '../../../contract/drills/drills.ts';
import type { IncidentFacts } from '../../../contract/incidents/causes.ts';
import { total } from '../../../shared/statistics.ts';
import { findRealFailures } from '../../incidents/causes/explain.ts';
import { type ExpectationRule, judgeExpectations } from '../file/expectations.ts';
import { Ended } from '../file/verdict.ts';

type RealIncidents = NonNullable<DrillReport['incidents']>;
type Span = DrillMetrics['writeGaps'][number];

/** A shorter stall is within the noise of a busy computer. */
const MIN_STALL_MS = 1000;
/** A node may exit this long before or after the step that stops it. */
const STEP_DOUBT_MS = 2000;
/** Writes that paused for less time did not wait for an election. */
const MIN_ELECTION_MS = 100;

/** `facts` cover the drill. `actions`: the steps in which the drill itself acted on the cluster. */
export function realIncidentsIn(facts: IncidentFacts, actions: DrillOutcome['steps']): RealIncidents {
  const sinceStart = ({ fromUnixMs, toUnixMs }: Period) => ({
    fromMs: fromUnixMs - facts.fromUnixMs,
    toMs: Math.min(toUnixMs, facts.toUnixMs) - facts.fromUnixMs,
  });
  const isInAction = (atMs: number) =>
    actions.some(
      ({ startedAtMs, endedAtMs }) => atMs >= startedAtMs - STEP_DOUBT_MS && atMs <= endedAtMs + STEP_DOUBT_MS,
    );
  return findRealFailures(facts)
    .map((one) => ({
      cause: one.name,
      title: one.cause.title,
      text: [one.subject?.name, one.text].filter(Boolean).join(' '),
      ...sinceStart(one),
    }))
    .filter(({ cause, fromMs }) => cause !== 'stopped' || !isInAction(fromMs))
    .sort((a, b) => a.fromMs - b.fromMs);
}

export interface Disturbances {
  /** undefined: the flight records could not be read. */
  readonly incidents: RealIncidents | undefined;
  /** The longest time in which the console did not run. */
  readonly stall: Span;
}

/**
 * `spoiled`: every missed limit may have been missed only because of a disturbance. A limit that was met in spite of one
 * holds, and so does a failure at another time. `remarks` follow the verdict's summary.
 */
export function judgeDisturbances(
  { incidents, stall }: Disturbances,
  { expect, figures }: { readonly expect: readonly ExpectationRule[]; readonly figures: DrillMetrics },
): { spoiled: Ended | null; remarks: string[] } {
  const stallMs = stall.toMs - stall.fromMs;
  const isStalled = stallMs >= Math.max(MIN_STALL_MS, figures.writeGapMs / 2);
  const real = [...new Set(incidents?.map(({ text }) => text))].join('; ');
  const events = [
    ...(real ? [`a real incident occurred: ${real}`] : []),
    ...(isStalled ? [`the console's computer stalled for ${formatDuration(Math.round(stallMs / 100) * 100)}`] : []),
  ].join('; ');
  const fails = (seen: DrillMetrics) => judgeExpectations(expect, seen).some(({ holds }) => holds === false);
  const unknown = incidents === undefined ? [REAL_INCIDENTS_UNKNOWN] : [];
  if (fails(figures) && !fails(undisturbedFigures(figures, [...(incidents ?? []), ...(isStalled ? [stall] : [])])))
    return {
      spoiled: new Ended('unknown', `the measurement was spoiled, because ${events}. Run the drill again`),
      remarks: unknown,
    };
  return { spoiled: null, remarks: [...(events ? [`During the drill, ${events}.`] : []), ...unknown] };
}

/** The figures at their best, if the disturbances are to blame for all that happened during them. */
function undisturbedFigures(figures: DrillMetrics, disturbances: readonly Span[]): DrillMetrics {
  const isClear = ({ fromMs, toMs }: Span) =>
    disturbances.every((one) => toMs < one.fromMs || fromMs > one.toMs + RECOVERY_MS);
  const longestClearMs = (spans: readonly Span[]) =>
    Math.max(0, ...spans.filter(isClear).map(({ fromMs, toMs }) => toMs - fromMs));
  const disturbed = figures.seconds.filter(
    ({ second }) => !isClear({ fromMs: second * 1000, toMs: (second + 1) * 1000 }),
  );
  const { p99Ms, writeGaps } = figures;
  const disturbedGaps = writeGaps.filter((gap) => !isClear(gap) && gap.toMs - gap.fromMs >= MIN_ELECTION_MS);
  return {
    ...figures,
    writeGapMs: writeGaps.every(isClear) ? figures.writeGapMs : longestClearMs(writeGaps),
    errors: figures.errors - total(disturbed, ({ errors }) => errors),
    p99Ms: disturbed.some(({ slowestMs }) => (slowestMs ?? Infinity) >= (p99Ms ?? 0)) ? null : p99Ms,
    leaderChanges: disturbedGaps.length > 0 ? 0 : figures.leaderChanges,
    probes: figures.probes?.map((probe) => {
      const bad = probe.outages.filter(({ state }) => state === 'bad');
      return bad.every(isClear) ? probe : { ...probe, longestBadMs: longestClearMs(bad) };
    }),
  };
}
