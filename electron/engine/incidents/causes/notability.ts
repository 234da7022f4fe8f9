/**
 * Separates problems from the hiccups that a busy host has all the time. Each event is judged by its own seconds and the
 * time before them, so the result does not depend on what else the period contains.
 */
import { INCIDENT_MARGIN_MS } from '../../../contract/incidents/incidents.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { periodEndingAt, periodMs, periodsOverlap, widenPeriod } from '../../../shared/periods.ts';
import { highest, median } from '../../../shared/statistics.ts';
import type { ClientEffect, NamedCause } from './cause.ts';
import { isChronicCause, hasStrongShift, causeScoreOf } from './changes.ts';
import { clientEffectsOf } from './effect.ts';
import {
  INCIDENT_TRAILING_MARGIN_MS,
  type IndexedIncidentFacts,
  type TimedSample,
  samplesIn,
  SAMPLE_SKEW_MS,
} from './facts.ts';
import { metricSignals } from './signals.ts';

/** Load must last this long to count. Clients that merely start together cause a shorter burst. */
const LASTING_MS = 8000;
const NOTICEABLE_MS = 1000;

const clientSignals = metricSignals.filter(
  ({ role, causes }) => role === 'symptom' || causes.includes('clientNetwork'),
);

const longestWaitMs = (sample: TimedSample) =>
  Math.max(sample.commitP99Ms ?? 0, sample.callP99Ms ?? 0, sample.longestPauseMs ?? 0, sample.longestSyncMs ?? 0);

/** An effect outlasts its cause, but never comes before it. */
export const mayCauseEffect = ({ fromUnixMs, toUnixMs }: Period, effect: Period) =>
  periodsOverlap({ fromUnixMs, toUnixMs: toUnixMs + SAMPLE_SKEW_MS }, effect);

/** The effects and findings that are not normal variation. */
export function notableCauses(
  facts: IndexedIncidentFacts,
  found: readonly NamedCause[],
  counts: (effect: ClientEffect) => boolean,
) {
  const plain = found.filter((one) => isPlain(facts, one) || isFelt(facts, one));
  const isBrief = (effect: ClientEffect) => effect.isSlowness || (!effect.cause && periodMs(effect) < SAMPLE_SKEW_MS);
  const effects = clientEffectsOf(
    facts,
    found,
    (effect) =>
      counts(effect) &&
      (!isBrief(effect) ||
        plain.some((one) => periodsOverlap(widenPeriod(one, SAMPLE_SKEW_MS), effect)) ||
        isFelt(facts, effect)),
  );
  return {
    effects,
    findings: found.filter((one) => plain.includes(one) || effects.some((effect) => mayCauseEffect(one, effect))),
  };
}

function isPlain(facts: IndexedIncidentFacts, one: NamedCause): boolean {
  const slowestMs = highest(samplesIn(facts, one), longestWaitMs) ?? 0;
  if (one.cause.isRoutine) return slowestMs >= NOTICEABLE_MS / 4;
  if (one.name === 'clientsLoad') return periodMs(one) >= LASTING_MS && slowestMs >= NOTICEABLE_MS / 10;
  const isHardFact = causeScoreOf(one, []) === Infinity;
  return (
    isHardFact ||
    isChronicCause(one) ||
    metricSignals.some((signal) => signal.causes.includes(one.name) && hasStrongShift(facts, signal, one))
  );
}

function isFelt(facts: IndexedIncidentFacts, period: Period): boolean {
  const samples = samplesIn(facts, period);
  // A wait is recorded when it ends.
  const wasWaiting = (sample: TimedSample) =>
    longestWaitMs(sample) >= NOTICEABLE_MS &&
    periodsOverlap(periodEndingAt(sample.toUnixMs, Math.max(sample.spanMs, longestWaitMs(sample))), period);
  return (
    isInIncident(facts, period) ||
    samples.some((sample) => sample.failedWrites) ||
    samplesIn(facts, { ...period, toUnixMs: period.toUnixMs + INCIDENT_TRAILING_MARGIN_MS }).some(wasWaiting) ||
    (periodMs(period) >= LASTING_MS && (median(samples, ({ callP50Ms }) => callP50Ms) ?? 0) >= NOTICEABLE_MS / 4) ||
    clientSignals.some((signal) => hasStrongShift(facts, signal, period))
  );
}

/** Only the start of an incident counts, because a warning can stay open for weeks. */
function isInIncident({ incidents = [], clusterId }: IndexedIncidentFacts, period: Period): boolean {
  return incidents.some(({ clusterId: ownId, beganAtUnixMs: fromUnixMs, endedAtUnixMs }) => {
    const toUnixMs = Math.min(endedAtUnixMs ?? Infinity, fromUnixMs + INCIDENT_MARGIN_MS);
    return ownId === clusterId && mayCauseEffect(period, widenPeriod({ fromUnixMs, toUnixMs }, SAMPLE_SKEW_MS));
  });
}
