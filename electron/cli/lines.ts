/**
 * Text for a terminal. Any text may hold words of users or hosts, so a text is always one line, and its control
 * characters are written out: a line break as `\n`, an escape as `\x1b`. Layout is a list of lines. Pure.
 */
import { styleText } from 'node:util';

export type Colour = 'red' | 'yellow';

/** A line of which some parts have a colour. */
export interface ColouredLine {
  readonly parts: readonly { readonly text: string; readonly colour?: Colour | undefined }[];
}

export type Lines = string | ColouredLine | readonly Lines[];

/** Characters that move the cursor, start a command to the terminal, or reorder the text. */
const CONTROLS = /[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;
const NAMES: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

const hex = (character: string, digits: number) => character.charCodeAt(0).toString(16).padStart(digits, '0');

export function printable(text: string): string {
  return text.replace(CONTROLS, (one) => NAMES[one] ?? (one < '\x80' ? `\\x${hex(one, 2)}` : `\\u${hex(one, 4)}`));
}

/** The same JSON value. JSON.stringify escapes only the first 32 control characters. */
export function printableJson(json: string): string {
  return json.replace(CONTROLS, (one) => `\\u${hex(one, 4)}`);
}

/** node:util omits colours if NO_COLOR is set or stdout is no terminal. */
export function rendered(lines: Lines): string[] {
  if (typeof lines === 'string') return [printable(lines)];
  if (!('parts' in lines)) return lines.flatMap(rendered);
  return [
    lines.parts.map(({ text, colour }) => (colour ? styleText(colour, printable(text)) : printable(text))).join(''),
  ];
}

/** For a text that stands alone and is meant to have several lines, such as help or a file. */
export function linesOf(text: string): string[] {
  return text
    .replace(/\r?\n$/, '')
    .replaceAll('\t', '  ')
    .split(/\r?\n/);
}

/** A text of several lines after a label. All of them are indented, so that none passes for an entry of its own. */
export function labelled(label: string, text: string): string[] {
  return linesOf(text).map((line, at) => (at === 0 ? label : ' '.repeat(label.length)) + line);
}

/** Puts an empty line between the parts. */
export function paragraphs(parts: readonly Lines[]): Lines[] {
  return parts.flatMap((part, at) => (at === 0 ? [part] : ['', part]));
}

export const indented = (lines: readonly string[]): string[] => lines.map((line) => `  ${line}`);
