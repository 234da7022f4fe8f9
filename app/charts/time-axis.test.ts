import { expect, it } from 'vitest';
import { timeZonePreference } from '../state/preferences.ts';
import { positionOnAxis, formatTimeTick, timeAxisLabels, timeTicks } from './time-axis.ts';

it('the time axis has a few ticks at round times, and shows seconds only if needed', () => {
  timeZonePreference.choose('utc');
  const texts = (fromUnixMs: number, lengthMs: number) =>
    timeTicks({ fromUnixMs, toUnixMs: fromUnixMs + lengthMs }).map((tick, _, ticks) => formatTimeTick(tick, ticks));
  const evening = Date.UTC(2026, 11, 17, 22, 58, 7);
  expect(texts(evening, 300_000)).toEqual(['22:59', '23:00', '23:01', '23:02', '23:03']);
  expect(texts(evening, 30_000)).toEqual(['22:58:10', '22:58:15', '22:58:20', '22:58:25', '22:58:30', '22:58:35']);
  expect(texts(evening, 86_400_000)).toEqual(['18 Dec', '03:00', '06:00', '09:00', '12:00', '15:00', '18:00', '21:00']);
  expect(texts(evening, 14 * 86_400_000)).toHaveLength(7);
  expect(texts(evening, 365 * 86_400_000)).toEqual(['Jan 2027', 'Apr 2027', 'Jul 2027', 'Oct 2027']);
  timeZonePreference.choose('local');
});

it("a marked period that begins before a chart's time axis is clipped to the axis", () => {
  const axis = { fromUnixMs: 1000, toUnixMs: 2000 };
  expect(positionOnAxis({ fromUnixMs: 500, toUnixMs: 1250 }, axis)).toEqual({ left: '0%', width: '25%' });
});

it.each([240, 460, 1500])('time labels do not overlap at any zoom on an axis of %i pixels', (widthPx) => {
  const fromUnixMs = Date.UTC(2026, 11, 25, 22, 58, 7);
  for (let lengthMs = 10_000; lengthMs < 400 * 86_400_000; lengthMs *= 1.3) {
    const labels = timeAxisLabels({ fromUnixMs, toUnixMs: fromUnixMs + lengthMs }, widthPx);
    expect(labels.length).toBeGreaterThan(1);
    for (const [at, { t, text }] of labels.slice(1).entries())
      expect(((t - labels[at]!.t) / lengthMs) * widthPx).toBeGreaterThan(7 * text.length);
  }
});
