import stringWidth from 'fast-string-width';
import type { TableCell, TableColumns } from '../../contract/basics/table-columns.ts';
import { escapeUnprintable } from '../../../cluster-node/shared/basics/printable.ts';
import { type Colour, indented, type OutputLines, verbatim } from './lines.ts';
import { columnsOf } from './output.ts';
import { wrapText } from './wrap.ts';

/** Columns whose values are coloured. */
const judged = new Set(['state', 'verdict', 'condition', 'role', 'result']);
/** Only problems have a colour. The first word of the value decides. */
const colours: readonly (readonly [RegExp, Colour])[] = [
  [/^(bad|fail|failed|stopped|unreachable|authFailed|hostKeyChanged)\b/, 'red'],
  [/^(warn|unknown|minority|hostKeyUnknown)\b/, 'yellow'],
];

/** null: there are no rows. */
export function formatTable<Row>(rows: readonly Row[], columns: TableColumns<Row>): OutputLines | null {
  const cells = rows.map((row) => Object.values(columns).map((cellOf) => cellOf(row)));
  return rows.length === 0 ? null : formatGrid(Object.keys(columns), cells);
}

/**
 * Formats rows as aligned columns. `null` is shown as "unknown". If the terminal is too narrow, long texts wrap within
 * their column, but words and commands stay whole, because people copy them. If that is not enough, the gaps shrink, or
 * else the last column goes below its row. Only if that does not help either, the longest words are split.
 */
export function formatGrid(
  headers: readonly string[],
  rows: readonly (readonly TableCell[])[],
  columns = columnsOf('stdout'),
): OutputLines {
  const cells = rows.map((row) => row.map((cell) => (cell === null ? 'unknown' : escapeUnprintable(String(cell)))));
  const all = [headers, ...cells];
  const longest = (lengthOf: (cell: string) => number) =>
    headers.map((_, at) => all.reduce((most, row) => Math.max(most, lengthOf(row[at] ?? '')), 0));
  const narrowest = longest((cell) => Math.max(...wrapText(cell, 0).map((word) => stringWidth(word))));
  const usual = { count: headers.length, gap: 2 };
  const roomIn = ({ count, gap }: typeof usual) => columns - gap * (count - 1);
  const layouts = [usual, { ...usual, gap: 1 }, { ...usual, count: Math.max(1, usual.count - 1) }];
  const layout = layouts.find((one) => sum(narrowest.slice(0, one.count)) <= roomIn(one)) ?? usual;
  const whole = fit(longest(stringWidth).slice(0, layout.count), narrowest, roomIn(layout));
  const widths = fit(whole, [], roomIn(layout));
  const isJudged = headers.map((header) => judged.has(header));
  const lines = (row: readonly string[]) => {
    const wrapped = widths.map((width, at) => wrapText(row[at] ?? '', width).flatMap((line) => split(line, width)));
    const height = Math.max(...wrapped.map((parts) => parts.length));
    const last = (line: number) => wrapped.findLastIndex((parts) => (parts[line] ?? '') !== '');
    const aligned = Array.from({ length: height }, (_, line) => ({
      parts: wrapped.slice(0, last(line) + 1).flatMap((parts, at) => {
        const text = parts[line] ?? '';
        const blank =
          at === last(line) ? '' : ' '.repeat(Math.max(0, (widths[at] ?? 0) - stringWidth(text)) + layout.gap);
        const colour = isJudged[at] ? colours.find(([word]) => word.test(text))?.[1] : undefined;
        return [{ text, colour }, { text: blank }];
      }),
    }));
    const below = row[layout.count];
    if (!below) return aligned;
    // The terminal wraps a long command, which can then still be copied.
    const rest = wrapText(below, columns - 2).flatMap((line) => (line.includes(' ') ? line : split(line, columns - 2)));
    return [aligned, verbatim(indented(rest))];
  };
  return all.flatMap<OutputLines>(lines);
}

/** Splits after a slash where it can. */
function split(line: string, width: number): string[] {
  if (stringWidth(line) <= width || width < 1) return [line];
  // A Chinese character or an emoji takes two columns.
  const count = [...line].some((character) => stringWidth(character) > 1) ? Math.max(1, width >> 1) : width;
  return line.match(new RegExp(`.{1,${count}}$|.{${count >> 1},${count - 1}}/|.{${count}}`, 'gu')) ?? [];
}

const sum = (widths: readonly number[]): number => widths.reduce((total, width) => total + width, 0);

/** Shrinks the widest columns first. */
function fit(widths: number[], narrowest: readonly number[], room: number): number[] {
  while (sum(widths) > room) {
    const spare = widths.map((width, at) => (width > (narrowest[at] ?? 1) ? width : 0));
    const widest = spare.indexOf(Math.max(...spare));
    if (spare[widest] === 0) break;
    widths[widest] = (widths[widest] ?? 0) - 1;
  }
  return widths;
}
