import { expect, it } from 'vitest';
import { formatRerunCommand, withActualCommandName, formatSynodCommand } from './rerun-command.ts';

it.each([
  ['adds an option', 'kv del a', { '--seen': '4' }, 'synod kv del a --seen 4'],
  ['replaces an option', 'kv del --seen 1 a', { '--seen': '4' }, 'synod kv del a --seen 4'],
  ['replaces an option that was typed with =', 'kv del --seen=1 a', { '--seen': '4' }, 'synod kv del a --seen 4'],
  ['does not repeat a flag', 'cluster apply x --yes', { '--yes': true }, 'synod cluster apply x --yes'],
  ['adds options before --', 'kv del -- -a --seen', { '--seen': '4' }, 'synod kv del --seen 4 -- -a --seen'],
  ['puts the state folder first', 'kv del a --state=x --yes', { '--yes': true }, 'synod --state=x kv del a --yes'],
  ['puts a state folder in two words first', 'kv del a --state x', { '--yes': true }, 'synod --state x kv del a --yes'],
] as const)('the command line that the CLI suggests for a retry %s', (_name, typed, others, next) => {
  expect(formatRerunCommand(others, typed.split(' '))).toBe(next);
});

it.each([
  ['kv put a hush', { '--seen': '4' }, 'repeat the same command with --seen 4'],
  ['--state x --json kv put a hush --seen 3', { '--seen': null }, 'repeat the same command without --seen'],
  ['alert --state=x add --webhook https://chat.example/hush', {}, 'repeat the same command'],
] as const)('the advice to retry "%s" does not print arguments that may be secret', (typed, others, next) => {
  expect(formatRerunCommand(others, typed.split(' '))).toBe(next);
});

it('the command line that the CLI suggests for a retry quotes its words for the shell', () => {
  expect(formatRerunCommand({ '--confirm': "it's" }, ['kv', 'del', 'a b'])).toBe(
    `synod kv del 'a b' --confirm 'it'\\''s'`,
  );
});

it('the command line that the CLI suggests for a retry omits an option that is overridden with null or false', () => {
  expect(formatRerunCommand({ '--seen': null }, ['kv', 'del', 'a', '--seen=3'])).toBe('synod kv del a');
  expect(formatRerunCommand({ '--seen': null, '--yes': false }, ['kv', 'del', '--seen', '3', '--yes', 'a'])).toBe(
    'synod kv del a',
  );
});

it.each([
  [['host', 'list'], 'See them: synod fault list, or synod kv list.'],
  [['host', '--state', 'a b', 'list'], "See them: synod --state 'a b' fault list, or synod --state 'a b' kv list."],
  [
    ['--state', '/srv/my synod data', 'host'],
    "See them: synod --state '/srv/my synod data' fault list, or synod --state '/srv/my synod data' kv list.",
  ],
  [['--state=x', 'host'], 'See them: synod --state=x fault list, or synod --state=x kv list.'],
])('suggested commands inherit the --state option of %j', (typed, reported) => {
  expect(withActualCommandName('See them: synod fault list, or synod kv list.', typed)).toBe(reported);
  expect(withActualCommandName(reported, typed)).toBe(reported);
});

it('a suggested command that already has --state is left unchanged', () => {
  const typed = ['host', 'remove', 'a', '--gone', '--state', 'dir'];
  const reported = `To confirm: ${formatRerunCommand({ '--yes': true }, typed)}`;
  expect(reported).toBe('To confirm: synod --state dir host remove a --gone --yes');
  expect(withActualCommandName(reported, typed)).toBe(reported);
});

it('a suggested command whose quoted --state has an apostrophe is left unchanged', () => {
  const typed = ['--state', "Ann's synod state"];
  const hint = `To see it: ${formatSynodCommand(['cluster', 'status'], typed)}`;
  expect(withActualCommandName(hint, typed)).toBe(hint);
});
