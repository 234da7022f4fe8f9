import type { Command } from 'commander';
import { expect, it } from 'vitest';
import { normalizeCommand } from './parsing/spellings.ts';
import { createCliProgram } from './program.ts';
import { createUsualProgram, usualCommands } from './usual-commands.ts';

/** How the program reads the words, and the whole help of the command that it finds. */
function reading(create: (output: { writeOut: (text: string) => void }) => Command | null, typed: string[]) {
  let help = '';
  const program = create({ writeOut: (text) => (help += text) });
  if (program === null) return null;
  const { command, words } = normalizeCommand(program, typed);
  command.outputHelp();
  return { words, help };
}

it.for([
  ...usualCommands.map(({ path }) => path),
  '--state /tmp/status --json kv get status',
  '--cluster c kv get k -o json',
  'status orders --exit-code',
])('"%s" parses the same with only its own command loaded as with all commands', (line) => {
  const words = line.split(' ');
  expect(reading((output) => createUsualProgram(words, '0', output), words)).toEqual(
    reading((output) => createCliProgram('0', output), words),
  );
});

it.for(['', 'kv', 'kv gte k', 'auth status', 'node status', 'help kv get', 'status of orders', 'drill run status'])(
  'the command line "%s" cannot start faster by loading one command alone, and loads all commands',
  (line) => expect(createUsualProgram(line.split(' '), '0', {})).toBeNull(),
);
