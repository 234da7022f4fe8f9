/** The saved results of a comparison, and their table for docs/reference/performance.md. */
import { cpus, release, totalmem } from 'node:os';
import * as z from 'zod';
import { HOST_RUNTIME_VERSION } from '../../../electron/engine/state/computer/host-runtime.ts';
import { figuresSchema } from '../load/measure.ts';
import { median, short } from '../node/figures.ts';
import { formatRatio, type PairedRatio, ratioOf, summariseRatios } from '../paired.ts';
import type { Row } from './rows.ts';

const measurementSchema = z.object({
  /** One of the results' `contestants`. */
  contestant: z.string(),
  round: z.number(),
  rows: z.array(z.string()),
  /** Includes the preparation, and the wait for background work afterwards. */
  seconds: z.number(),
  figures: figuresSchema,
  error: z.string().optional(),
});
export type Measurement = z.infer<typeof measurementSchema>;

export const resultsSchema = z.object({
  machine: z.string(),
  scale: z.number(),
  /** How long the nodes were left idle before the first row. */
  ageMs: z.number().optional(),
  /** The headings of their columns. The first is compared with each of the others. */
  contestants: z.tuple([z.string()], z.string()),
  measurements: z.array(measurementSchema),
});
export type Results = z.infer<typeof resultsSchema>;

export type ShownRow = Omit<Row, 'workload'>;

const UNKNOWN = 'unknown';

export function markdownOf(results: Results, rows: readonly ShownRow[]): string {
  const { machine, scale, ageMs = 0, contestants, measurements } = results;
  const [own, ...others] = contestants;
  const rounds = new Set(measurements.map(({ round }) => round)).size;
  const head = ['row', 'measurement', own, ...others.flatMap((other) => [other, 'ratio'])];
  const body = rows
    .filter((row) => measurements.some((one) => one.rows.includes(row.name)))
    .map((row) => {
      const cell = (contestant: string) => cellOf([...figuresByRound(results, row, contestant).values()], rounds);
      const compared = others.flatMap((other) => {
        const ratio = pairedRatioOf(results, row, other);
        return [cell(other), ratio === null ? UNKNOWN : formatRatio(ratio)];
      });
      const description = row.description.replace(/\{(\d+)\}/, (_, size) =>
        Math.ceil(Number(size) * scale).toLocaleString('en-US'),
      );
      return [`\`${row.name}\``, description, cell(own), ...compared];
    });
  const confidence = summariseRatios(Array.from({ length: rounds }, () => 1))?.confidence ?? 0;
  const failures = measurements
    .filter(({ error }) => error !== undefined)
    .map((one) => `Failed: ${one.rows.join(', ')} on ${one.contestant} in round ${one.round}: ${one.error}`);
  return [
    ...[head, head.map(() => '---'), ...body].map((cells) => `| ${cells.join(' | ')} |`),
    '',
    `Rounds: ${rounds}. Confidence of the intervals: ${Math.floor(confidence * 100)} %. Machine: ${machine}.`,
    ...(scale === 1 ? [] : [`Sizes and durations were multiplied by ${scale}.`]),
    ...(ageMs === 0 ? [] : [`The nodes had run for ${ageMs / 60_000} minutes.`]),
    ...failures,
    '',
  ].join('\n');
}

/** Compares the first contestant with `other`, in the rounds in which both have a figure. */
export function pairedRatioOf(results: Results, row: ShownRow, other: string): PairedRatio | null {
  const others = figuresByRound(results, row, other);
  const ratios = [...figuresByRound(results, row, results.contestants[0])].flatMap(([round, own]) => {
    const figure = others.get(round);
    return figure === undefined ? [] : ratioOf(own, figure, row.isHigherBetter);
  });
  return summariseRatios(ratios);
}

function figuresByRound({ measurements }: Results, row: ShownRow, contestant: string): Map<number, number> {
  const byRound = new Map<number, number>();
  for (const one of measurements) {
    const figure = one.figures[row.figure];
    if (one.contestant === contestant && one.rows.includes(row.name) && figure !== undefined)
      byRound.set(one.round, figure);
  }
  return byRound;
}

/** The median. It also says if rounds are missing. */
function cellOf(values: readonly number[], rounds: number): string {
  if (values.length === 0) return UNKNOWN;
  const shown = Number(short(median(values))).toLocaleString('en-US');
  return values.length < rounds ? `${shown} (${values.length} of ${rounds} rounds)` : shown;
}

export function describeMachine(): string {
  const hardware = `${cpus().length} cores (${cpus()[0]?.model}), ${Math.round(totalmem() / 2 ** 30)} GiB`;
  return `${hardware}, Linux ${release()}, Node.js ${HOST_RUNTIME_VERSION}`;
}

export function progressOf({ round, contestant, rows, seconds, figures, error }: Measurement): string {
  const values = Object.entries(figures).map(([name, value]) => `${name} ${short(value)}`);
  const result = error === undefined ? values.join(', ') : `failed: ${error}`;
  return `round ${round}, ${contestant}, ${rows[0]} (${short(seconds)} s): ${result}\n`;
}
