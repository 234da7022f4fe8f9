/** `inspect --recording`: the flight record of a data folder, a line for each sample and event. */
import { type RecordedSample, unpackSample } from '../../shared/contract/calls/recording.ts';
import { readFlightRecord } from '../../monitoring/recorder/read.ts';

interface Asked {
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  readonly json?: boolean | undefined;
}

export async function renderFlightRecord(dataDir: string, { from, to, json }: Asked): Promise<string> {
  const fromUnixMs = from === undefined ? 0 : timeOf('--from', from);
  const toUnixMs = to === undefined ? Number.POSITIVE_INFINITY : timeOf('--to', to);
  if (fromUnixMs > toUnixMs) throw new Error('--to is before --from');
  const page = await readFlightRecord(dataDir, { fromUnixMs, toUnixMs });
  const samples = page.samples
    .map((packed) => unpackSample(...packed))
    .filter(({ atUnixMs, spanMs }) => atUnixMs - spanMs <= toUnixMs);
  const events = page.events.filter(({ atUnixMs }) => atUnixMs <= toUnixMs);
  if (json) return JSON.stringify({ samples, events });
  const lines = [
    ...samples.map((sample) => ({ atUnixMs: sample.atUnixMs, kind: 'sample', text: inWords(sample) })),
    ...events,
  ]
    .sort((a, b) => a.atUnixMs - b.atUnixMs)
    .map(({ atUnixMs, kind, text }) => `${new Date(atUnixMs).toISOString()}  ${kind.padEnd(15)}  ${text}`);
  return lines.length > 0 ? lines.join('\n') : `${dataDir} has no flight record for this period`;
}

function timeOf(option: string, text: string): number {
  const unixMs = /^\d{4}-\d\d-\d\d/.test(text) ? Date.parse(text) : Number.NaN;
  if (Number.isNaN(unixMs))
    throw new Error(`${option} ${text}: expected a date and time, such as 2026-03-01T14:02:00Z`);
  return unixMs;
}

function inWords(sample: RecordedSample): string {
  const ms = (value: number | null) => (value === null ? '-' : `${Math.round(value)} ms`);
  return [
    `leader ${sample.believedLeader || 'none'}`,
    `decided ${sample.decidedUpTo}`,
    `writes ${sample.writes}`,
    `commit p99 ${ms(sample.commitP99Ms)}`,
    `longest sync ${ms(sample.longestSyncMs)}`,
    `longest pause ${ms(sample.longestPauseMs)}`,
    ...sample.peers.map(({ memberSlot, silentMs }) => `member ${memberSlot} silent ${ms(silentMs)}`),
  ].join(', ');
}
