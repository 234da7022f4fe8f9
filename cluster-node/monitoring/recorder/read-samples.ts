/** Streams the samples of a period at the requested resolution. */
import {
  packSample,
  type PackedSample,
  type RecordingPage,
  type RecordingRequest,
  unpackSample,
} from '../../shared/contract/calls/recording.ts';
import { AnomalyDetector, hasTransition } from './anomalies.ts';
import { combineMeasurements } from './combine.ts';
import { isDetailTrack, TIER_STEP_MS } from './format.ts';
import { type SampleSource, sampleLines } from './merge-tracks.ts';
import { parsePackedSample, type RecordFiles, transitionsIn } from './record-files.ts';

/** Part of a page. `length` is its approximate size in characters. */
export interface PageItem<T> {
  readonly atUnixMs: number;
  readonly length: number;
  readonly value: T;
}
type SampleItem = PageItem<RecordingPage['samples'][number]>;

/** Samples are not combined for this long after a transition, even if no block holds them. */
const DETAIL_AFTER_MS = 60_000;

/** Ends with the first sample after the period, because a pause shows only in the sample that follows it. */
export async function* readSamples(files: RecordFiles, request: RecordingRequest): AsyncGenerator<SampleItem> {
  if (request.stepMs !== undefined) return yield* combinedSamples(files, { ...request, stepMs: request.stepMs });
  for await (const { line } of sampleLines(files, sourcesFor(request), request)) {
    const packed = parsePackedSample(line);
    if (packed === undefined) continue;
    yield { atUnixMs: line.atUnixMs, length: line.text.length, value: [line.atUnixMs, packed] };
    if (line.atUnixMs > request.toUnixMs) return;
  }
}

async function* combinedSamples(files: RecordFiles, request: RecordingRequest & { readonly stepMs: number }) {
  const { toUnixMs, stepMs, withDetail } = request;
  const detector = new AnomalyDetector();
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
  for await (const { line, source } of sampleLines(files, sourcesFor(request), request)) {
    const packed = parsePackedSample(line);
    if (packed === undefined) continue;
    const { atUnixMs } = line;
    if (
      withDetail &&
      (transitionsIn(packed) ?? hasTransition(detector.takeSample(unpackSample(atUnixMs, packed), atUnixMs)))
    )
      detailUpTo = atUnixMs + DETAIL_AFTER_MS;
    const staysApart = atUnixMs > toUnixMs || atUnixMs <= detailUpTo || isDetailTrack(source);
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
function sourcesFor({ stepMs, withDetail }: RecordingRequest): SampleSource[] {
  if (stepMs === undefined) return ['seconds', 'failures', 'slowdowns', 'tens', 'minutes', 'hours'];
  if (withDetail) return ['failures', 'slowdowns', 'seconds', 'tens', 'minutes', 'hours'];
  const tiers = ['seconds', 'tens', 'minutes', 'hours'] as const;
  return [
    ...tiers.filter((tier) => TIER_STEP_MS[tier] <= stepMs).reverse(),
    ...tiers.filter((tier) => TIER_STEP_MS[tier] > stepMs),
  ];
}
