import { expect, it } from 'vitest';
import { formatUsageError } from './wrong-use.ts';

it('keeps a typed line break within its line', () => {
  expect(formatUsageError("error: argument '1\nz' is invalid.\n")).toBe("synod: argument '1\\nz' is invalid.\n");
});

it('leaves the suggestion on its own line', () => {
  const said = "unknown option '--jsn'\n(Did you mean --json?)\n";
  expect(formatUsageError(`error: ${said}`)).toBe(`synod: ${said}`);
});
