/**
 * How every result is presented: the outcome, at most one next step, the notes, and then the details. A terminal gets
 * this short form. A pipe, and a terminal with `--verbose`, get the full form.
 */
import { labelledLines, type OutputLines, renderLines } from './lines.ts';
import { columnsOf, isShortForm, print, type Stream } from './output.ts';
import { withActualCommandName } from './rerun-command.ts';

export interface Report {
  /** What happened or what is the case, in a sentence or two. */
  readonly outcome: OutputLines;
  /** The one thing to do now: its explanation, if it needs one, and its commands. */
  readonly next?: OutputLines | undefined;
  /** See `addNotes`. */
  readonly notes?: readonly string[] | undefined;
  readonly details?: OutputLines | undefined;
  /** Replaces all of the above in the full form. Scripts read these lines, so they must not change. */
  readonly full?: (() => OutputLines) | undefined;
}

/** Wraps at the width of a terminal. */
export function printProse(lines: OutputLines, stream: Stream = 'stdout'): void {
  print(lines, stream, columnsOf(stream));
}

/** Notes that wait for the outcome or the question. */
let held: string[] = [];
const said = new Set<string>();

/**
 * Notes go to stderr, each only once. The full form prints them at once. The short form prints them below the outcome,
 * or above a question, and merges notes that differ only in their host: "db1, db2: text". It omits what the outcome says.
 * `hints`: commands that follow the notes.
 */
export function addNotes(notes: readonly string[], hints: readonly string[] = []): void {
  const fresh = [...new Set(notes)].filter((note) => !said.has(note));
  for (const note of fresh) said.add(note);
  if (hints.length > 0) fresh.push([fresh.pop() ?? [], hints].flat().join('\n'));
  if (isShortForm('stderr')) held.push(...fresh);
  else if (fresh.length > 0) printProse(noteLines(fresh, '  note: '), 'stderr');
}

/** For notes that no longer apply. Those that were printed stay. */
export function withdrawNotes(notes: readonly string[]): void {
  held = held.filter((note) => !notes.includes(note));
}

export function withdrawNotesStatedIn(lines: OutputLines): void {
  const stated = renderLines(lines).join(' ');
  held = held.filter((note) => !Object.values(splitHost(note)).every((part = '') => stated.includes(part)));
}

/** Progress shows these lines, so that a warning is seen while there is time to press Ctrl-C. */
export const heldNoteLines = (): string[] => noteLines(mergeByHost(held), 'note: ');

export function printHeldNotes(): void {
  if (held.length > 0) printProse(heldNoteLines(), 'stderr');
  held = [];
}

function noteLines(notes: readonly string[], label: string): string[] {
  return notes.flatMap((note) => labelledLines(label, withActualCommandName(note)));
}

/** "db1: text" and "db2: text" become "db1, db2: text". */
function mergeByHost(notes: readonly string[]): string[] {
  return [...Map.groupBy(notes.map(splitHost), ({ text }) => text)].map(([text, same]) => {
    const hosts = same.flatMap(({ host }) => host ?? []);
    return hosts.length === 0 ? text : `${hosts.join(', ')}: ${text}`;
  });
}

function splitHost(note: string): { host: string | undefined; text: string } {
  const [, host, text = note] = /^([a-z0-9-]+): (.*)$/s.exec(note) ?? [];
  return { host, text };
}

/** Plain lines are an outcome. */
const asReport = (given: Report | OutputLines): Report =>
  typeof given === 'object' && 'outcome' in given ? given : { outcome: given };

/** The short form without its notes, for a report that is a part of other output. */
export function linesOfReport(given: Report | OutputLines): OutputLines {
  const { outcome, next = [], details = [] } = asReport(given);
  return [outcome, next, details];
}

export function printReport(given: Report | OutputLines): void {
  const { outcome, next = [], notes = [], details = [], full } = asReport(given);
  if (full !== undefined && !isShortForm('stdout')) printProse(full());
  else {
    printProse([outcome, next]);
    addNotes(notes);
    withdrawNotesStatedIn(outcome);
    printHeldNotes();
    printProse(details);
  }
  printHeldNotes();
}
