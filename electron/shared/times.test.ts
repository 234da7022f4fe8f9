import { describe, expect, it } from 'vitest';
import { Random } from '../../cluster-node/shared/basics/random.ts';
import { formatDuration } from '../../cluster-node/shared/contract/common/wording.ts';
import { formatTime, formatZonedTime, parsePeriodEnd, parseTimeInput } from './times.ts';

/** A Saturday, 14:05 in Berlin. */
const NOW = '2026-06-20T12:05:00Z';
const inBerlin = (now: string) => ({ nowUnixMs: Date.parse(now), timeZone: 'Europe/Berlin' });
const read = (text: string, now = NOW) => parseTimeInput(text, inBerlin(now));

it.each([
  [NOW, ['now', ' NOW\r', '14:05', '0s']],
  ['2026-06-20T10:35:00Z', ['-1h30m', '90m', '- 1.5 h', '1 h 30 min ago', 'now-90m', '−90 minutes']],
  ['2026-06-20T12:04:59.500Z', ['-500ms', '14:04:59,5', '1781957099500', '@1781957099.5']],
  ['2026-06-20T04:02:00Z', ['04:02 UTC', '4:02z', '6:02', 'today 06:02', '6:02 am', '00:02 -0400']],
  ['2026-06-19T12:06:00Z', ['14:06', 'yesterday 14:06', '14:06 yesterday', 'Friday 2:06 PM', 'Jun 19 14:06:00']],
  ['2025-12-31T23:00:00Z', ['2026', '2026-01', '2026-01-01', '2026/1/1', 'Jan 2026', '1 Jan', '2026-01-01 00:00']],
  ['2024-02-28T23:00:00Z', ['29 Feb', '29.02.2024', '2/29/2024', 'February 29th, 2024', '2024-02-28T24:00']],
  ['1970-01-01T00:00:00Z', ['0', '1900-01-01', '99999999999d']],
])('every spelling of the time %s parses to that instant', (time, texts) => {
  expect(texts.map((text) => read(text))).toEqual(texts.map(() => Date.parse(time)));
});

it.each([
  '2026-06-10T04:00-05:00',
  '2026-06-10 04:00:00-05:00',
  '2026-06-10 04:00 -05:00',
  '2026-06-10 14:00-05:00',
  '2026-06-10 13:00:00.123456789+02',
  '2026-06-10 13:00 GMT-5',
  '2026-06-10 UTC',
  '10-Jun-2026 13:00 PST',
  'Wed Jun 10 01:00:00 PM EDT 2026',
  'Wed Jun 10 13:00:00 2026 -0700',
  'Wed Jun 10 2026 13:00:00 GMT+0545 (Nepal Time)',
])('the time %s parses as it does with Date.parse', (text) => expect(read(text)).toBe(Date.parse(text)));

it.each([
  ['malformed', 'is not a time', ['', 'noon', '5', '1402', '+5m', 'node 2026', '2026-06-10 14', 'yesterday 3 Jun']],
  ['noUnit', 'has no unit', ['-10', '-1h30']],
  ['unknownUnit', 'is not a', ['-5 moons', '14:00 XYZ', '14:00 (server time)', '14:00 (Mars/Olympus)']],
  ['ambiguous', 'can mean several time zones: use +0', ['14:00 IST', '14:00 CST', '14:00 (CST)']],
  ['malformed', 'is not a time', ['14:00 Jun 10 -0500', '2026-06-10 (+02:00)', '2026-06-10 14:00 (2)']],
  ['ambiguous', 'months and years', ['-2 months', '2 months', '1y']],
  [
    'ambiguous',
    'a period',
    ['14:00-14:05', '14:00 - 14:05', '14:00 to 14:05', '2026-06-10 14:00-14:05', '3 Jun 04:00-05:00'],
  ],
  ['ambiguous', 'order of day and month', ['03.06.2026 14:02', '3/6/2026', '6/10 13:04', '26-06-10']],
  [
    'ambiguous',
    'two time zones',
    ['14:00 +0100 EST', '14:00 +0100 (UTC)', '14:00 CET (UTC)', '14:00 UTC (Asia/Tokyo)'],
  ],
  [
    'ambiguous',
    'twice, because the clocks were put back: add +02:00 or +01:00',
    ['2025-10-26 02:30', 'Oct 26 02:00:00'],
  ],
  ['impossible', 'does not exist, because the clocks were put forward', ['2026-03-29 02:30', 'Mar 29 02:00:00']],
  ['impossible', 'date does not exist', ['2026-02-29', '2026-13-01', '31 Apr', '2026-06-00']],
  ['impossible', 'time of day does not exist', ['25:00', '24:01', '14:60', '14:00:60', '13:00 pm']],
  ['impossible', 'no time zone', ['2026-06-10T14:00-14:00', '2026-06-10T04:00-04:05']],
  ['impossible', 'day of the week', ['Mon 2026-06-10 13:00']],
])('an invalid time is refused as %s, with the message "%s"', (kind, cause, texts) => {
  expect(texts.map((text) => read(text))).toEqual(texts.map(() => ({ kind, message: expect.stringContaining(cause) })));
});

describe('a time of day around a change of daylight saving', () => {
  it('counts yesterday by the calendar, not as 24 hours ago', () => {
    expect(read('14:00', '2026-03-29T10:00Z')).toBe(Date.parse('2026-03-28T13:00Z'));
    expect(read('yesterday 23:30', '2026-03-29T22:15Z')).toBe(Date.parse('2026-03-29T21:30Z'));
  });

  it('is refused as skipped or ambiguous only once the clock change has happened, and is accepted before', () => {
    expect(read('02:30', '2026-03-29T00:00Z')).toBe(Date.parse('2026-03-28T01:30Z'));
    expect(read('02:30', '2026-03-29T05:00Z')).toMatchObject({ kind: 'impossible' });
    expect(read('02:30', '2026-10-25T01:10Z')).toBe(Date.parse('2026-10-25T00:30Z'));
    expect(read('02:30', '2026-10-25T01:40Z')).toMatchObject({ kind: 'ambiguous' });
  });
});

it.each([
  ['2026-06-03 14:00', '14:05', '2026-06-03T12:05Z'],
  ['2026-06-03 23:50', '00:10', '2026-06-03T22:10Z'],
  ['yesterday 14:00', '14:02', '2026-06-19T12:02Z'],
  ['1780488000', '12:05 UTC', '2026-06-03T12:05Z'],
  ['2026-06-20 14:00', '14:30', NOW],
  ['14:00', '14:30', NOW],
  ['3d', '14:30', '2026-06-19T12:30Z'],
  ['14:00', '13:30', '2026-06-20T11:30Z'],
])('a period that starts at %s resolves the end %s to %s', (from, to, end) => {
  expect(parsePeriodEnd(from, to, inBerlin(NOW))).toBe(Date.parse(end));
});

const seed = 4;
it(`random times parse to the same instant in Synod's formats and in common others (seed ${seed})`, () => {
  const random = new Random(seed);
  const zones = [
    'UTC',
    'Europe/Berlin',
    'America/New_York',
    'Asia/Kathmandu',
    'Australia/Lord_Howe',
    'Pacific/Kiritimati',
  ];
  const changes = [
    '2026-03-29T01:00Z',
    '2026-10-25T01:00Z',
    '2026-11-01T06:00Z',
    '2026-04-04T15:00Z',
    '2027-01-01T00:00Z',
  ];
  let doubtful = 0;
  for (let round = 0; round < 300; round++) {
    const timeZone = random.pick(zones);
    const seconds =
      Date.parse(random.pick(changes)) / 1000 + random.integer(-3600, 3600) * random.pick([1, 1, 30, 9000]);
    const ageSeconds = random.integer(0, 20 * 3600);
    const date = new Date(seconds * 1000);
    const readAll = (texts: string[]) =>
      texts.map((text) => [text, parseTimeInput(text, { nowUnixMs: (seconds + ageSeconds) * 1000, timeZone })]);
    const inZone = (locale: string, options: Intl.DateTimeFormatOptions) =>
      date.toLocaleString(locale, { timeZone, ...options });
    const clock = inZone('en-GB', { timeStyle: 'medium' });
    const exact = [
      `${seconds}`,
      `${seconds}000`,
      `${seconds}000000`,
      date.toISOString(),
      date.toISOString().replace(/[-:]|\.000/g, ''),
      date.toUTCString(),
      `${date.toISOString().slice(11, 19)} UTC`,
      formatTime(date.getTime(), timeZone),
      ...zones.map((zone) => formatZonedTime(date.getTime(), zone)),
      ...zones.map((zone) => `${formatTime(date.getTime(), zone)} (${zone})`),
      `${date.toISOString().slice(0, 19).replace('T', ' at ')} UTC`,
      inZone('en-US', { dateStyle: 'full', timeStyle: 'medium' }) +
        inZone('en', { timeZoneName: 'longOffset' }).replace(/.*M(?=\sGMT)/, ''),
      `-${Math.floor(ageSeconds / 60)}m${ageSeconds % 60}s`,
      ...(ageSeconds < 3600 ? [`${formatDuration(ageSeconds * 1000)} ago`] : []),
    ];
    expect(readAll(exact)).toEqual(exact.map((text) => [text, date.getTime()]));
    const local = [
      inZone('sv-SE', {}),
      inZone('en-GB', { dateStyle: 'medium', timeStyle: 'medium' }),
      inZone('en-US', { dateStyle: 'long', timeStyle: 'medium' }),
    ];
    const isShownTwice = [-3600, -1800, 1800, 3600].some(
      (step) => new Date((seconds + step) * 1000).toLocaleString('sv-SE', { timeZone }) === local[0],
    );
    if (isShownTwice) doubtful += 1;
    else local.push(clock, `${inZone('en-US', { month: 'short', day: '2-digit' })} ${clock}`);
    const wanted = isShownTwice ? { kind: 'ambiguous' } : date.getTime();
    expect(readAll(local)).toMatchObject(local.map((text) => [text, wanted]));
  }
  expect(doubtful).toBeGreaterThan(5);
});

it.for(['now-1M', '-2M', '2 M ago', '09:00 -09:30', 'yesterday 09:00:00-10:00', 'Monday 22:00-10:00'])(
  'the time %s is refused as ambiguous',
  (text) => expect(read(text)).toMatchObject({ kind: 'ambiguous' }),
);

it("a period's end without a time zone takes the zone of its start", () => {
  expect(parsePeriodEnd('2026-06-09 14:00 UTC', '14:05', inBerlin(NOW))).toBe(Date.parse('2026-06-09T14:05Z'));
  expect(parsePeriodEnd('2026-06-09 14:00 (Asia/Tokyo)', '14:05', inBerlin(NOW))).toBe(Date.parse('2026-06-09T05:05Z'));
  expect(parsePeriodEnd('04:02 UTC', '04:10', inBerlin(NOW))).toBe(Date.parse('2026-06-20T04:10Z'));
});

it('a time may omit its minutes, as in 2pm', () => expect(read('yesterday 2pm')).toBe(read('yesterday 14:00')));

it.each([
  ['Europe/Berlin', ['12:00 (UTC)', '12:00:00 (UTC).', '12:00 [utc]', '20:00 (UTC+8)', '20:00 (+08:00)', '21:00 JST']],
  ['Europe/Berlin', ['21:00 Asia/Tokyo', '08:00 (America/New\\_York)', '20:00 +0800 CST', '21:00+09:00[Asia/Tokyo]']],
  ['Asia/Shanghai', ['20:00 CST', '06:00 -0600 (CST)', '04:00 PST']],
  ['PRC', ['20:00 CST']],
  ['America/New_York', ['06:00 CST', '07:00 CDT']],
  ['America/Havana', ['08:00 CDT']],
  ['Asia/Manila', ['20:00 PST']],
  ['Europe/London', ['13:00 BST']],
  ['Europe/Dublin', ['13:00 IST']],
  ['Asia/Kolkata', ['17:30 IST']],
])('in the time zone %s, the times %s parse as noon UTC', (timeZone, texts) => {
  const times = texts.map((text) => parseTimeInput(`2026-06-10 ${text}`, { nowUnixMs: Date.parse(NOW), timeZone }));
  expect(times).toEqual(texts.map(() => Date.parse('2026-06-10T12:00Z')));
});
