import { expect, test } from 'vitest';
import { headerText } from './mail.ts';

test('a subject keeps its letters, and begins no other header', () => {
  expect(headerText('a\r\nBcc: b')).toBe('a??Bcc: b');
  expect(headerText('Zürich is down')).toBe('=?UTF-8?B?WsO8cmljaCBpcw==?=\r\n =?UTF-8?B?IGRvd24=?=');
});
