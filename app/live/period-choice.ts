/**
 * The time range of a screen's charts: the latest minutes, hours or days, or a fixed range. It is kept in the screen's
 * address.
 */

export type TimeRange =
  | { readonly kind: 'latest'; readonly spanMs: number }
  | { readonly kind: 'fixed'; readonly fromUnixMs: number; readonly toUnixMs: number };

export interface Stretch {
  readonly fromUnixMs: number;
  readonly toUnixMs: number;
}

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;

/** The lengths that can be selected. `name` is used in the address. */
export const latestSpans = [
  { value: 5 * MINUTE_MS, name: '5m', label: '5 min' },
  { value: HOUR_MS, name: '1h', label: '1 h' },
  { value: DAY_MS, name: '24h', label: '24 h' },
  { value: 14 * DAY_MS, name: '14d', label: '14 d' },
] as const;

export const usualRange: TimeRange = { kind: 'latest', spanMs: latestSpans[0].value };

/** The shortest range. Samples arrive once a second. */
export const SHORTEST_MS = 10_000;
/** The longest range: the history keeps 14 days. */
const LONGEST_MS = 14 * DAY_MS;

/** "last=1h" or "from=2026-12-17T23:51:00.000Z&to=…" → its range. Anything else gives `usualRange`. */
export function parseRange(query: string): TimeRange {
  const given = new URLSearchParams(query);
  const latest = latestSpans.find(({ name }) => name === given.get('last'));
  if (latest !== undefined) return { kind: 'latest', spanMs: latest.value };
  const fromUnixMs = Date.parse(given.get('from') ?? '');
  const toUnixMs = Date.parse(given.get('to') ?? '');
  return toUnixMs > fromUnixMs ? fixedRange({ fromUnixMs, toUnixMs }) : usualRange;
}

/** The reverse of `parseRange`. `usualRange` gives an empty text. */
export function formatRange(range: TimeRange): string {
  if (range.kind === 'fixed')
    return `from=${new Date(range.fromUnixMs).toISOString()}&to=${new Date(range.toUnixMs).toISOString()}`;
  const name = latestSpans.find(({ value }) => value === range.spanMs)?.name;
  return name === undefined || range.spanMs === latestSpans[0].value ? '' : `last=${name}`;
}

/** The settings of an address that select this range and, in it, this moment. */
export function rangeSettings(range: TimeRange, atUnixMs: number | null = null): Record<string, string | null> {
  const at = atUnixMs === null ? null : new Date(atUnixMs).toISOString();
  return { last: null, from: null, to: null, ...Object.fromEntries(new URLSearchParams(formatRange(range))), at };
}

/** The moment that an address selects. null: none. */
export function momentIn(query: string): number | null {
  const at = Date.parse(new URLSearchParams(query).get('at') ?? '');
  return at >= 0 ? at : null;
}

/** Five minutes around a moment. The range never ends after `nowUnixMs`. */
export function rangeAround(atUnixMs: number, nowUnixMs: number): TimeRange {
  const halfMs = latestSpans[0].value / 2;
  return endingBy({ fromUnixMs: atUnixMs - halfMs, toUnixMs: atUnixMs + halfMs }, nowUnixMs);
}

/** A fixed range in whole seconds. One that is too short or too long is adjusted around its middle. */
export function fixedRange({ fromUnixMs, toUnixMs }: Stretch): TimeRange {
  const spanMs = Math.min(LONGEST_MS, Math.max(SHORTEST_MS, Math.abs(toUnixMs - fromUnixMs)));
  const from = Math.round(((fromUnixMs + toUnixMs) / 2 - spanMs / 2) / 1000) * 1000;
  return { kind: 'fixed', fromUnixMs: from, toUnixMs: from + Math.round(spanMs / 1000) * 1000 };
}

/**
 * `factor` below 1 zooms in, above 1 out. `around` (default: the middle) keeps its place. The range never ends after
 * `nowUnixMs`.
 */
export function zoomed(
  stretch: Stretch,
  zoom: { readonly factor: number; readonly nowUnixMs: number; readonly around?: number | null },
): TimeRange {
  const spanMs = stretch.toUnixMs - stretch.fromUnixMs;
  const around = zoom.around ?? stretch.fromUnixMs + spanMs / 2;
  const fromUnixMs = around - (around - stretch.fromUnixMs) * zoom.factor;
  return endingBy({ fromUnixMs, toUnixMs: fromUnixMs + spanMs * zoom.factor }, zoom.nowUnixMs);
}

/** Moves the range by `share` of its length, to earlier times if negative. It never ends after `nowUnixMs`. */
export function shifted(stretch: Stretch, share: number, nowUnixMs: number): TimeRange {
  const byMs = (stretch.toUnixMs - stretch.fromUnixMs) * share;
  return endingBy({ fromUnixMs: stretch.fromUnixMs + byMs, toUnixMs: stretch.toUnixMs + byMs }, nowUnixMs);
}

function endingBy({ fromUnixMs, toUnixMs }: Stretch, nowUnixMs: number): TimeRange {
  const beyondMs = Math.max(0, toUnixMs - nowUnixMs);
  return fixedRange({ fromUnixMs: fromUnixMs - beyondMs, toUnixMs: toUnixMs - beyondMs });
}
