import type { TableCell, TableColumns } from '../../contract/basics/table-columns.ts';
import { escapeUnprintable } from '../../../cluster-node/shared/basics/printable.ts';
import { type Colour, type OutputLines } from './lines.ts';
import { columnsOf } from './output.ts';
import { wrapText } from './wrap.ts';

const GAP = '  ';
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
 * their column, but words and commands are never split, because people copy them.
 */
export function formatGrid(
  headers: readonly string[],
  rows: readonly (readonly TableCell[])[],
  columns = columnsOf('stdout'),
): OutputLines {
  const cells = rows.map((row) => row.map((cell) => (cell === null ? 'unknown' : escapeUnprintable(String(cell)))));
  const widths = fit([headers, ...cells], columns);
  const isJudged = headers.map((header) => judged.has(header));
  const lines = (row: readonly string[]) => {
    const wrapped = row.map((cell, at) => wrapText(cell, widths[at] ?? 0));
    const height = Math.max(...wrapped.map((parts) => parts.length));
    const last = (line: number) => wrapped.findLastIndex((parts) => (parts[line] ?? '') !== '');
    return Array.from({ length: height }, (_, line) => ({
      parts: wrapped.slice(0, last(line) + 1).flatMap((parts, at) => {
        const text = parts[line] ?? '';
        const blank = at === last(line) ? '' : ' '.repeat((widths[at] ?? 0) - text.length) + GAP;
        const colour = isJudged[at] ? colours.find(([word]) => word.test(text))?.[1] : undefined;
        return [{ text, colour }, { text: blank }];
      }),
    }));
  };
  return [headers, ...cells].flatMap(lines);
}

/** Column widths. If there is not enough room, the widest columns shrink first. */
function fit(rows: readonly (readonly string[])[], columns: number): number[] {
  const longest = (lengthOf: (cell: string) => number) =>
    (rows[0] ?? []).map((_, at) => Math.max(...rows.map((row) => lengthOf(row[at] ?? ''))));
  const widths = longest((cell) => cell.length);
  const narrowest = longest((cell) => Math.max(...wrapText(cell, 0).map((word) => word.length)));
  const room = columns - GAP.length * (widths.length - 1);
  while (widths.reduce((sum, width) => sum + width, 0) > room) {
    const spare = widths.map((width, at) => (width > (narrowest[at] ?? 0) ? width : 0));
    const widest = spare.indexOf(Math.max(...spare));
    if (spare[widest] === 0) break;
    widths[widest] = (widths[widest] ?? 0) - 1;
  }
  return widths;
}
