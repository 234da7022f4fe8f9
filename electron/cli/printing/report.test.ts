import { afterEach, expect, it, vi } from 'vitest';
import { verbatim } from './lines.ts';
import { setVerbose } from './output.ts';
import { addNotes, printReport, type Report } from './report.ts';

afterEach(() => {
  vi.unstubAllGlobals();
  setVerbose(false);
});

/** What `work` writes to stdout and stderr, which are 40 columns wide. */
function written(work: () => void, { isTTY = true } = {}): string {
  let text = '';
  const stream = { isTTY, columns: 40, write: (more: string) => Boolean((text += more)) };
  vi.stubGlobal('process', { ...process, env: {}, stdout: stream, stderr: stream });
  work();
  return text;
}

const report: Report = { outcome: 'Done.', next: 'Go on.', details: 'More.', full: () => 'As released.' };

it("a command's final report prints the outcome, the next step, each remark once with the hosts that it concerns, and the details", () => {
  const text = written(() => {
    addNotes(['db1: little memory', 'db2: little memory', 'The leader changes.']);
    printReport({ ...report, notes: ['The leader changes.', 'db3: little memory'] });
  });
  expect(text).toBe('Done.\nGo on.\nnote: db1, db2, db3: little memory\nnote: The leader changes.\nMore.\n');
});

it("a command's final report to a pipe prints its remarks without merging them across hosts, followed by its unabridged form", () => {
  const work = () => [addNotes(['db1: slow disk', 'db2: slow disk']), printReport(report)];
  expect(written(work, { isTTY: false })).toBe('  note: db1: slow disk\n  note: db2: slow disk\nAs released.\n');
});

it("a command's final report to a terminal prints its full, unabridged form with --verbose", () => {
  setVerbose(true);
  expect(written(() => printReport(report))).toBe('As released.\n');
});

it("a command's final report wraps prose only at a terminal, and never wraps data", () => {
  const line = 'one two three four five six seven eight nine';
  const work = () => printReport([line, verbatim(line)]);
  expect(written(work)).toBe(`one two three four five six seven eight\nnine\n${line}\n`);
  expect(written(work, { isTTY: false })).toBe(`${line}\n${line}\n`);
});
