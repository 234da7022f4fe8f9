/** Formats numbers and times for sentences. */
import { formatDuration, formatPercent, formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { conditionPhrase } from '../../../../cluster-node/shared/judgement/headline.ts';
import type { IncidentExplanation } from '../../../contract/incidents/causes.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { periodMs } from '../../../shared/periods.ts';

const HALF_DAY_MS = 12 * 3_600_000;
/** A sample of one second is a few milliseconds longer or shorter. */
const TENTHS_MS = 950;
/** From this length on, tenths of a second would overstate the precision of samples. */
const WHOLE_SECONDS_MS = 9500;
/** A period within this distance of the start or end of the data that was read counts as reaching that edge. */
const EDGE_MS = 1100;

export const durationText = (ms: number | null) => (ms === null ? 'an unknown time' : formatDuration(ms));

export const percentText = (ratio: number | null) => (ratio === null ? 'an unknown share' : formatPercent(ratio));

export const nodeNamesOf = (nodes: readonly { readonly name: string }[]) =>
  formatList([...new Set(nodes.map(({ name }) => name))].sort());

/** "node-1 and node-2 do not respond", as the status says it. */
export const describeSilentNodes = (nodes: readonly { readonly name: string }[]) =>
  `${nodes.length > 2 ? `${nodes.length} nodes` : nodeNamesOf(nodes)} ${conditionPhrase({ condition: 'nodeSilent' }, nodes.length)}`;

export const occurrenceCountText = (count: number) => (count === 1 ? 'once' : `${count} times`);

export function periodDurationText(period: Period): string {
  const ms = periodMs(period);
  const stepMs = ms < TENTHS_MS ? 1 : ms < WHOLE_SECONDS_MS ? 100 : 1000;
  return formatDuration(Math.round(ms / stepMs) * stepMs);
}

export interface TimeFormatter {
  /** "at 14:02:11". */
  readonly at: (unixMs: number) => string;
  /** "for 29 s from 14:02:11", with "until now" if it goes on. */
  readonly when: (period: Period) => string;
  /** "from 14:02:11 to 14:02:40". */
  readonly between: (period: Period) => string;
  readonly goesOn: (period: Period) => boolean;
  /** Whether the period reaches an edge of the data that was read, so that it may be longer. */
  readonly isCut: (period: Period) => boolean;
}

interface Horizon {
  /** The period that is explained. */
  readonly whole: Period;
  /** What was read of the records. */
  readonly read: Period;
  /** A period that lasts until this time counts as ongoing. */
  readonly latestUnixMs: number;
}

/** In place of a time zone: sentences get placeholders, which `withLocalTimes` fills in for each reader. */
export const PLACEHOLDER_TIME_ZONE = 'placeholders';

function clockIn(timeZone: string | undefined): (unixMs: number, withDate: boolean) => string {
  if (timeZone === PLACEHOLDER_TIME_ZONE)
    return (unixMs, withDate) => `{{${withDate ? 'date' : 'time'}:${Math.floor(unixMs / 1000)}}}`;
  const time = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium', timeZone });
  const dated = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'medium', timeZone });
  return (unixMs, withDate) => (withDate ? dated : time).format(unixMs);
}

/** `shownIn`: the period in which the reader sees the times. `suffix` follows each time. */
export function withLocalTimes(
  explanation: IncidentExplanation,
  timeZone: string | undefined,
  { shownIn = explanation, suffix = '' }: { shownIn?: Period; suffix?: string } = {},
): IncidentExplanation {
  const clock = clockIn(timeZone);
  const fill = (_: string, form: string, seconds: string) =>
    clock(Number(seconds) * 1000, form === 'date' || periodMs(shownIn) > HALF_DAY_MS) + suffix;
  return JSON.parse(
    JSON.stringify(explanation).replaceAll(/\{\{(date|time):(\d{1,11})\}\}/g, fill),
  ) as IncidentExplanation;
}

/** Gives dates where a time of day would be ambiguous. */
export function createTimeFormatter(
  { whole, read, latestUnixMs }: Horizon,
  timeZone: string | undefined,
): TimeFormatter {
  const format = clockIn(timeZone);
  const clock = (unixMs: number) => format(unixMs, Math.max(periodMs(whole), whole.toUnixMs - unixMs) > HALF_DAY_MS);
  const at = (unixMs: number) => `at ${clock(unixMs)}`;
  const goesOn = ({ toUnixMs }: Period) => toUnixMs >= latestUnixMs;
  const isCut = ({ fromUnixMs, toUnixMs }: Period) =>
    Math.min(Math.abs(fromUnixMs - read.fromUnixMs), Math.abs(toUnixMs - read.toUnixMs)) < EDGE_MS;
  return {
    at,
    goesOn,
    isCut,
    when: (period) => {
      const { fromUnixMs } = period;
      if (periodMs(period) <= 0) return at(fromUnixMs);
      const end = goesOn(period) ? ' until now' : '';
      return `for ${isCut(period) ? 'at least ' : ''}${periodDurationText(period)} from ${clock(fromUnixMs)}${end}`;
    },
    between: ({ fromUnixMs, toUnixMs }) =>
      clock(fromUnixMs) === clock(toUnixMs) ? at(fromUnixMs) : `from ${clock(fromUnixMs)} to ${clock(toUnixMs)}`,
  };
}
