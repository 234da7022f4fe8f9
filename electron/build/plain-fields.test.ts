import { expect, it } from 'vitest';
import { lowerPrivateFields } from './plain-fields.ts';

it('the build step that turns private class fields into plain ones renames #members, but not in strings, comments or regular expressions', () => {
  const source = (sign: string) => `// 5 µs ≤ 🕐, see this.#count
    class Counter {
      ${sign}count: number = 0;
      ${sign}label() { return 'this.#count' + /#count/.source + this.${sign}count++; }
      label(other?: Counter) { return other?.${sign}label(); }
    }`;
  expect(lowerPrivateFields(source('#'), 'counter.ts')).toBe(source('$'));
});

it.each([
  'class Refusal extends Error { #token = 1; }',
  'const Refusal = class extends Error { #token = 1; };',
  'class Brand { #mark = 1; static is(value: object) { return #mark in value; } }',
])('the build step that renames private #members leaves %s unchanged', (source) => {
  expect(lowerPrivateFields(source, 'kept.ts')).toBe(source);
});
