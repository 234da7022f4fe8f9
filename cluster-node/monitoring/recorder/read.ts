/** Reads one page of a flight record. It opens only the files that the page needs. */
import type { RecordedEvent, FlightRecordPage, FlightRecordRequest } from '../../shared/contract/calls/recording.ts';
import {
  MAX_LISTED_TRAFFIC_ROWS,
  mergeTrafficPeriods,
  type ClientTraffic,
} from '../../shared/contract/clients/traffic.ts';
import { HOST_FINDING_REPEAT_MS } from '../../shared/contract/host/host-report.ts';
import { SAMPLE_TIER_STEP_MS } from './format.ts';
import { linesWithSavedDetail } from './merge-tracks.ts';
import { type RecordingPageItem, readRecordedSamples, sampleStepIndex } from './read-samples.ts';
import { parseEventLine, FlightRecordFiles, type FlightRecordFilesOptions, parseTrafficLine } from './record-files.ts';

type Page = Omit<FlightRecordPage, 'lastRun'>;

interface ReadOptions extends FlightRecordFilesOptions {
  /** Approximate limit for the samples of a page, in characters. Events and traffic may each add a third of it. */
  readonly pageLength?: number;
}

/** Throws the system's error. */
export async function readFlightRecord(
  dataDir: string,
  request: FlightRecordRequest,
  { pageLength = Infinity, ...options }: ReadOptions = {},
): Promise<Page> {
  const files = new FlightRecordFiles(dataDir, options);
  /** The page's end time moves back when a list fills the page. */
  const page = { ...request };
  const take = async <T>(items: AsyncIterable<RecordingPageItem<T>>, maxLength: number) => {
    const taken: RecordingPageItem<T>[] = [];
    let length = 0;
    for await (const item of items) {
      const lastUnixMs = taken.at(-1)?.atUnixMs ?? Infinity;
      length += item.length;
      // Lines with the same time stay together, because the next page is requested by its time.
      if (length > maxLength && item.atUnixMs > lastUnixMs && item.atUnixMs <= page.toUnixMs) {
        page.toUnixMs = lastUnixMs;
        break;
      }
      taken.push(item);
    }
    return taken;
  };
  const events = await take(readEvents(files, page), pageLength / 3);
  // Combined traffic fills its share of the page first and so ends the page. Read fewer samples, since later ones would be
  // discarded.
  const samplesLength = request.withTraffic && request.stepMs ? pageLength / 8 : pageLength;
  let samples = request.withoutSamples ? [] : await take(readRecordedSamples(files, page), samplesLength);
  const samplesUpTo = page.toUnixMs;
  const traffic = request.withTraffic ? await take(readTraffic(files, page, samples), pageLength / 3) : [];
  // A combined sample must not reach across the end of the page.
  if (page.toUnixMs < samplesUpTo && page.stepMs) samples = await take(readRecordedSamples(files, page), Infinity);
  const isLast = page.toUnixMs === request.toUnixMs;
  const valuesOf = <T>(items: readonly RecordingPageItem<T>[]) =>
    items.filter(({ atUnixMs }) => isLast || atUnixMs <= page.toUnixMs).map(({ value }) => value);
  return {
    samples: valuesOf(samples),
    events: [...(request.withFindings ? await findingsBefore(files, request.fromUnixMs) : []), ...valuesOf(events)],
    ...(request.withTraffic && { traffic: valuesOf(traffic) }),
    nextUnixMs: isLast ? null : page.toUnixMs + 1,
  };
}

/** Ends with the first start after the period, which says how the previous run ended. */
async function* readEvents(files: FlightRecordFiles, { fromUnixMs, toUnixMs }: FlightRecordRequest) {
  for await (const line of linesWithSavedDetail(files, 'events', { fromUnixMs, toUnixMs })) {
    const { atUnixMs, text: json } = line;
    const value = atUnixMs <= toUnixMs || json.includes('"kind":"runBegan"') ? parseEventLine(line) : undefined;
    if (value === undefined) continue;
    yield { atUnixMs, length: json.length, value };
    if (atUnixMs > toUnixMs) return;
  }
}

/** The last event of each finding on the host that was still present at that time. */
async function findingsBefore(files: FlightRecordFiles, toUnixMs: number): Promise<RecordedEvent[]> {
  const present = new Map<string, RecordedEvent>();
  const fromUnixMs = toUnixMs - HOST_FINDING_REPEAT_MS.warn - SAMPLE_TIER_STEP_MS.minutes;
  for await (const line of linesWithSavedDetail(files, 'events', { fromUnixMs, toUnixMs })) {
    if (line.atUnixMs >= toUnixMs) break;
    const event = parseEventLine(line);
    if (event?.kind === 'runBegan') present.clear();
    if (event?.finding === undefined) continue;
    present.delete(event.finding.subject);
    if (event.kind === 'hostFinding') present.set(event.finding.subject, event);
  }
  return [...present.values()];
}

/** Ends with the first lists after the period. Lists are combined except in minutes that have one-second samples. */
async function* readTraffic(
  files: FlightRecordFiles,
  { fromUnixMs, toUnixMs, stepMs }: FlightRecordRequest,
  samples: readonly RecordingPageItem<Page['samples'][number]>[],
): AsyncGenerator<RecordingPageItem<ClientTraffic>> {
  const minuteOf = ({ atUnixMs }: { atUnixMs: number }) => Math.floor(atUnixMs / SAMPLE_TIER_STEP_MS.minutes);
  const detailed = new Set(
    samples.filter(({ value: [, [spanMs]] }) => spanMs < 2 * SAMPLE_TIER_STEP_MS.seconds).map(minuteOf),
  );
  const itemOf = (parts: readonly ClientTraffic[]) => {
    const value = (parts.length === 1 && parts[0]) || mergeTrafficPeriods(parts, MAX_LISTED_TRAFFIC_ROWS);
    return { atUnixMs: value.atUnixMs, length: JSON.stringify(value).length, value };
  };
  const parts: ClientTraffic[] = [];
  let lastStep = Number.NaN;
  for await (const line of linesWithSavedDetail(files, 'traffic', { fromUnixMs, toUnixMs })) {
    const traffic = parseTrafficLine(line);
    if (traffic === undefined) continue;
    const isAfter = line.atUnixMs > toUnixMs;
    const step =
      stepMs === undefined || isAfter || detailed.has(minuteOf(line)) ? Number.NaN : sampleStepIndex(traffic, stepMs);
    if (step !== lastStep && parts.length > 0) yield itemOf(parts.splice(0));
    parts.push(traffic);
    lastStep = step;
    if (isAfter) break;
  }
  if (parts.length > 0) yield itemOf(parts);
}
