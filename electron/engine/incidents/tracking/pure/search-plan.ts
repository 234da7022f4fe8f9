/** Decides from the hosts' surveys which periods to replay, and which periods cannot be searched. */
import {
  SLOW_COMMIT_THRESHOLDS,
  type FlightRecordSummary,
} from '../../../../../cluster-node/shared/contract/calls/recording.ts';
import type { IncidentThresholds } from '../../../../contract/incidents/incidents.ts';
import { HOUR_MS, MINUTE_MS, type Period } from '../../../../contract/basics/period.ts';
import {
  clipPeriods,
  periodEndingAt,
  uncoveredPeriods,
  periodMs,
  splitPeriod,
  mergePeriods,
  periodsWithOverlap,
} from '../../../../shared/periods.ts';

export interface IncidentSearch {
  readonly period: Period;
  readonly surveys: readonly (Omit<FlightRecordSummary, 'nextUnixMs'> & { problem: string | null })[];
  readonly createdAtUnixMs: number;
  readonly thresholds: IncidentThresholds;
  /** The times at which an operation's grace period ended. The nodes do not know these times. */
  readonly deadlines: readonly number[];
}

const LEAD_MS = 30_000;
/** The first minutes of a cluster are replayed as a whole, so that the first start of its nodes is recognised. */
export const CLUSTER_SETUP_WINDOW_MS = 10 * MINUTE_MS;
const WINDOWS_PER_BATCH = 24;

/** Oldest first, each at most an hour long. Between these windows, no node saw anything begin or end. */
export function incidentSearchWindows({
  period,
  surveys,
  createdAtUnixMs,
  thresholds,
  deadlines,
}: IncidentSearch): Period[] {
  const isMoreSensitive =
    thresholds.slowFactor < SLOW_COMMIT_THRESHOLDS.slowFactor ||
    thresholds.slowFloorMs < SLOW_COMMIT_THRESHOLDS.slowFloorMs;
  const tailMs = MINUTE_MS + 2 * thresholds.lastsSeconds * 1000;
  const wanted = [
    ...[period.fromUnixMs, ...deadlines].map((atUnixMs) => periodEndingAt(atUnixMs, 0)),
    periodEndingAt(period.toUnixMs, isMoreSensitive ? 24 * HOUR_MS : 5 * MINUTE_MS),
    periodEndingAt(createdAtUnixMs + CLUSTER_SETUP_WINDOW_MS, CLUSTER_SETUP_WINDOW_MS),
    ...surveys.flatMap(({ transitions }) => transitions),
    // A problem that began in a summarized period may have lasted beyond it.
    ...surveys.flatMap(({ summarized }) => summarized.map(({ toUnixMs }) => periodEndingAt(toUnixMs + 2 * LEAD_MS, 0))),
  ].map(({ fromUnixMs, toUnixMs }) => ({ fromUnixMs: fromUnixMs - LEAD_MS, toUnixMs: toUnixMs + tailMs }));
  return clipPeriods(mergePeriods(wanted, tailMs), period).flatMap((window) => splitPeriod(window, HOUR_MS));
}

/**
 * Newest first; the windows of a batch are oldest first. A batch reaches `overlapMs` into the next newer batch, so that
 * both see a problem that spans their boundary.
 */
export function incidentSearchBatches(windows: readonly Period[], overlapMs: number): Period[][] {
  const batches: Period[][] = [];
  for (let end = windows.length; end > 0; end -= WINDOWS_PER_BATCH) {
    const overlap = windows.slice(end, end + 1).flatMap((next) => splitPeriod(next, overlapMs).slice(0, 1));
    batches.push([...windows.slice(Math.max(0, end - WINDOWS_PER_BATCH), end), ...overlap]);
  }
  return batches;
}

/** The periods that fewer than `quorum` nodes have recorded. An unreadable record is assumed to cover the whole period. */
export function unrecordedPeriods({ period, surveys, createdAtUnixMs }: IncidentSearch, quorum: number): Period[] {
  const recorded = surveys.flatMap(({ problem, recorded: own }) => (problem === null ? mergePeriods(own) : [period]));
  return uncoveredPeriods(period, periodsWithOverlap(quorum, recorded)).filter(
    (gap) => periodMs(gap) > MINUTE_MS && gap.toUnixMs > createdAtUnixMs + CLUSTER_SETUP_WINDOW_MS,
  );
}
