/** Reads the durations, sizes and percentages that people type: on the command line, in drill files and in the console. */
import { formatBytes, formatDuration } from '../../../cluster-node/shared/contract/common/wording.ts';

/** Why a text has no value. `message` names the cause, as a sentence without its full stop. */
export interface ParseFailure {
  readonly kind: 'malformed' | 'noUnit' | 'unknownUnit' | 'ambiguous' | 'impossible' | 'outOfRange';
  readonly message: string;
}

/** The values that the caller takes, in the unit of the result. */
export interface QuantityBounds {
  readonly min?: number;
  readonly max?: number;
  /** The value must be a multiple of this. */
  readonly step?: number;
}

interface Quantity {
  readonly name: string;
  readonly examples: string;
  /** Spellings in lower case, each with its worth in the unit of the result. */
  readonly units: readonly (readonly [RegExp, number])[];
  readonly format: (value: number) => string;
}

const duration: Quantity = {
  name: 'duration',
  examples: '500ms, 30s, 1m30s, 2h or 3d',
  units: [
    [/^([uµμ]s|microseconds?)$/, 0.001],
    [/^(ms|msecs?|milliseconds?)$/, 1],
    [/^(s|secs?|seconds?)$/, 1000],
    [/^(m|mins?|minutes?)$/, 60_000],
    [/^(h|hrs?|hours?)$/, 3_600_000],
    [/^(d|days?)$/, 86_400_000],
    [/^(w|weeks?)$/, 604_800_000],
  ],
  format: formatDuration,
};

const size: Quantity = {
  name: 'size',
  examples: '512MiB, 2G or 2GB',
  units: [
    [/^(b|bytes?)$/, 1],
    ...['k', 'm', 'g', 't', 'p'].flatMap((prefix, at): Quantity['units'] => [
      [new RegExp(`^${prefix}(ib?)?$`), 1024 ** (at + 1)],
      [new RegExp(`^${prefix}b$`), 1000 ** (at + 1)],
    ]),
  ],
  format: formatBytes,
};

const bandwidth: Quantity = {
  name: 'bandwidth',
  examples: '128KiB/s, 2MB/s or 10Mbit/s',
  units: [
    ...size.units,
    ...['k', 'm', 'g'].map((prefix, at) => [new RegExp(`^${prefix}(bits?|bps)$`), 1000 ** (at + 1) / 8] as const),
  ],
  format: (bytes) => `${formatBytes(bytes)}/s`,
};

const percentage: Quantity = {
  name: 'percentage',
  examples: '30% or 0.5%',
  units: [[/^(%|percent)$/, 0.01]],
  format: (ratio) => `${withoutNoise(ratio * 100)} %`,
};

/** In milliseconds. `bare`: the unit of a number without one, which is refused otherwise. */
export function parseDurationInput(
  text: string,
  wanted: QuantityBounds & { readonly bare?: 'ms' | 's' } = {},
): number | ParseFailure {
  if (/\d\s*(mo|months?|y|yrs?|years?)\b/i.test(text))
    return { kind: 'ambiguous', message: 'months and years differ in length: use days, such as 60d' };
  if (/^[\d.]+\s*M$/.test(text.trim()))
    return { kind: 'ambiguous', message: 'M may mean months or minutes: use 60d or 2m' };
  return within(sumOf(text, duration, wanted.bare), duration, wanted);
}

/** In whole bytes, which is also what a number without a unit means. 2G and 2GiB count in 1024s, 2GB in 1000s. */
export function parseSizeInput(text: string, wanted: QuantityBounds = {}): number | ParseFailure {
  const bytes = sumOf(text, size, 'b');
  return within(typeof bytes === 'number' ? Math.round(bytes) : bytes, size, wanted);
}

/** In whole bytes a second. `bare`: the unit of a number without one, which is refused otherwise. */
export function parseBandwidthInput(
  text: string,
  wanted: QuantityBounds & { readonly bare?: 'kib' } = {},
): number | ParseFailure {
  if (/[kKmMgG]b\b|Bps|BPS/.test(text))
    return { kind: 'ambiguous', message: 'that may mean bits or bytes: use 10Mbit/s or 10MB/s' };
  const bytes = sumOf(text.replace(/(?<=[a-z])\/s\s*$/i, ''), bandwidth, wanted.bare);
  return within(typeof bytes === 'number' ? Math.round(bytes) : bytes, bandwidth, wanted);
}

/** As a ratio: "30%" is 0.3. `bare`: a number without the sign is a percentage too, and is refused otherwise. */
export function parsePercentInput(
  text: string,
  wanted: QuantityBounds & { readonly bare?: '%' } = {},
): number | ParseFailure {
  return within(sumOf(text, percentage, wanted.bare), percentage, wanted);
}

/** Adds up numbers with ever smaller units, such as "1 h 30 min". */
function sumOf(typed: string, { name, examples, units }: Quantity, bare = ''): number | ParseFailure {
  const text = typed.trim().toLowerCase();
  const refuse = (kind: ParseFailure['kind'], cause: string) => ({ kind, message: `${cause}: use ${examples}` });
  if (/\d,\d/.test(text))
    return { kind: 'ambiguous', message: 'a comma may mark decimals or thousands: use 1.5 or 1500' };
  if (/^[-−]\s*\d/.test(text)) return refuse('outOfRange', `a ${name} cannot be negative`);
  const isBare = Number.isFinite(Number(text)) && !/^0[box]./.test(text);
  const parts = [...text.matchAll(/(\d+(?:\.\d+)?|\.\d+)\s*([\p{L}%]*)\s*/guy)];
  if (text === '') return refuse('malformed', 'the value is empty');
  if (!isBare && parts.map(([part]) => part).join('') !== text)
    return refuse('malformed', `"${typed.trim()}" is not a ${name}`);
  let [sum, before] = [0, Number.POSITIVE_INFINITY];
  for (const [, count, unit = ''] of isBare ? [[text, text, bare]] : parts) {
    if (unit === '') return refuse('noUnit', `${count} has no unit`);
    const worth = units.find(([spelling]) => spelling.test(unit))?.[1];
    if (worth === undefined) return refuse('unknownUnit', `"${unit}" is not a ${name} unit`);
    if (worth >= before) return refuse('malformed', 'each unit must be smaller than the one before it');
    [sum, before] = [sum + Number(count) * worth, worth];
  }
  return withoutNoise(sum);
}

function within(value: number | ParseFailure, { format }: Quantity, bounds: QuantityBounds): number | ParseFailure {
  if (typeof value !== 'number') return value;
  const { min = 0, max = Number.MAX_SAFE_INTEGER, step } = bounds;
  if (value < min) return { kind: 'outOfRange', message: `it must be at least ${format(min)}` };
  if (value > max) return { kind: 'outOfRange', message: `it must be at most ${format(max)}` };
  if (step === undefined || Number.isInteger(withoutNoise(value / step))) return value;
  return { kind: 'outOfRange', message: `it must be a multiple of ${format(step)}` };
}

/** 1.1 * 1000 is 1100.0000000000002, and then "1.1s" would differ from "1100ms". */
function withoutNoise(value: number): number {
  return Number.isInteger(value) ? value : Number(value.toPrecision(15));
}
