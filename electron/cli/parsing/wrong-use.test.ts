import { expect, it } from 'vitest';
import { formatUsageError } from './wrong-use.ts';

it('a usage error escapes a line break in an argument', () => {
  expect(formatUsageError("error: argument '1\nz' is invalid.\n")).toBe("synod: argument '1\\nz' is invalid.\n");
});

it('a usage error prints its "did you mean" suggestion on a separate line', () => {
  const said = "unknown option '--jsn'\n(Did you mean --json?)\n";
  expect(formatUsageError(`error: ${said}`)).toBe(`synod: ${said}`);
});
