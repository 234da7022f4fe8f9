/**
 * How every result is presented: the outcome, at most one next step, the notes, and then the details. A terminal gets
 * this short form. A pipe, and a terminal with `--verbose`, get the full form.
 */
import { labelledLines, type OutputLines } from './lines.ts';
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
 * or above a question, and merges notes that differ only in their host: "db1, db2: text".
 */
export function addNotes(notes: readonly string[]): void {
  const fresh = [...new Set(notes)].filter((note) => !said.has(note));
  for (const note of fresh) said.add(note);
  if (isShortForm('stderr')) held.push(...fresh);
  else printNotes(fresh, '  note: ');
}

export function printHeldNotes(): void {
  printNotes(mergeByHost(held), 'note: ');
  held = [];
}

function printNotes(notes: readonly string[], label: string): void {
  const lines = notes.flatMap((note) => labelledLines(label, withActualCommandName(note)));
  if (lines.length > 0) printProse(lines, 'stderr');
}

/** "db1: text" and "db2: text" become "db1, db2: text". */
export function mergeByHost(notes: readonly string[]): string[] {
  const split = notes.map((note) => /^(\S+): (.*)$/s.exec(note) ?? [note, undefined, note]);
  return [...Map.groupBy(split, ([, , text = '']) => text)].map(([text, same]) => {
    const hosts = new Set(same.flatMap(([, host]) => host ?? []));
    return hosts.size === 0 ? text : `${[...hosts].join(', ')}: ${text}`;
  });
}

/** Plain lines are an outcome. */
export function printReport(given: Report | OutputLines): void {
  const report: Report = typeof given === 'object' && 'outcome' in given ? given : { outcome: given };
  const { outcome, next = [], notes = [], details = [], full } = report;
  if (full !== undefined && !isShortForm('stdout')) printProse(full());
  else {
    printProse([outcome, next]);
    addNotes(notes);
    printHeldNotes();
    printProse(details);
  }
  printHeldNotes();
}
