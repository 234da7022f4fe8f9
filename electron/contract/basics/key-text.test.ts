import { expect, it } from 'vitest';
import { keyBytes, keyText } from './key-text.ts';

const bytes = (...parts: (string | number)[]) =>
  Uint8Array.from(parts.flatMap((part) => (typeof part === 'number' ? [part] : [...Buffer.from(part)])));

it.each([
  ['config/a b', bytes('config/a b')],
  ['größe/📦', bytes('größe/📦')],
  [String.raw`C:\\temp`, bytes('C:\\temp')],
  [String.raw`two\nlines\t\r`, bytes('two\nlines\t\r')],
  [String.raw`\x00\xff\xfea`, bytes(0, 0xff, 0xfe, 'a')],
  [String.raw`ü\xc3`, bytes('ü', 0xc3)],
  // Right-to-left override and no-break space, with which two keys would look the same.
  [String.raw`a\xe2\x80\xaeb\xc2\xa0`, bytes('a\u202eb\u00a0')],
  [String.raw`\xef\xbb\xbfa`, bytes('\ufeffa')],
])('escapes and unescapes the key %s', (text, key) => {
  expect(keyText(key)).toBe(text);
  expect(keyBytes(text)).toEqual(key);
});

it('random keys survive escaping and unescaping', () => {
  let state = 7;
  const next = () => (state = (state * 48_271) % 0x7fff_ffff);
  for (let round = 0; round < 2000; round++) {
    const key = Uint8Array.from({ length: next() % 9 }, () => next() % 256);
    expect(keyBytes(keyText(key))).toEqual(key);
  }
});

it('unescaping a key returns null for an invalid escape sequence', () => {
  for (const text of ['\\', 'a\\q', '\\x0', '\\xzz', 'a\\']) expect(keyBytes(text)).toBeNull();
  expect(keyBytes('')).toEqual(new Uint8Array(0));
});
