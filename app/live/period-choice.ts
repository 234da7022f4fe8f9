/**
 * The period of a screen's charts: the latest minutes, hours or days, or a fixed period. It is kept in the screen's
 * address.
 */
import {
  DAY_MS,
  HOUR_MS,
  HISTORY_RETENTION_DAYS,
  MINUTE_MS,
  type Period,
  historyRangeNotice,
} from '../../electron/contract/basics/period.ts';

export type PeriodChoice =
  | { readonly kind: 'latest'; readonly lengthMs: number }
  | { readonly kind: 'fixed'; readonly fromUnixMs: number; readonly toUnixMs: number };

/** The lengths that can be selected. `name` is used in the address. */
export const recentPeriodPresets = [
  { value: 5 * MINUTE_MS, name: '5m', label: '5 min' },
  { value: HOUR_MS, name: '1h', label: '1 h' },
  { value: DAY_MS, name: '24h', label: '24 h' },
  { value: 7 * DAY_MS, name: '7d', label: '7 d' },
  { value: 14 * DAY_MS, name: '14d', label: '14 d' },
  { value: 30 * DAY_MS, name: '30d', label: '30 d' },
  { value: 365 * DAY_MS, name: '365d', label: '1 y' },
] as const;

export const defaultPeriodChoice: PeriodChoice = { kind: 'latest', lengthMs: recentPeriodPresets[0].value };

/** The shortest period. Samples arrive once a second. */
export const MIN_CHART_PERIOD_MS = 10_000;
const MAX_MS = HISTORY_RETENTION_DAYS * DAY_MS;

/** "last=1h" or "from=2026-12-17T23:51:00.000Z&to=…" → its period. Anything else gives `defaultPeriodChoice`. */
export function parsePeriodChoice(query: string): PeriodChoice {
  const given = new URLSearchParams(query);
  const latest = recentPeriodPresets.find(({ name }) => name === given.get('last'));
  if (latest !== undefined) return { kind: 'latest', lengthMs: latest.value };
  const asked = periodIn(given);
  if (asked === null) return defaultPeriodChoice;
  return fixedPeriodChoice({ ...asked, fromUnixMs: Math.max(asked.fromUnixMs, asked.toUnixMs - MAX_MS) });
}

function periodIn(given: URLSearchParams): Period | null {
  const fromUnixMs = Date.parse(given.get('from') ?? '');
  const toUnixMs = Date.parse(given.get('to') ?? '');
  return toUnixMs >= fromUnixMs ? { fromUnixMs, toUnixMs } : null;
}

/** Why the charts show less, or something else, than the period in an address. null: they show that period. */
export function periodChoiceNotice(query: string, nowUnixMs: number): string | null {
  const asked = periodIn(new URLSearchParams(query));
  return asked && historyRangeNotice(asked, nowUnixMs);
}

/** The reverse of `parsePeriodChoice`. `defaultPeriodChoice` gives an empty text. */
export function formatPeriodChoice(choice: PeriodChoice): string {
  if (choice.kind === 'fixed')
    return `from=${new Date(choice.fromUnixMs).toISOString()}&to=${new Date(choice.toUnixMs).toISOString()}`;
  const name = recentPeriodPresets.find(({ value }) => value === choice.lengthMs)?.name;
  return name === undefined || choice.lengthMs === recentPeriodPresets[0].value ? '' : `last=${name}`;
}

/** The URL query parameters that select this period, and this time within it. */
export function periodQueryParams(choice: PeriodChoice, atUnixMs: number | null = null): Record<string, string | null> {
  const at = atUnixMs === null ? null : new Date(atUnixMs).toISOString();
  return {
    last: null,
    from: null,
    to: null,
    ...Object.fromEntries(new URLSearchParams(formatPeriodChoice(choice))),
    at,
  };
}

/** The time that a URL query selects. null: none. */
export function selectedTimeInQuery(query: string): number | null {
  const at = Date.parse(new URLSearchParams(query).get('at') ?? '');
  return at >= 0 ? at : null;
}

export function resolvePeriod(choice: PeriodChoice, nowUnixMs: number): Period {
  return choice.kind === 'fixed' ? choice : { fromUnixMs: nowUnixMs - choice.lengthMs, toUnixMs: nowUnixMs };
}

/** Five minutes around a time. The period never ends after `nowUnixMs`. */
export function periodChoiceAround(atUnixMs: number, nowUnixMs: number): PeriodChoice {
  const halfMs = recentPeriodPresets[0].value / 2;
  return endingBy({ fromUnixMs: atUnixMs - halfMs, toUnixMs: atUnixMs + halfMs }, nowUnixMs);
}

/** A fixed period in whole seconds. One that is too short or too long is adjusted around its middle. */
export function fixedPeriodChoice({ fromUnixMs, toUnixMs }: Period): PeriodChoice {
  const lengthMs = Math.min(MAX_MS, Math.max(MIN_CHART_PERIOD_MS, Math.abs(toUnixMs - fromUnixMs)));
  const from = Math.round(((fromUnixMs + toUnixMs) / 2 - lengthMs / 2) / 1000) * 1000;
  return { kind: 'fixed', fromUnixMs: from, toUnixMs: from + Math.round(lengthMs / 1000) * 1000 };
}

/**
 * `factor` below 1 zooms in, above 1 out. `around` (default: the middle) keeps its place. The period never ends after
 * `nowUnixMs`.
 */
export function zoomPeriod(
  period: Period,
  zoom: { readonly factor: number; readonly nowUnixMs: number; readonly around?: number | null },
): PeriodChoice {
  const lengthMs = period.toUnixMs - period.fromUnixMs;
  const around = zoom.around ?? period.fromUnixMs + lengthMs / 2;
  const fromUnixMs = around - (around - period.fromUnixMs) * zoom.factor;
  return endingBy({ fromUnixMs, toUnixMs: fromUnixMs + lengthMs * zoom.factor }, zoom.nowUnixMs);
}

/** Moves the period by `share` of its length, to earlier times if negative. It never ends after `nowUnixMs`. */
export function shiftPeriod(period: Period, share: number, nowUnixMs: number): PeriodChoice {
  const byMs = (period.toUnixMs - period.fromUnixMs) * share;
  return endingBy({ fromUnixMs: period.fromUnixMs + byMs, toUnixMs: period.toUnixMs + byMs }, nowUnixMs);
}

function endingBy({ fromUnixMs, toUnixMs }: Period, nowUnixMs: number): PeriodChoice {
  const beyondMs = Math.max(0, toUnixMs - nowUnixMs);
  return fixedPeriodChoice({ fromUnixMs: fromUnixMs - beyondMs, toUnixMs: toUnixMs - beyondMs });
}
