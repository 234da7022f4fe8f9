import { expect, it } from 'vitest';
import { withoutSecrets } from './secrets.ts';

it.each(['expired token: INC-4711', 'leaked secret: see CHG-12345, rotated'])('secret redaction keeps "%s"', (text) =>
  expect(withoutSecrets(text)).toBe(text),
);

it.each([
  ['new password: hunter2 for alice', 'new password: [removed] for alice'],
  ['new password: WINTER2027', 'new password: [removed]'],
  ['password: WINTER-2027', 'password: [removed]'],
  ['Passphrase_2 : WINTER-2027', 'Passphrase_2 : [removed]'],
  ['token: XKQP48213975', 'token: [removed]'],
  ['secret: #812', 'secret: [removed]'],
  ['token: 12345678', 'token: [removed]'],
  ['token: ABC-4711-x9f3', 'token: [removed]'],
  ['token=INC-4711', 'token=[removed]'],
  ['--token INC-4711', '--token [removed]'],
])('redaction removes the secret from "%s"', (text, left) => expect(withoutSecrets(text)).toBe(left));
