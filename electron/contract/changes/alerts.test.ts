import { expect, it } from 'vitest';
import { mailRecipientsSchema } from './alerts.ts';

it.for([
  ['Ops <a@x.org>', 'a@x.org'],
  ['a@x.org; b@x.org;', 'a@x.org b@x.org'],
  ['"Ops; night, day" <a@x.org>, Jürgen <b@x.org>', 'a@x.org b@x.org'],
  ['Doe, Jane <a@x.org>; Roe, R. <b@x.org>', 'a@x.org b@x.org'],
  ["'a@x.org' <a@x.org>, mailto:a@x.org", 'a@x.org'],
  ['a@x.org Ops <b@x.org>', undefined],
  ['ops.x.org, Jane <b@x.org>', undefined],
  ['a@x.org\r\nBcc: b@x.org', undefined],
  [';', undefined],
])('parses the mail recipients %j as %s', ([text, read]) =>
  expect(mailRecipientsSchema.safeParse([text]).data?.join(' ')).toBe(read),
);
