/** Ranks the signals by how far they moved from their own baseline, and from the other nodes. */
import type { IncidentSignalChange } from '../../../contract/incidents/causes.ts';
import type { Period } from '../../../contract/basics/period.ts';
import {
  episodesOf,
  itemsDuring,
  maxSumRun,
  overlapMs,
  periodEndingAt,
  periodMs,
  periodsOverlap,
  toPeriod,
} from '../../../shared/periods.ts';
import { highest, median, quantile } from '../../../shared/statistics.ts';
import type { NamedCause } from './cause.ts';
import { clientEventsIn, dominantClient } from './experience.ts';
import type { IndexedIncidentFacts, NodeIncidentFacts } from './facts.ts';
import { type MetricSignal, metricSignals } from './signals.ts';
import { nodeNamesOf } from './words.ts';

const BASELINE_MS = 120_000;
const STEPS = { minMs: 3000, maxCount: 300, minBaseline: 3, charted: 60 };
/** A shorter change scores in proportion to its length. */
const SUSTAINED_MS = 20_000;
/** Scores are in doublings. */
const MIN_SCORE = 0.6;
const STRONG_SCORE = 1.5;
const MUCH_STRONGER_RATIO = 2.5;
const RANK = { source: 1, symptom: 0.6, workload: 0.4, onOneNode: 1.25, besideEffect: 0.4 };
const FREEZE_MS = 1000;
/** No signal of another cause accounts for a freeze of this length. */
const LASTING_FREEZE_MS = 10_000;
const MAX_CHANGES = 4;

/** The strongest change of one signal, on the node where it was largest. */
export interface SignalShift extends Period {
  readonly signal: MetricSignal;
  readonly node: NodeIncidentFacts;
  /** The other nodes on which the signal moved about as much. */
  readonly alike?: readonly NodeIncidentFacts[];
  readonly baseline: Period;
  readonly before: number;
  readonly score: number;
}

function meanIn({ samples }: NodeIncidentFacts, { read }: MetricSignal, period: Period): number | null {
  let [sum, ms] = [0, 0];
  for (const sample of itemsDuring(samples, period)) {
    const value = read(sample);
    if (value === null) continue;
    sum += value * overlapMs(sample, period);
    ms += overlapMs(sample, period);
  }
  return ms === 0 ? null : sum / ms;
}

function stepsOf(period: Period, maxCount = STEPS.maxCount): Period[] {
  const length = Math.min(maxCount, Math.ceil(periodMs(period) / STEPS.minMs));
  const stepMs = periodMs(period) / length;
  return Array.from({ length }, (_, at) => periodEndingAt(period.fromUnixMs + (at + 1) * stepMs, stepMs));
}

/**
 * Chooses the baseline. If too little was recorded before the period, uses the period's first steps too, avoiding the
 * effect if possible.
 */
function baselineSteps<Step extends Period>(earlier: Step[], steps: Step[], effect: Period | null): Step[] {
  if (earlier.length >= STEPS.minBaseline) return earlier;
  const leading = steps.slice(0, Math.ceil(steps.length / 4));
  if (effect === null || !leading.some((step) => periodsOverlap(step, effect))) return leading;
  const calm = [...earlier, ...leading].filter((step) => step.toUnixMs <= effect.fromUnixMs);
  return calm.length > 0 ? calm : leading;
}

/** Finds the run of steps that lies furthest outside the middle half of the baseline. */
function shiftOf(
  node: NodeIncidentFacts,
  signal: MetricSignal,
  { period, effect = null }: { readonly period: Period; readonly effect?: Period | null },
): SignalShift | null {
  const measured = (whole: Period) =>
    stepsOf(whole).flatMap((step) => {
      const value = meanIn(node, signal, step);
      return value === null ? [] : { ...step, value };
    });
  const [earlier, steps] = [measured(periodEndingAt(period.fromUnixMs, BASELINE_MS)), measured(period)];
  const baseline = baselineSteps(earlier, steps, effect);
  const level = (share: number) => quantile(baseline, ({ value }) => value, share) ?? 0;
  let best = { sum: 0, ...period };
  for (const direction of signal.role === 'workload' ? [1, -1] : [1]) {
    const edge = level(0.5 + direction / 4) + signal.noise;
    const run = maxSumRun(
      steps,
      (step) => (direction * Math.log2((step.value + signal.noise) / edge) - MIN_SCORE) * periodMs(step),
    );
    if (run && run.sum > best.sum) best = run;
  }
  const score =
    (best.sum + MIN_SCORE * periodMs(best)) / Math.max(periodMs(best), Math.min(SUSTAINED_MS, periodMs(period)));
  if (best.sum <= 0 || score < MIN_SCORE) return null;
  const [compared = period] = episodesOf(baseline, Infinity);
  return { ...toPeriod(best), signal, node, score, baseline: toPeriod(compared), before: level(0.5) };
}

/** Returns the most significant shifts first. If the effect began before the period, the search starts with the effect. */
export function findSignalShifts(facts: IndexedIncidentFacts, effect: Period | null): SignalShift[] {
  const { fromUnixMs, toUnixMs } = facts.asked;
  const period = {
    fromUnixMs: Math.min(fromUnixMs, effect?.fromUnixMs ?? fromUnixMs),
    toUnixMs: Math.min(toUnixMs, facts.nowUnixMs),
  };
  return metricSignals
    .flatMap((signal) => {
      const [first, ...rest] = facts.nodes
        .flatMap((node) => shiftOf(node, signal, { period, effect }) ?? [])
        .sort((a, b) => b.score - a.score);
      if (first === undefined) return [];
      const similar = rest.filter(({ score }) => 2 * score >= first.score);
      const alike = similar.filter((one) => periodsOverlap(one, first)).map(({ node }) => node);
      const place = similar.length === 0 ? RANK.onOneNode : 1;
      const time = effect === null || periodsOverlap(first, effect) ? 1 : RANK.besideEffect;
      return { ...first, alike, rank: first.score * RANK[signal.role] * place * time };
    })
    .sort((a, b) => b.rank - a.rank);
}

const isStrongShift = ({ score }: Pick<SignalShift, 'score'>) => score >= STRONG_SCORE;

/**
 * Whether the signal shifted strongly during `event`. A `source` signal is more specific than a symptom, so a shorter
 * shift is enough.
 */
export function hasStrongShift({ nodes }: IndexedIncidentFacts, signal: MetricSignal, event: Period): boolean {
  const sustainedMs = signal.role === 'source' ? SUSTAINED_MS / 2 : SUSTAINED_MS;
  const weight = Math.min(1, periodMs(event) / sustainedMs);
  return nodes.some((node) =>
    isStrongShift({ score: weight * (shiftOf(node, signal, { period: toPeriod(event) })?.score ?? 0) }),
  );
}

/** A sustained cause is chronic, except for CPU starvation, which is normal on some hosts. */
export const isChronicCause = (one: NamedCause) => periodMs(one) >= SUSTAINED_MS && one.name !== 'cpuStarved';

/** Scores a cause by how far its signals moved. A hard fact, such as an exit, has no signal and scores Infinity. */
export function causeScoreOf(one: NamedCause, shifts: readonly SignalShift[]): number {
  const indicates = ({ causes }: MetricSignal) => causes.includes(one.name);
  if (one.cause.isRoutine) return 0;
  if (one.harm || !metricSignals.some(indicates)) return Infinity;
  return highest(shifts, (shift) => (indicates(shift.signal) && periodsOverlap(shift, one) ? shift.score : null)) ?? 0;
}

/** Finds a shift that is much stronger than all `reasons`, and that no cause in `found` explains. */
export function unexplainedShift(
  shifts: readonly SignalShift[],
  reasons: readonly NamedCause[],
  found: readonly NamedCause[],
): SignalShift | undefined {
  const withstands = (one: NamedCause, shift: SignalShift) => {
    const score = causeScoreOf(one, shifts);
    // A cause that is part of the baseline cannot stand out from it.
    const isOld = isChronicCause(one) && overlapMs(one, shift.baseline) >= periodMs(shift.baseline) / 4;
    // An obvious cause yields only to a signal that indicates another cause. Empty reads, for example, cannot freeze a
    // node.
    const isPlain = isStrongShift({ score }) || one.name === 'paused' || (one.strength?.stalledMs ?? 0) >= FREEZE_MS;
    const isCertain = one.name === 'paused' && periodMs(one) >= LASTING_FREEZE_MS;
    const isExempt = !one.cause.isRoutine && (isOld || isCertain || (isPlain && shift.signal.causes.length === 0));
    return isExempt || score * MUCH_STRONGER_RATIO >= shift.score;
  };
  const isExplained = (shift: SignalShift) =>
    found.some((one) => overlapMs(one, shift) > periodMs(shift) / 2 && withstands(one, shift));
  return shifts.find(
    (shift) =>
      shift.signal.role === 'source' &&
      isStrongShift(shift) &&
      !reasons.some((one) => withstands(one, shift)) &&
      reasons.some((one) => periodsOverlap(one, shift)) &&
      !isExplained(shift),
  );
}

/** Each change carries its chart, because the history lacks many signals, and a post-mortem outlives the record. */
export function signalChangesOf(facts: IndexedIncidentFacts, shifts: readonly SignalShift[]): IncidentSignalChange[] {
  const shown = shifts.slice(0, MAX_CHANGES);
  const fromUnixMs = Math.min(facts.fromUnixMs, ...shown.map((shift) => shift.fromUnixMs));
  const toUnixMs = Math.min(facts.toUnixMs, facts.nowUnixMs);
  const charted = { fromUnixMs: fromUnixMs - Math.min(BASELINE_MS, (toUnixMs - fromUnixMs) / 2), toUnixMs };
  const steps = stepsOf(charted, STEPS.charted);
  const short = (value: number | null) => value && Number(value.toPrecision(3));
  return shown.map(({ signal, node, alike = [], before, ...shift }) => {
    // Compare with the nodes whose signal did not shift, if there are any.
    const moved = alike.length + 1 < facts.nodes.length ? [node, ...alike] : [node];
    const own = (period: Period) => short(meanIn(node, signal, period));
    const others = (period: Period) =>
      short(median(facts.nodes, (one) => (moved.includes(one) ? null : meanIn(one, signal, period))));
    return {
      ...toPeriod(shift),
      signal: signal.name,
      label: signal.label,
      unit: signal.unit,
      node: nodeNamesOf(moved),
      client: dominantClient(clientEventsIn(facts, shift).filter(({ kind }) => kind === signal.name)).client,
      before: short(before) ?? 0,
      during: own(shift) ?? 0,
      others: others(shift),
      chart: { ...charted, values: steps.map(own), others: steps.map(others) },
    };
  });
}
