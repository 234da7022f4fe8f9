import { expect, it } from 'vitest';
import { substringMatcher } from './matcher.ts';

const asBytes = (text: string) => Buffer.from(text).toString('latin1');

it.for([
  ['КЛЮЧ', 'a/ключ/b', true],
  ['école', 'ÉCOLE', true],
  ['ΟΔΟΣ', 'οδος', true],
  ['Key.', 'a/kEY.', true],
  ['Key.', 'keys', false],
  ['КЛЮЧ', 'клюв', false],
] as const)('looks for %s in %s: %s', ([text, within, isFound]) => {
  expect(substringMatcher(asBytes(text))(asBytes(within))).toBe(isFound);
});

it('takes bytes that are not UTF-8 as they are', () => {
  expect(['a\xc9\n', 'a\xe9\n', asBytes('a\ufffd\n')].map(substringMatcher('A\xc9\n'))).toEqual([true, false, false]);
});
