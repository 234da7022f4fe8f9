/** The saved results of a comparison, and their table for docs/reference/performance.md. */
import * as z from 'zod';
import { figuresSchema } from '../load/measure.ts';
import { median, short } from '../node/figures.ts';
import type { Row } from './rows.ts';

const measurementSchema = z.object({
  contestant: z.enum(['etcd', 'synod', 'beside']),
  round: z.number(),
  rows: z.array(z.string()),
  /** Includes the preparation. */
  seconds: z.number(),
  figures: figuresSchema,
  error: z.string().optional(),
});
export type Measurement = z.infer<typeof measurementSchema>;
export type Contestant = Measurement['contestant'];

export const resultsSchema = z.object({
  machine: z.string(),
  scale: z.number(),
  /** The heading of each contestant's column. */
  titles: z.object({ etcd: z.string().optional(), synod: z.string(), beside: z.string().optional() }),
  measurements: z.array(measurementSchema),
});
export type Results = z.infer<typeof resultsSchema>;

const UNKNOWN = 'unknown';

export function markdownOf({ machine, scale, titles, measurements }: Results, rows: readonly Row[]): string {
  const others = (['etcd', 'beside'] as const).filter((other) => titles[other] !== undefined);
  const rounds = new Set(measurements.map(({ round }) => round)).size;
  const head = ['row', 'measurement', titles.synod, ...others.flatMap((other) => [titles[other], 'ratio'])];
  const body = rows.flatMap((row) => {
    const own = measurements.filter((one) => one.rows.includes(row.name));
    if (own.length === 0) return [];
    const valuesOf = (who: Contestant) =>
      own.filter(({ contestant }) => contestant === who).flatMap(({ figures }) => figures[row.figure] ?? []);
    const synod = valuesOf('synod');
    const compared = others
      .map(valuesOf)
      .flatMap((other) => [cellOf(other, rounds), row.isHigherBetter ? ratioOf(synod, other) : ratioOf(other, synod)]);
    return [[`\`${row.name}\``, row.description, cellOf(synod, rounds), ...compared]];
  });
  const failures = measurements
    .filter(({ error }) => error !== undefined)
    .map((one) => `Failed: ${one.rows.join(', ')} on ${titles[one.contestant]} in round ${one.round}: ${one.error}`);
  return [
    ...[head, head.map(() => '---'), ...body].map((cells) => `| ${cells.join(' | ')} |`),
    '',
    `Rounds: ${rounds}. Machine: ${machine}.`,
    ...(scale === 1 ? [] : [`Sizes and durations were multiplied by ${scale}, so the descriptions do not apply.`]),
    ...failures,
    '',
  ].join('\n');
}

/** The median and the range. It also says if rounds are missing. */
function cellOf(values: readonly number[], rounds: number): string {
  if (values.length === 0) return UNKNOWN;
  const shown = (value: number) => Number(short(value)).toLocaleString('en-US');
  const notes = [
    ...(values.length > 1 ? [`${shown(Math.min(...values))}–${shown(Math.max(...values))}`] : []),
    ...(values.length < rounds ? [`${values.length} of ${rounds} rounds`] : []),
  ];
  return shown(median(values)) + (notes.length > 0 ? ` (${notes.join('; ')})` : '');
}

function ratioOf(dividends: readonly number[], divisors: readonly number[]): string {
  const [dividend, divisor] = [median(dividends), median(divisors)];
  // Counts may be zero.
  const ratio = dividend === divisor ? 1 : dividend / divisor;
  return Number.isFinite(ratio) ? ratio.toFixed(2) : UNKNOWN;
}
