import { expect, it } from 'vitest';
import { formatBytes, formatDuration } from '../../../cluster-node/shared/contract/common/wording.ts';
import { parseDurationInput, parsePercentInput, parseSizeInput } from './quantities.ts';

it.each([
  [90_000, ['1m30s', '1 min 30 s', '90s', '1.5m', '90 Seconds', '90000ms', ' 1M30S\r', '1\u00a0min\u00a030\u00a0s']],
  [1100, ['1.1s', '1s100ms', '1100000us']],
  [0.5, ['.5ms', '500µs']],
  [694_800_000, ['1w1d1h', '8 days 1 hour']],
])('every spelling of a duration of %d ms parses to that value', (ms, texts) => {
  expect(texts.map((text) => parseDurationInput(text))).toEqual(texts.map(() => ms));
});

it("a duration or size typed without a unit takes the caller's default unit, and is refused if there is none", () => {
  expect(['30', '30.0', '3e1', '+30', '30s'].map((text) => parseDurationInput(text, { bare: 's' }))).toEqual(
    Array(5).fill(30_000),
  );
  expect(parseDurationInput('30', { bare: 'ms' })).toBe(30);
  expect(parseDurationInput('30')).toMatchObject({ kind: 'noUnit' });
  expect(parsePercentInput('30', { bare: '%' })).toBe(0.3);
  expect(parsePercentInput('0.3')).toMatchObject({ kind: 'noUnit' });
});

it.each([
  ['', 'malformed', 'the value is empty'],
  ['soon', 'malformed', '"soon" is not a duration'],
  ['5s!', 'malformed', '"5s!" is not a duration'],
  ['01:30', 'malformed', 'is not a duration'],
  ['1m 500m', 'malformed', 'smaller than the one before'],
  ['1m30', 'noUnit', '30 has no unit'],
  ['5 parsecs', 'unknownUnit', '"parsecs"'],
  ['2 months', 'ambiguous', 'differ in length'],
  ['1,500 s', 'ambiguous', 'comma'],
  ['-5s', 'outOfRange', 'negative'],
  [`${'9'.repeat(400)}s`, 'outOfRange', 'at most'],
])('the duration %j is refused as %s', (text, kind, cause) => {
  expect(parseDurationInput(text, { bare: 's' })).toEqual({ kind, message: expect.stringContaining(cause) });
});

it('a duration or percentage is accepted at its minimum and maximum, and the error for a value beyond them names the limit', () => {
  const read = (text: string) => parseDurationInput(text, { min: 1000, max: 3_600_000, step: 1000 });
  expect(['1s', '1h'].map(read)).toEqual([1000, 3_600_000]);
  expect(['999ms', '1h1s', '1.5s'].map(read)).toEqual(
    ['at least 1 s', 'at most 1 h', 'a multiple of 1 s'].map((is) => ({
      kind: 'outOfRange',
      message: `it must be ${is}`,
    })),
  );
  for (let percent = 1; percent < 100; percent++)
    expect(parsePercentInput(`${percent} %`, { min: percent / 100, max: percent / 100 })).toBe(percent / 100);
});

it('size units are powers of 1024, except kB, MB and GB', () => {
  expect(['2G', '2g', '2Gi', '2 GiB', '2048M', '2147483648'].map((text) => parseSizeInput(text))).toEqual(
    Array(6).fill(2 ** 31),
  );
  expect(['2GB', '2000 mb', '2e9'].map((text) => parseSizeInput(text))).toEqual([2e9, 2e9, 2e9]);
  expect(parseSizeInput('0.1 KiB')).toBe(102);
});

it('the durations and sizes that Synod prints parse back to within 5 %', () => {
  for (let value = 1; value < 2 ** 52; value = Math.ceil(value * 1.037)) {
    for (const [format, read] of [
      [formatBytes, parseSizeInput],
      [formatDuration, parseDurationInput],
    ] as const) {
      const back = Number(read(format(value)));
      expect(format(back)).toBe(format(value));
      expect(Math.abs(back / value - 1)).toBeLessThan(0.05);
    }
  }
});
