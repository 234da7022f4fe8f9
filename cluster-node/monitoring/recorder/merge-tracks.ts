/** Several tracks cover the same time. These functions stream them as one sequence without overlaps, oldest first. */
import type { RecordedPeriod } from '../../shared/contract/calls/recording.ts';
import {
  type AnomalyDetailTrack,
  isAnomalyDetailTrack,
  sampleSpanOf,
  SAMPLE_TIER_STEP_MS,
  type SampleTier,
} from './format.ts';
import type { FlightRecordLine, FlightRecordFiles } from './record-files.ts';

export type SampleSourceTrack = SampleTier | AnomalyDetailTrack;

export interface SampleLine {
  readonly line: FlightRecordLine;
  readonly source: SampleSourceTrack;
  readonly beganUnixMs: number;
}

/** The ends of adjacent samples may differ by this much. */
const SLACK_MS = 500;
const ALL_TIME = { fromUnixMs: -Infinity, toUnixMs: Infinity };

/** The samples from `fromUnixMs` on that lie wholly `within`. Each source fills the gaps of the sources before it. */
export async function* mergedSampleLines(
  files: FlightRecordFiles,
  [source, ...others]: readonly SampleSourceTrack[],
  { fromUnixMs, within = ALL_TIME }: { readonly fromUnixMs: number; readonly within?: RecordedPeriod },
): AsyncGenerator<SampleLine> {
  if (source === undefined) return;
  const period = { ...within, fromUnixMs: Math.max(fromUnixMs, within.fromUnixMs) };
  const lines = isAnomalyDetailTrack(source)
    ? files.savedLines(source, 'seconds', period)
    : files.lines(source, period.fromUnixMs);
  const stepMs = source === 'minutes' || source === 'hours' ? SAMPLE_TIER_STEP_MS[source] : 1;
  let coveredUpTo = within.fromUnixMs;
  let previousUnixMs = -Infinity;
  const hasGapBefore = (toUnixMs: number) => toUnixMs - coveredUpTo > SLACK_MS && toUnixMs + SLACK_MS >= fromUnixMs;
  const fill = (toUnixMs: number) =>
    mergedSampleLines(files, others, { fromUnixMs, within: { fromUnixMs: coveredUpTo, toUnixMs } });
  for await (const line of lines) {
    const { atUnixMs } = line;
    const spanMs = sampleSpanOf(line.text);
    if (spanMs === null) continue;
    if (atUnixMs > within.toUnixMs + SLACK_MS) break;
    // The span of a coarse sample does not include the time in which the node was down.
    const stepStartUnixMs = Math.floor((atUnixMs - spanMs + SLACK_MS) / stepMs) * stepMs;
    const beganUnixMs = Math.min(atUnixMs - spanMs, Math.max(previousUnixMs, stepStartUnixMs));
    previousUnixMs = atUnixMs;
    if (atUnixMs < coveredUpTo || beganUnixMs < within.fromUnixMs - SLACK_MS) continue;
    if (hasGapBefore(beganUnixMs)) yield* fill(beganUnixMs);
    if (atUnixMs >= fromUnixMs) yield { line, source, beganUnixMs };
    coveredUpTo = atUnixMs;
  }
  if (hasGapBefore(within.toUnixMs)) yield* fill(within.toUnixMs);
}

/** The track's lines from the start of the period on. Lines that the track has dropped come from the saved blocks. */
export async function* linesWithSavedDetail(
  files: FlightRecordFiles,
  track: 'events' | 'traffic',
  period: RecordedPeriod,
) {
  const { fromUnixMs } = period;
  const oldestUnixMs = (await files.lines(track, fromUnixMs).next()).value?.atUnixMs ?? Infinity;
  if (oldestUnixMs > fromUnixMs) {
    const lost = { fromUnixMs, toUnixMs: Math.min(period.toUnixMs, oldestUnixMs) };
    for await (const line of byTime(
      files.savedLines('failures', track, lost),
      files.savedLines('slowdowns', track, lost),
    ))
      if (line.atUnixMs >= fromUnixMs && line.atUnixMs < oldestUnixMs) yield line;
  }
  for await (const line of files.lines(track, fromUnixMs)) if (line.atUnixMs >= fromUnixMs) yield line;
}

async function* byTime(
  some: AsyncGenerator<FlightRecordLine>,
  others: AsyncGenerator<FlightRecordLine>,
): AsyncGenerator<FlightRecordLine> {
  let other = await others.next();
  for await (const line of some) {
    for (; !other.done && other.value.atUnixMs < line.atUnixMs; other = await others.next()) yield other.value;
    yield line;
  }
  for (; !other.done; other = await others.next()) yield other.value;
}
