/** Compares two values line by line, in the most readable form that both have and in which they differ. */
import { diffArrays } from 'diff';
import type { ValueDiff } from '../../../contract/key-history.ts';
import { hexOf, jsonOf, textOf } from '../../../shared/value-text.ts';

type Line = ValueDiff['lines'][number];

const AROUND = 3;
const CHARACTERS_AROUND = 40;
const MOST_LINES = 1000;
const MOST_LINE_LENGTH = 1000;
/** The work grows with the square of this. Beyond it, all between the first and the last change counts as replaced. */
const MOST_EDITS = 500;

export function diffOf(before: Uint8Array, after: Uint8Array): ValueDiff {
  const { form, texts } = formOf(before, after);
  const [from = [], to = []] = texts.map((text) => (text === '' ? [] : text.split('\n')));
  const parts = diffArrays(from, to, { maxEditLength: MOST_EDITS }) ?? replaced(from, to);
  if (!parts.some(({ added, removed }) => added || removed)) return { form, lines: [], isCut: false };
  const all = parts.flatMap(({ added, removed, value }, at): Line[] => {
    // Half of the room, so that both sides of a large change are shown.
    if (added || removed) {
      const neighbour = parts[added ? at - 1 : at + 1];
      const others = neighbour?.added || neighbour?.removed ? neighbour.value : [];
      return value
        .slice(0, MOST_LINES / 2)
        .map((text, line) => ({ kind: added ? 'added' : 'removed', text: fromChange(text, others[line] ?? '') }));
    }
    return shortened(value, { head: at === 0 ? 0 : AROUND, tail: at === parts.length - 1 ? 0 : AROUND });
  });
  const isCut =
    all.length > MOST_LINES ||
    all.some(({ text }) => text.length > MOST_LINE_LENGTH) ||
    parts.some(({ added, removed, value }) => (added || removed) && value.length > MOST_LINES / 2);
  const lines = all.slice(0, MOST_LINES).map(({ kind, text }) => ({ kind, text: text.slice(0, MOST_LINE_LENGTH) }));
  return { form, lines, isCut };
}

/** Skips the common start of two lines if their difference would be cut off. */
function fromChange(line: string, other: string): string {
  let same = 0;
  while (same < line.length && line[same] === other[same]) same++;
  return same < MOST_LINE_LENGTH - CHARACTERS_AROUND ? line : `…${line.slice(same - CHARACTERS_AROUND)}`;
}

function formOf(before: Uint8Array, after: Uint8Array): { form: ValueDiff['form']; texts: string[] } {
  const [from, to] = [textOf(before), textOf(after)];
  if (from === null || to === null) return { form: 'hex', texts: [hexOf(before), hexOf(after)] };
  const [fromJson, toJson] = [from && jsonOf(from), to && jsonOf(to)];
  if (fromJson === null || toJson === null || fromJson === toJson) return { form: 'text', texts: [from, to] };
  return { form: 'json', texts: [fromJson, toJson] };
}

function replaced(from: readonly string[], to: readonly string[]) {
  const most = Math.min(from.length, to.length);
  let [head, tail] = [0, 0];
  while (head < most && from[head] === to[head]) head++;
  while (head + tail < most && from.at(-1 - tail) === to.at(-1 - tail)) tail++;
  return [
    { added: false, removed: false, value: from.slice(0, head) },
    { added: false, removed: true, value: from.slice(head, from.length - tail) },
    { added: true, removed: false, value: to.slice(head, to.length - tail) },
    { added: false, removed: false, value: from.slice(from.length - tail) },
  ];
}

function shortened(texts: readonly string[], { head, tail }: { head: number; tail: number }): Line[] {
  const same = (part: readonly string[]) => part.map((text): Line => ({ kind: 'same', text }));
  const leftOut = texts.length - head - tail;
  if (leftOut <= 1) return same(texts);
  const gap: Line = { kind: 'gap', text: `${leftOut} unchanged lines` };
  return [...same(texts.slice(0, head)), gap, ...same(texts.slice(texts.length - tail))];
}
