import { Command } from 'commander';
import { expect, test } from 'vitest';
import { UsageError } from './context.ts';
import { checkOptionValues, collect, joinByComma } from './options.ts';

function parsed(line: readonly string[]) {
  const said: string[] = [];
  const program = new Command();
  const command = program
    .command('run')
    .option('--name <name>')
    .option('--why <text>')
    .option('--link <pair>', '', collect)
    .option('--hosts <hosts>', '', joinByComma);
  checkOptionValues(program, (text) => said.push(text));
  program.parse(['run', ...line], { from: 'user' });
  return { ...command.opts(), said };
}

test('of a repeated option the last wins, with a warning', () => {
  expect(parsed(['--name', 'a', '--name=b'])).toEqual({
    name: 'b',
    said: ['warning: --name was given more than once. The last value is used.'],
  });
});

test('options that collect their values are repeated without a warning', () => {
  const line = '--name a --link a --link b --hosts a,b --hosts c'.split(' ');
  expect(parsed(line)).toEqual({ name: 'a', link: ['a', 'b'], hosts: 'a,b,c', said: [] });
});

test('an empty value is refused, unless it is free text', () => {
  expect(() => parsed(['--name', ''])).toThrow(UsageError);
  expect(parsed(['--why', ''])).toEqual({ why: '', said: [] });
});
