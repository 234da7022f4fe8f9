import { describe, expect, it } from 'vitest';
import { pluralizeWithCommas } from '../../cluster-node/shared/contract/common/wording.ts';
import { timeZonePreference } from '../state/preferences.ts';
import {
  formatAge,
  formatClock,
  formatCompactCount,
  formatCount,
  formatCountdown,
  formatDateTime,
  formatMs,
  formatSignedDuration,
} from './format.ts';

describe("the console's formatting of numbers and times", () => {
  it.each([
    [formatCount(8_204_117), '8,204,117'],
    [formatCompactCount(640), '640'],
    [formatCompactCount(91_177), '91 k'],
    [formatCompactCount(2_400_000), '2.4 M'],
    [formatMs(0), '0'],
    [formatMs(0.416), '0.42'],
    [formatMs(3.94), '3.9'],
    [formatMs(1212.4), '1,212'],
    [formatAge(300), '0 s'],
    [formatAge(-50), '0 s'],
    [formatAge(12_400), '12 s'],
    [formatAge(7_200_000), '2 h'],
    [formatSignedDuration(-4), '−4 ms'],
    [formatSignedDuration(3_140), '+3.1 s'],
    [pluralizeWithCommas(1, 'node'), '1 node'],
    [pluralizeWithCommas(3, 'node'), '3 nodes'],
  ])('gives "%s" for a count, a duration or an age', (found, wanted) => {
    expect(found).toBe(wanted);
  });

  it('shows a countdown as 00:00 only when no time is left', () => {
    expect(formatCountdown(40_001)).toBe('00:41');
    expect(formatCountdown(1)).toBe('00:01');
    expect(formatCountdown(0)).toBe('00:00');
    expect(formatCountdown(-5)).toBe('00:00');
    expect(formatCountdown(3_725_000)).toBe('1:02:05');
  });

  it('shows times in the selected time zone', () => {
    const at = Date.UTC(2026, 0, 2, 23, 5, 6, 78);
    const local = new Date(at);
    const here = [local.getHours(), local.getMinutes(), local.getSeconds()].map((part) =>
      String(part).padStart(2, '0'),
    );
    expect(formatClock(at)).toBe(here.join(':'));
    timeZonePreference.choose('utc');
    expect(formatClock(at, true)).toBe('23:05:06.078');
    expect(formatDateTime(at)).toBe('2026-01-02 23:05 UTC');
    timeZonePreference.choose('local');
  });
});
