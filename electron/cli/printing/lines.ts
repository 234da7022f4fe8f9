/**
 * Text for a terminal. Any string may contain input from users or hosts, so each is printed as one line, with control
 * characters escaped: a line break as `\n`, an escape as `\x1b`. Multi-line output is a list of strings. Pure.
 */
import { styleText } from 'node:util';
import { escapeUnprintable } from '../../../cluster-node/shared/basics/printable.ts';
import { wrapLine } from './wrap.ts';

export type Colour = 'red' | 'yellow';

/** A line of which some parts have a colour. It is never wrapped. */
export interface ColouredLine {
  readonly parts: readonly { readonly text: string; readonly colour?: Colour | undefined }[];
}

export type OutputLines = string | ColouredLine | readonly OutputLines[];

/** For data among prose, such as a key's value or a line of a file: these lines are never wrapped. */
export function verbatim(lines: OutputLines): OutputLines {
  if (typeof lines === 'string') return { parts: [{ text: lines }] };
  return 'parts' in lines ? lines : lines.map(verbatim);
}

/** Wraps plain strings at `width`. node:util omits colours if NO_COLOR is set or stdout is no terminal. */
export function renderLines(lines: OutputLines, width = Number.POSITIVE_INFINITY): string[] {
  if (typeof lines === 'string') return wrapLine(escapeUnprintable(lines), width);
  if (!('parts' in lines)) return lines.flatMap((line) => renderLines(line, width));
  return [
    lines.parts
      .map(({ text, colour }) => (colour ? styleText(colour, escapeUnprintable(text)) : escapeUnprintable(text)))
      .join(''),
  ];
}

/** For a text that stands alone and is meant to have several lines, such as help or a file. */
export function splitLines(text: string): string[] {
  return text
    .replace(/\r?\n$/, '')
    .replaceAll('\t', '  ')
    .split(/\r?\n/);
}

/** A text of several lines after a label. All of them are indented, so that none passes for an entry of its own. */
export function labelledLines(label: string, text: string): string[] {
  return splitLines(text).map((line, at) => (at === 0 ? label : ' '.repeat(label.length)) + line);
}

/** Puts an empty line between the parts. */
export function joinParagraphs(parts: readonly OutputLines[]): OutputLines[] {
  return parts.flatMap((part, at) => (at === 0 ? [part] : ['', part]));
}

export const indented = (lines: readonly string[]): string[] => lines.map((line) => `  ${line}`);
