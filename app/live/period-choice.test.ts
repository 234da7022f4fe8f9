import { expect, it } from 'vitest';
import {
  fixedPeriodChoice,
  formatPeriodChoice,
  recentPeriodPresets,
  parsePeriodChoice,
  shiftPeriod,
  defaultPeriodChoice,
  zoomPeriod,
} from './period-choice.ts';

const NOW = Date.UTC(2026, 11, 17, 23, 0, 0);
const hour = { fromUnixMs: NOW - 3_600_000, toUnixMs: NOW };

it('every chart period survives formatting as a URL query and parsing', () => {
  for (const { value } of recentPeriodPresets) {
    const choice = { kind: 'latest', lengthMs: value } as const;
    expect(parsePeriodChoice(formatPeriodChoice(choice))).toEqual(choice);
  }
  expect(formatPeriodChoice(fixedPeriodChoice(hour))).toBe('from=2026-12-17T22:00:00.000Z&to=2026-12-17T23:00:00.000Z');
  expect(parsePeriodChoice(formatPeriodChoice(fixedPeriodChoice(hour)))).toEqual({ kind: 'fixed', ...hour });
});

it.each(['', 'last=7y', 'from=yesterday&to=now', 'from=2026-12-17T23:00:00Z', 'from=2026-12-18&to=2026-12-17'])(
  'the invalid or empty query %j gives the default chart period',
  (query) => {
    expect(parsePeriodChoice(query)).toEqual(defaultPeriodChoice);
  },
);

it('zooming around a time keeps that time at the same position on the axis', () => {
  const around = NOW - 900_000;
  const closer = zoomPeriod(hour, { factor: 0.5, nowUnixMs: NOW, around });
  expect(closer).toEqual({ kind: 'fixed', fromUnixMs: NOW - 2_250_000, toUnixMs: NOW - 450_000 });
});

it('a chart period covers at least ten seconds, at most the kept history, and never the future', () => {
  expect(fixedPeriodChoice({ fromUnixMs: NOW, toUnixMs: NOW + 2000 })).toEqual({
    kind: 'fixed',
    fromUnixMs: NOW - 4000,
    toUnixMs: NOW + 6000,
  });
  expect(zoomPeriod(hour, { factor: 2, nowUnixMs: NOW })).toEqual({
    kind: 'fixed',
    fromUnixMs: NOW - 7_200_000,
    toUnixMs: NOW,
  });
  expect(shiftPeriod(hour, 0.5, NOW)).toEqual({ kind: 'fixed', ...hour });
  expect(shiftPeriod(hour, -1, NOW)).toMatchObject({ toUnixMs: NOW - 3_600_000 });
  const all = zoomPeriod(hour, { factor: 10_000, nowUnixMs: NOW });
  expect(all.kind === 'fixed' && all.toUnixMs - all.fromUnixMs).toBe(400 * 86_400_000);
});
