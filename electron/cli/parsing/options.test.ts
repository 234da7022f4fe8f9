import { createHash } from 'node:crypto';
import { Command } from 'commander';
import { expect, it, test } from 'vitest';
import { UsageError } from '../printing/errors.ts';
import {
  checkOptionValues,
  collectOptionValues,
  appendCommaListOption,
  parseHostKeyFingerprint,
  periodFromOptions,
} from './options.ts';

function parsed(line: readonly string[]) {
  const said: string[] = [];
  const program = new Command();
  const command = program
    .command('run')
    .option('--name <name>')
    .option('--why <text>')
    .option('--link <pair>', '', collectOptionValues)
    .option('--hosts <hosts>', '', appendCommaListOption);
  checkOptionValues(program, (text) => said.push(text));
  program.parse(['run', ...line], { from: 'user' });
  return { ...command.opts(), said };
}

test('a command-line option that is given twice takes its last value, with a warning', () => {
  expect(parsed(['--name', 'a', '--name=b'])).toEqual({
    name: 'b',
    said: ['warning: --name was given more than once. The last value is used.'],
  });
});

test('a command-line option that takes a list may be repeated without a warning, and collects its values', () => {
  const line = '--name a --link a --link b --hosts a,b --hosts c'.split(' ');
  expect(parsed(line)).toEqual({ name: 'a', link: ['a', 'b'], hosts: 'a,b,c', said: [] });
});

test('an empty value for a command-line option is refused, unless the option takes free text', () => {
  expect(() => parsed(['--name', ''])).toThrow(UsageError);
  expect(parsed(['--why', ''])).toEqual({ why: '', said: [] });
});

const at = (hour: number, minute: number) => new Date(2026, 5, 10, hour, minute).getTime();
const period = (from: string, to = 'now') => Object.values(periodFromOptions({ from, to }, at(14, 5)));

it('--from and --to accept relative times, times of day and dates', () => {
  expect(period('15m')).toEqual([at(13, 50), at(14, 5)]);
  expect(period('2026-06-10 13:00', '14:02')).toEqual([at(13, 0), at(14, 2)]);
  expect(period('1900-01-01')).toEqual([0, at(14, 5)]);
  expect(period('99999999999d')).toEqual([0, at(14, 5)]);
});

it('a --to without a date takes the date of --from', () => {
  const lengthMs = (from: string, to: string) => period(from, to).reduce((start, end) => end - start);
  expect(lengthMs('2026-06-03 14:00', '14:05')).toBe(5 * 60_000);
  expect(lengthMs('2026-06-03 23:50', '00:10')).toBe(20 * 60_000);
  expect(period('2026-06-10 14:00', '14:30')).toEqual([at(14, 0), at(14, 5)]);
});

it.each(['2026/06/10 13:00', '10 Jun 2026 13:00', 'Wed Jun 10 13:00:00 2026'])('--from accepts the date %s', (text) => {
  expect(period(text)).toEqual([at(13, 0), at(14, 5)]);
});

it('a --to in the future is limited to the present, and one before --from is refused', () => {
  expect(period('14:00', '14:30')).toEqual([at(14, 0), at(14, 5)]);
  expect(() => period('14:00', '13:30')).toThrow('must not be later');
});

it.each(['5', '6/10 13:04', '2026-02-30', 'noon', '1402', '03.06.2026 14:02', '3/6/2026', 'node 2026'])(
  '--from refuses the ambiguous or invalid time %s',
  (text) => {
    expect(() => period(text)).toThrow(`--from ${text}: `);
  },
);

const digest = createHash('sha256').update('a key').digest();
const padded = digest.toString('base64');
const bare = padded.replace('=', '');
const hex = digest.toString('hex');

it.each([
  `SHA256:${bare}`,
  bare,
  padded,
  `sha256:${padded}`,
  ` SHA256:${bare}\n`,
  `256 SHA256:${bare} root@db1 (ED25519)`,
  hex,
  `SHA256:${hex.toUpperCase().replace(/..(?=.)/g, '$&:')}`,
])('the host key fingerprint %j is accepted and normalized', (typed) => {
  expect(parseHostKeyFingerprint(typed)).toBe(`SHA256:${bare}`);
});

it('an MD5 or truncated host key fingerprint is refused with the expected format', () => {
  const md5 = createHash('md5')
    .update('a key')
    .digest('hex')
    .replace(/..(?=.)/g, '$&:');
  expect(() => parseHostKeyFingerprint(`MD5:${md5}`)).toThrow(/MD5 fingerprint\. Specify "SHA256:"/);
  expect(() => parseHostKeyFingerprint(md5)).toThrow(/an MD5 fingerprint/);
  expect(() => parseHostKeyFingerprint(bare.slice(1))).toThrow(/^Specify "SHA256:" followed by 43 characters/);
});
