import { expect, it } from 'vitest';
import { parserError } from './wrong-use.ts';

it('keeps a typed line break within its line', () => {
  expect(parserError("error: argument '1\nz' is invalid.\n")).toBe("synod: argument '1\\nz' is invalid.\n");
});

it('leaves the suggestion on its own line', () => {
  const said = "unknown option '--jsn'\n(Did you mean --json?)\n";
  expect(parserError(`error: ${said}`)).toBe(`synod: ${said}`);
});
