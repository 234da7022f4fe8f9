import { expect, it } from 'vitest';
import { keySelector, keyPatternProblem } from './key-selection.ts';

it.each([
  [
    '/registry/*/shop/*',
    ['/registry/pods/shop/a', '/registry/services/specs/shop/a'],
    ['/registry/pods/shop2/a', '/registry/pods/x/shop'],
  ],
  ['a.b', ['a.b'], ['axb', 'a.bc', 'xa.b', 'A.B', 'a.b\n']],
  ['a**a', ['aa', 'a\n/a', 'aaa'], ['a', 'aab']],
  ['?', ['a', '\xc3\xa4'], ['', 'ab']],
  ['[a-c*][!0-9]', ['bx', '*\xc3\xa4'], ['dx', 'a1']],
  ['[[]x]', ['[x]'], ['x']],
  [`${'*a'.repeat(30)}b`, [`${'a'.repeat(30)}b`], ['a'.repeat(5000)]],
])('the pattern %s matches whole keys', (pattern, matching, others) => {
  expect(keyPatternProblem(pattern)).toBeNull();
  expect([...matching, ...others].filter(keySelector({ prefix: '', match: [pattern] }))).toEqual(matching);
});

it.each(['', 'a[', '[]', '[!]', '[z-a]', '[ä]', '[[:digit:]]'])('the key pattern "%s" is refused', (pattern) => {
  expect(keyPatternProblem(pattern)).not.toBeNull();
});
