import { expect, it } from 'vitest';
import { withoutSecrets } from './secrets.ts';

it.each([
  'expired token: INC-4711',
  'leaked password: see CHG0012345, rotated',
  'new API key and secret: #812',
  'rotate the token: ticket 4711.',
])('keeps the reason "%s"', (text) => expect(withoutSecrets(text)).toBe(text));

it.each([
  ['new password: hunter2 for alice', 'new password: [removed] for alice'],
  ['token: 12345678', 'token: [removed]'],
  ['token: ABC-4711-x9f3', 'token: [removed]'],
  ['token=INC-4711', 'token=[removed]'],
  ['--token INC-4711', '--token [removed]'],
])('removes the secret from "%s"', (text, left) => expect(withoutSecrets(text)).toBe(left));
