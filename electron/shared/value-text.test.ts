import { expect, it } from 'vitest';
import { base64OfBytes, bytesOfBase64, hexDump, prettyJson, decodeIfText } from './value-text.ts';

it('the key browser indents a JSON value without changing its content', () => {
  const text = '{"id":12345678901234567890,"id":1.0,"2":[ ],"1":{"a b":"{,:}\\"","n":[null,-1e3]}}';
  const shown = prettyJson(text);
  expect(shown).toBe(`{
  "id": 12345678901234567890,
  "id": 1.0,
  "2": [],
  "1": {
    "a b": "{,:}\\"",
    "n": [
      null,
      -1e3
    ]
  }
}`);
  expect(JSON.parse(shown ?? '')).toEqual(JSON.parse(text));
  expect(prettyJson('{"a":')).toBeNull();
  expect(prettyJson('17')).toBeNull();
});

it("a key's value is recognized as UTF-8 text, even if it was truncated in the middle of a character", () => {
  const bytes = new TextEncoder().encode('größe\r\n');
  expect(decodeIfText(bytes)).toBe('größe\r\n');
  expect(decodeIfText(bytes.subarray(0, 3))).toBeNull();
  expect(decodeIfText(bytes.subarray(0, 3), true)).toBe('gr');
  expect(decodeIfText(Uint8Array.of(0x61, 0))).toBeNull();
});

it('a binary value is shown as a hex dump with offsets and ASCII', () => {
  expect(hexDump(Uint8Array.from({ length: 17 }, (_, at) => at + 0x5a))).toBe(
    `00000000  5a 5b 5c 5d 5e 5f 60 61 62 63 64 65 66 67 68 69  Z[\\]^_\`abcdefghi
00000010  6a                                               j`,
  );
});

it('a value of 20,000 bytes survives conversion to base64 and back', () => {
  const bytes = Uint8Array.from({ length: 20_000 }, (_, at) => at % 256);
  expect(bytesOfBase64(base64OfBytes(bytes))).toEqual(bytes);
});
