/** Finds the parts of a record that may hold an incident. It reads finer tiers only where a coarse sample has transitions. */
import {
  MAX_FLIGHT_SUMMARY_PERIODS,
  type RecordedPeriod,
  type FlightRecordSummary,
} from '../../shared/contract/calls/recording.ts';
import { AnomalyDetector } from '../../shared/judgement/anomalies.ts';
import { createTransitionCounter, transitionsInDetail } from '../../shared/migrations/sample-transitions.ts';
import { linesWithSavedDetail, mergedSampleLines } from './merge-tracks.ts';
import { parseEventLine, parsePackedSample, type FlightRecordFiles } from './record-files.ts';

/** A longer time between two samples is a gap in the record. */
const GAP_MS = 15_000;
/** Keeps the time of one request short. */
const SAMPLES_PER_PAGE = 20_000;

/** Throws the system's error. */
export async function summarizeFlightRecord(
  files: FlightRecordFiles,
  period: RecordedPeriod,
): Promise<FlightRecordSummary> {
  const found: FlightRecordSummary = { recorded: [], transitions: [], summarized: [], nextUnixMs: null };
  await surveySamples(files, period, found);
  for (const { fromUnixMs, toUnixMs } of found.recorded) found.transitions.push(time(fromUnixMs), time(toUnixMs));
  await surveyEvents(files, { ...period, toUnixMs: found.nextUnixMs ?? period.toUnixMs }, found);
  return {
    // If there are too many periods, drop the oldest. Joining them across gaps would claim time that was not recorded.
    recorded: joined(found.recorded, GAP_MS).slice(-MAX_FLIGHT_SUMMARY_PERIODS),
    transitions: limited(found.transitions),
    summarized: limited(found.summarized),
    nextUnixMs: found.nextUnixMs,
  };
}

async function surveySamples(
  files: FlightRecordFiles,
  period: RecordedPeriod,
  found: FlightRecordSummary,
): Promise<void> {
  const transitionsIn = createTransitionCounter();
  let samplesRead = 0;
  for await (const { line, source, beganUnixMs } of mergedSampleLines(
    files,
    ['hours', 'minutes', 'tens', 'seconds'],
    period,
  )) {
    if (beganUnixMs > period.toUnixMs) return;
    if (++samplesRead > SAMPLES_PER_PAGE) {
      found.nextUnixMs = line.atUnixMs;
      return;
    }
    const packed = parsePackedSample(line);
    if (packed === undefined) continue;
    const within = { fromUnixMs: beganUnixMs, toUnixMs: line.atUnixMs };
    append(found.recorded, within);
    let transitions = transitionsIn(packed, line.atUnixMs);
    if (transitions === 0) continue;
    if (source === 'tens' || source === 'seconds') {
      appendEnds(found.transitions, within);
      continue;
    }
    const sources = ['tens', 'failures', 'slowdowns', 'seconds'] as const;
    for await (const fine of mergedSampleLines(files, sources, { ...within, within })) {
      const finePacked = parsePackedSample(fine.line);
      const count = finePacked ? transitionsInDetail(finePacked) : 1;
      if (count > 0) appendEnds(found.transitions, { fromUnixMs: fine.beganUnixMs, toUnixMs: fine.line.atUnixMs });
      transitions -= count;
      samplesRead += 1;
    }
    if (transitions > 0) append(found.summarized, within);
  }
}

async function surveyEvents(
  files: FlightRecordFiles,
  period: RecordedPeriod,
  found: FlightRecordSummary,
): Promise<void> {
  const detector = new AnomalyDetector();
  for await (const line of linesWithSavedDetail(files, 'events', period)) {
    const event = parseEventLine(line);
    if (event === undefined) continue;
    const { atUnixMs, lastRun } = event;
    if (atUnixMs <= period.toUnixMs && detector.takeEvent(event)) found.transitions.push(time(atUnixMs));
    if (lastRun === undefined) continue;
    found.transitions.push(time(atUnixMs - lastRun.agoMs));
    found.recorded.push({ fromUnixMs: atUnixMs - lastRun.agoMs, toUnixMs: atUnixMs });
    if (atUnixMs > period.toUnixMs) return;
  }
}

const time = (atUnixMs: number) => ({ fromUnixMs: atUnixMs, toUnixMs: atUnixMs });

/** Appends only the period's two ends, because a frozen process's sample may span days in which nothing changed. */
function appendEnds(sorted: RecordedPeriod[], { fromUnixMs, toUnixMs }: RecordedPeriod): void {
  append(sorted, time(fromUnixMs));
  append(sorted, time(toUnixMs));
}

function append(sorted: RecordedPeriod[], period: RecordedPeriod, gapMs = GAP_MS): void {
  const last = sorted.at(-1);
  if (last === undefined || period.fromUnixMs > last.toUnixMs + gapMs) sorted.push({ ...period });
  else last.toUnixMs = Math.max(last.toUnixMs, period.toUnixMs);
}

function joined(periods: readonly RecordedPeriod[], gapMs: number): RecordedPeriod[] {
  const result: RecordedPeriod[] = [];
  for (const period of periods.toSorted((a, b) => a.fromUnixMs - b.fromUnixMs)) append(result, period, gapMs);
  return result;
}

/** Joins the closest periods until they fit into an answer. */
function limited(periods: readonly RecordedPeriod[], gapMs = GAP_MS): RecordedPeriod[] {
  const result = joined(periods, gapMs);
  return result.length <= MAX_FLIGHT_SUMMARY_PERIODS ? result : limited(result, 2 * gapMs);
}
