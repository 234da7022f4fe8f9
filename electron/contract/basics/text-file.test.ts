import { expect, it } from 'vitest';
import { decodeText, encodingProblem, isUnicodeText } from './text-file.ts';

const TEXT = '# Prüfung – München, Größe\n\u00a0\u00a0\u00a0name: €\n';
const utf16 = (text: string) => Buffer.from(text, 'utf16le');
const utf32 = (text: string) => Buffer.from(Uint32Array.from(text, (one) => one.codePointAt(0) ?? 0).buffer);
const windows1252 = (text: string) => Buffer.from(text.replace('–', '\x96').replace('€', '\x80'), 'latin1');

const encoders = {
  'UTF-8': (text: string) => Buffer.from(text),
  'UTF-16LE': utf16,
  'UTF-16BE': (text: string) => utf16(text).swap16(),
  'UTF-32LE': utf32,
  'UTF-32BE': (text: string) => utf32(text).swap32(),
};

it.for(Object.entries(encoders))('a %s file decodes with or without a BOM, and with any line ending', ([, encode]) => {
  for (const mark of ['', '\ufeff'])
    for (const end of ['\n', '\r\n', '\r', '\r\r\n'])
      expect(decodeText(encode(mark + TEXT.replaceAll('\n', end)))).toBe(TEXT);
});

it('a Windows-1252 file decodes, also if it is mixed with lines in UTF-8', () => {
  expect(decodeText(windows1252(TEXT))).toBe(TEXT);
  expect(decodeText(Buffer.concat([Buffer.from(TEXT), windows1252(TEXT)]))).toBe(TEXT + TEXT);
});

it('decoding drops the byte order marks inside concatenated files', () => {
  expect(decodeText(Buffer.from('\ufeffone\n\ufefftwo\n'))).toBe('one\ntwo\n');
});

it('Cyrillic text in a legacy code page is reported as an encoding problem', () => {
  const [cyrillic = '', plain = ''] = decodeText(Buffer.from('# \xcf\xf0\xe8\xe2\xe5\xf2\nname', 'latin1')).split('\n');
  expect(encodingProblem(cyrillic)).toContain('Save the file as UTF-8');
  expect(encodingProblem(plain)).toBeNull();
});

it.for(['', 'a', 'ab'])('decodes the short text %j', (text) => expect(decodeText(Buffer.from(text))).toBe(text));

it('a password in UTF-8 or UTF-16 is recognized as Unicode, and one in Latin-1 is not', () => {
  const saved = (['utf8', 'utf16le', 'latin1'] as const).map((encoding) => Buffer.from('pässword\n', encoding));
  expect(saved.map(isUnicodeText)).toEqual([true, true, false]);
});
