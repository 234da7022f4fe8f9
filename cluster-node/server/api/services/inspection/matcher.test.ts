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
] as const)('a text search for %s in %s, ignoring case, matches: %s', ([text, within, isFound]) => {
  expect(substringMatcher(asBytes(text))(asBytes(within))).toBe(isFound);
});

it('a search in keys and values compares bytes that are not UTF-8 exactly', () => {
  expect(['a\xc9\n', 'a\xe9\n', asBytes('a\ufffd\n')].map(substringMatcher('A\xc9\n'))).toEqual([true, false, false]);
});
