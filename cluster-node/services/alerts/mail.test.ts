import { expect, test } from 'vitest';
import { encodeMailHeader } from './mail.ts';

test('a mail subject encodes non-ASCII letters, and cannot inject another header', () => {
  expect(encodeMailHeader('a\r\nBcc: b')).toBe('a??Bcc: b');
  expect(encodeMailHeader('Zürich is down')).toBe('=?UTF-8?B?WsO8cmljaCBpcw==?=\r\n =?UTF-8?B?IGRvd24=?=');
});
