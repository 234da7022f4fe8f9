/** Decides from the hosts' surveys which periods to replay, and which periods cannot be searched. */
import {
  RECORDED_SLOW_COMMITS,
  type RecordSurvey,
} from '../../../../../cluster-node/shared/contract/calls/recording.ts';
import type { Thresholds } from '../../../../contract/incidents.ts';
import { HOUR_MS, MINUTE_MS, type Period } from '../../../../contract/period.ts';
import { clipped, endingAt, gapsIn, lengthOf, split, union, whenAtLeast } from '../../../../shared/periods.ts';

export interface Search {
  readonly period: Period;
  readonly surveys: readonly (Omit<RecordSurvey, 'nextUnixMs'> & { isOldAgent: boolean; problem: string | null })[];
  readonly createdAtUnixMs: number;
  readonly thresholds: Thresholds;
  /** Times at which an operation stopped excusing a problem. The nodes do not know them. */
  readonly deadlines: readonly number[];
}

const LEAD_MS = 30_000;
/** The first minutes of a cluster are replayed as a whole, so that the first start of its nodes is recognised. */
export const SETUP_MS = 10 * MINUTE_MS;
/** The records of 0.4.0 and earlier hold less than this. */
const OLD_RECORD_MS = 7 * 24 * HOUR_MS;
const WINDOWS_PER_BATCH = 24;

/** Oldest first, each at most an hour long. Between these windows, no node saw anything begin or end. */
export function windowsOf({ period, surveys, createdAtUnixMs, thresholds, deadlines }: Search): Period[] {
  const isMoreSensitive =
    thresholds.slowFactor < RECORDED_SLOW_COMMITS.slowFactor ||
    thresholds.slowFloorMs < RECORDED_SLOW_COMMITS.slowFloorMs;
  const tailMs = MINUTE_MS + 2 * thresholds.lastsSeconds * 1000;
  const wanted = [
    ...[period.fromUnixMs, ...deadlines].map((atUnixMs) => endingAt(atUnixMs, 0)),
    endingAt(period.toUnixMs, isMoreSensitive ? 24 * HOUR_MS : 5 * MINUTE_MS),
    endingAt(createdAtUnixMs + SETUP_MS, SETUP_MS),
    ...surveys.flatMap(({ isOldAgent, recorded, transitions, summarized }) =>
      isOldAgent
        ? clipped(recorded, endingAt(period.toUnixMs, OLD_RECORD_MS))
        : // A problem that began in a summarized period may have lasted beyond it.
          [...transitions, ...summarized.map(({ toUnixMs }) => endingAt(toUnixMs + 2 * LEAD_MS, 0))],
    ),
  ].map(({ fromUnixMs, toUnixMs }) => ({ fromUnixMs: fromUnixMs - LEAD_MS, toUnixMs: toUnixMs + tailMs }));
  return clipped(union(wanted, tailMs), period).flatMap((window) => split(window, HOUR_MS));
}

/**
 * Newest first; the windows of a batch are oldest first. A batch reaches `overlapMs` into the next newer batch, so that
 * both see a problem that spans their boundary.
 */
export function batchesOf(windows: readonly Period[], overlapMs: number): Period[][] {
  const batches: Period[][] = [];
  for (let end = windows.length; end > 0; end -= WINDOWS_PER_BATCH) {
    const overlap = windows.slice(end, end + 1).flatMap((next) => split(next, overlapMs).slice(0, 1));
    batches.push([...windows.slice(Math.max(0, end - WINDOWS_PER_BATCH), end), ...overlap]);
  }
  return batches;
}

/** The times of which fewer than `quorum` nodes have a record. A record that could not be read may have any time. */
export function unrecordedIn({ period, surveys, createdAtUnixMs }: Search, quorum: number): Period[] {
  const recorded = surveys.flatMap(({ problem, recorded: own }) => (problem === null ? union(own) : [period]));
  return gapsIn(period, whenAtLeast(quorum, recorded)).filter(
    (gap) => lengthOf(gap) > MINUTE_MS && gap.toUnixMs > createdAtUnixMs + SETUP_MS,
  );
}
