/** Drill files as people write and copy them. */
import { expect, it } from 'vitest';
import { parseDrill } from './drill-file.ts';
import { parseDuration } from './duration.ts';

const parse = (rest: string) => parseDrill(`name: mine\nsteps:\n${rest}`, 'mine.yaml');

it.each([
  ['5 seconds', 5000, 5000],
  ['1 minute', 60_000, 60_000],
  ['2s-5s', 2000, 5000],
  ['1m30s', 90_000, 90_000],
  ['1m - 1m30s', 60_000, 90_000],
  ['2to5s', 2000, 5000],
  ['500 ms to 2 s', 500, 2000],
])('a drill accepts the duration "%s"', (text, fromMs, toMs) => expect(parseDuration(text)).toEqual({ fromMs, toMs }));

it.each(['5', '2 s to 5', '1 min to 5 s', '5 months', '1,5 s', ''])('a drill refuses the duration "%s"', (text) => {
  expect(parseDuration(text)).toHaveProperty('message');
});

it.each([
  ['no-break spaces', '\u00a0\u00a0-\u00a0wait:\u00a01 s'],
  ['a section whose entries are commented out', '  - wait: 1 s\nexpect:\n  # write gap: 2 s\nabort:\n'],
])('a drill file with %s is parsed', (_, rest) => expect(parse(rest).steps).toMatchObject([{ name: '1. wait 1 s' }]));

it.each([['  - replace: follower\n    on:\n      host: db4', 'line 4: "on" must be a string']])(
  'a chaos drill with the invalid step %j is refused',
  (rest, message) => expect(() => parse(rest)).toThrow(message),
);
