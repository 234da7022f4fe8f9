import { structuredPatch } from 'diff';

/** Only compares this many lines. Configurations have some dozens. */
const MOST_LINES = 400;

/** `- ` marks removed lines, `+ ` new ones, and two spaces one unchanged line before and after. */
export function lineDiff(before: string, after: string): string {
  const head = (text: string) => text && `${text.replace(/\n$/, '').split('\n', MOST_LINES).join('\n')}\n`;
  const { hunks } = structuredPatch('', '', head(before), head(after), '', '', { context: 1 });
  return hunks.flatMap(({ lines }) => lines.map((line) => `${line[0]} ${line.slice(1)}`)).join('\n');
}
