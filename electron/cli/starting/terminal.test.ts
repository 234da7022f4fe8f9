import { afterEach, expect, it, vi } from 'vitest';
import { clearProgressLines, showProgressLines } from '../printing/output.ts';
import { printPromptLines } from './terminal.ts';

afterEach(() => void vi.unstubAllGlobals());

it("the terminal's progress lines are erased before a permanent line is printed", () => {
  const written: string[] = [];
  vi.stubGlobal('process', { ...process, stderr: { isTTY: true, write: (text: string) => written.push(text) } });
  showProgressLines(['db1 Run: 12 s so far']);
  printPromptLines('The answer was not accepted.');
  clearProgressLines();
  expect(written).toEqual(['db1 Run: 12 s so far\n', '\x1b[1F\x1b[J', 'The answer was not accepted.\n']);
});
