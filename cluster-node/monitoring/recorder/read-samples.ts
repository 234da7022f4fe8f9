/** Streams the samples of a period at the requested resolution. */
import {
  packSample,
  type PackedSample,
  type FlightRecordPage,
  type FlightRecordRequest,
  unpackSample,
} from '../../shared/contract/calls/recording.ts';
import { createTransitionCounter } from '../../shared/migrations/sample-transitions.ts';
import { combineMeasurements } from './combine.ts';
import { isAnomalyDetailTrack, SAMPLE_TIER_STEP_MS } from './format.ts';
import { type SampleSourceTrack, mergedSampleLines } from './merge-tracks.ts';
import { parsePackedSample, type FlightRecordFiles } from './record-files.ts';

/** Part of a page. `length` is its approximate size in characters. */
export interface RecordingPageItem<T> {
  readonly atUnixMs: number;
  readonly length: number;
  readonly value: T;
}
type SampleItem = RecordingPageItem<FlightRecordPage['samples'][number]>;

/** Samples are not combined for this long after a transition, even if no block holds them. */
const DETAIL_AFTER_MS = 60_000;

/** Ends with the first sample after the period, because a pause shows only in the sample that follows it. */
export async function* readRecordedSamples(
  files: FlightRecordFiles,
  request: FlightRecordRequest,
): AsyncGenerator<SampleItem> {
  if (request.stepMs !== undefined) return yield* combinedSamples(files, { ...request, stepMs: request.stepMs });
  for await (const { line } of mergedSampleLines(files, sourcesFor(request), request)) {
    const packed = parsePackedSample(line);
    if (packed === undefined) continue;
    yield { atUnixMs: line.atUnixMs, length: line.text.length, value: [line.atUnixMs, packed] };
    if (line.atUnixMs > request.toUnixMs) return;
  }
}

async function* combinedSamples(files: FlightRecordFiles, request: FlightRecordRequest & { readonly stepMs: number }) {
  const { toUnixMs, stepMs, withDetail } = request;
  const transitionsIn = createTransitionCounter();
  let detailUpTo = 0;
  let group: { step: number; atUnixMs: number; length: number; parts: PackedSample[] } | undefined;
  const itemOf = ({ atUnixMs, length, parts }: NonNullable<typeof group>): SampleItem => ({
    atUnixMs,
    length,
    value: [
      atUnixMs,
      (parts.length === 1 && parts[0]) ||
        packSample(combineMeasurements(parts.map((part) => unpackSample(atUnixMs, part)))),
    ],
  });
  for await (const { line, source } of mergedSampleLines(files, sourcesFor(request), request)) {
    const packed = parsePackedSample(line);
    if (packed === undefined) continue;
    const { atUnixMs } = line;
    if (withDetail && transitionsIn(packed, atUnixMs) > 0) detailUpTo = atUnixMs + DETAIL_AFTER_MS;
    const staysApart = atUnixMs > toUnixMs || atUnixMs <= detailUpTo || isAnomalyDetailTrack(source);
    const step = staysApart ? Number.NaN : sampleStepIndex({ atUnixMs, spanMs: packed[0] }, stepMs);
    if (group?.step !== step) {
      if (group) yield itemOf(group);
      group = { step, atUnixMs, length: line.text.length, parts: [] };
    }
    group.parts.push(packed);
    group.atUnixMs = atUnixMs;
    if (atUnixMs > toUnixMs) break;
  }
  if (group) yield itemOf(group);
}

/** The number of the step that holds the middle of a sample. */
export function sampleStepIndex({ atUnixMs, spanMs }: { atUnixMs: number; spanMs: number }, stepMs: number): number {
  return Math.floor((atUnixMs - spanMs / 2) / stepMs);
}

/** The preferred source comes first. */
function sourcesFor({ stepMs, withDetail }: FlightRecordRequest): SampleSourceTrack[] {
  if (stepMs === undefined) return ['seconds', 'failures', 'slowdowns', 'tens', 'minutes', 'hours'];
  if (withDetail) return ['failures', 'slowdowns', 'seconds', 'tens', 'minutes', 'hours'];
  const tiers = ['seconds', 'tens', 'minutes', 'hours'] as const;
  return [
    ...tiers.filter((tier) => SAMPLE_TIER_STEP_MS[tier] <= stepMs).reverse(),
    ...tiers.filter((tier) => SAMPLE_TIER_STEP_MS[tier] > stepMs),
  ];
}
