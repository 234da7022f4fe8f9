/**
 * Separates problems from the hiccups that a busy host has all the time. Each event is judged by its own seconds and the
 * time before them, so the result does not depend on what else the period contains.
 */
import { MARGIN_MS } from '../../../contract/incidents.ts';
import type { Period } from '../../../contract/period.ts';
import { endingAt, lengthOf, overlap, widened } from '../../../shared/periods.ts';
import { highest, median } from '../../../shared/statistics.ts';
import type { Named } from './cause.ts';
import { isLasting, movesStrongly, scoreOf } from './changes.ts';
import { type Effect, effectsOf } from './effect.ts';
import { AFTER_MS, type IndexedFacts, type Sample, samplesIn } from './facts.ts';
import { NEAR_MS } from './sentence.ts';
import { signals } from './signals.ts';

/** Clients that start together cause a shorter burst. */
const LASTING_MS = 8000;
const NOTICEABLE_MS = 1000;

const clientSignals = signals.filter(({ role, causes }) => role === 'symptom' || causes.includes('clientNetwork'));

const longestWaitMs = (sample: Sample) =>
  Math.max(sample.commitP99Ms ?? 0, sample.callP99Ms ?? 0, sample.longestPauseMs ?? 0, sample.longestSyncMs ?? 0);

/** An effect outlasts its cause, but never comes before it. */
export const mayLeadTo = ({ fromUnixMs, toUnixMs }: Period, effect: Period) =>
  overlap({ fromUnixMs, toUnixMs: toUnixMs + NEAR_MS }, effect);

/** The effects and findings that are not normal variation. */
export function notableAmong(facts: IndexedFacts, found: readonly Named[]) {
  const plain = found.filter((one) => isPlain(facts, one) || isFelt(facts, one));
  const isBrief = (effect: Effect) => effect.isSlowness || (!effect.isHarm && lengthOf(effect) < NEAR_MS);
  const effects = effectsOf(
    facts,
    found,
    (effect) =>
      !isBrief(effect) || plain.some((one) => overlap(widened(one, NEAR_MS), effect)) || isFelt(facts, effect),
  );
  return {
    effects,
    findings: found.filter((one) => plain.includes(one) || effects.some((effect) => mayLeadTo(one, effect))),
  };
}

function isPlain(facts: IndexedFacts, one: Named): boolean {
  const slowestMs = highest(samplesIn(facts, one), longestWaitMs) ?? 0;
  if (one.cause.isRoutine) return slowestMs >= NOTICEABLE_MS / 4;
  if (one.name === 'clientsLoad') return lengthOf(one) >= LASTING_MS && slowestMs >= NOTICEABLE_MS / 10;
  const isHardFact = scoreOf(one, []) === Infinity;
  return (
    isHardFact ||
    isLasting(one) ||
    signals.some((signal) => signal.causes.includes(one.name) && movesStrongly(facts, signal, one))
  );
}

function isFelt(facts: IndexedFacts, period: Period): boolean {
  const samples = samplesIn(facts, period);
  // A wait is recorded when it ends.
  const wasWaiting = (sample: Sample) =>
    longestWaitMs(sample) >= NOTICEABLE_MS &&
    overlap(endingAt(sample.toUnixMs, Math.max(sample.spanMs, longestWaitMs(sample))), period);
  return (
    isInIncident(facts, period) ||
    samples.some((sample) => sample.failedWrites) ||
    samplesIn(facts, { ...period, toUnixMs: period.toUnixMs + AFTER_MS }).some(wasWaiting) ||
    (lengthOf(period) >= LASTING_MS && (median(samples, ({ callP50Ms }) => callP50Ms) ?? 0) >= NOTICEABLE_MS / 4) ||
    clientSignals.some((signal) => movesStrongly(facts, signal, period))
  );
}

/** Only the start of an incident counts, because a warning can stay open for weeks. */
function isInIncident({ incidents = [], clusterId }: IndexedFacts, period: Period): boolean {
  return incidents.some(({ clusterId: ownId, beganAtUnixMs: fromUnixMs, endedAtUnixMs }) => {
    const toUnixMs = Math.min(endedAtUnixMs ?? Infinity, fromUnixMs + MARGIN_MS);
    return ownId === clusterId && mayLeadTo(period, widened({ fromUnixMs, toUnixMs }, NEAR_MS));
  });
}
