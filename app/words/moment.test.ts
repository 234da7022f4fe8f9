import { afterEach, beforeEach, expect, it } from 'vitest';
import { timeZone } from '../state/preferences.ts';
import { parseMoment } from './moment.ts';

const now = Date.parse('2026-12-18T03:20:00Z');
beforeEach(() => timeZone.store.set('utc'));
afterEach(() => timeZone.store.set('local'));

it.each([
  ['03:12', '2026-12-18T03:12:00Z'],
  ['3:12:40', '2026-12-18T03:12:40Z'],
  ['23:50', '2026-12-17T23:50:00Z'],
  ['2026-12-16 10:00', '2026-12-16T10:00:00Z'],
  ['-10m', '2026-12-18T03:10:00Z'],
  ['- 2 h', '2026-12-18T01:20:00Z'],
])('takes %s for %s', (text, moment) => {
  expect(parseMoment(text, now)).toBe(Date.parse(moment));
});

it.each(['', 'yesterday', '25:00', '3', '-10'])('does not guess what "%s" means', (text) => {
  expect(parseMoment(text, now)).toBeNull();
});
