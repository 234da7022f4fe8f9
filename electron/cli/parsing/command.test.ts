import { Command } from 'commander';
import { expect, expectTypeOf, it } from 'vitest';
import { defineCommand } from './command.ts';

it("a CLI command's handler gets its arguments and options by name, with their declared types", async () => {
  const program = new Command().option('--json');
  let seen: unknown;
  defineCommand('kv copy <key> [to] [more...]', {
    about: '',
    options: {
      '--to <key>': '',
      '--dry-run': '',
      '--count <n>': { about: '', parse: (text: string) => Number(text), default: 5 },
      '--by <order>': { about: '', choices: ['name', 'size'] },
    },
    engine: 'none',
    run(given) {
      seen = given;
      expectTypeOf(given.more).toEqualTypeOf<string[]>();
      expectTypeOf(given.count).toEqualTypeOf<number>();
      expectTypeOf(given.dryRun).toEqualTypeOf<boolean | undefined>();
      expectTypeOf(given.by).toEqualTypeOf<'name' | 'size' | undefined>();
    },
  })(program);
  await program.parseAsync('kv copy a --to b --dry-run --json'.split(' '), { from: 'user' });
  const flags = ['--to', '--dry-run'];
  expect(seen).toEqual({ key: 'a', to: 'b', more: [], dryRun: true, count: 5, json: true, flags });
});
