/** Each command in a text must exist, with its options. `hints.test.ts` checks the commands for the engine's remedies. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { expect, it } from 'vitest';
import { createCliProgram } from './program.ts';

const ROOT = join(import.meta.dirname, '../..');
const COMMENT = /\/\*\*?[^]*?\*\/|(?<=^|\s)\/\/.*$/gm;
/** What is put in has no words that could be commands. */
const PUT_IN = /\$\{(?:[^{}]|\{[^{}]*\})*\}/g;
/** How a file of keys calls itself. */
const NO_COMMAND = 'cluster authority';
const COMMAND = /(?<![\w/.-])synod ([a-z][^'"`;:,()\n\\|…]*)/g;

function advised(): string[] {
  const files = globSync(['electron/{engine,cli,serve}/**/*.ts', 'cluster-node/**/*.ts', 'app/words/*.ts'], {
    cwd: ROOT,
  });
  return files
    .filter((file) => !file.endsWith('.test.ts') && !file.includes('/completion/'))
    .flatMap((file) => {
      const text = readFileSync(join(ROOT, file), 'utf8').replace(COMMENT, '').replace(PUT_IN, 'PUT-IN');
      return [...text.matchAll(COMMAND)].map(([, words = '']) => words.trim().replace(/\.$/, ''));
    })
    .filter((line) => line !== NO_COMMAND);
}

/** null: it can be run. */
function problemOf(program: Command, line: string): string | null {
  let command = program;
  for (const word of line.split(/\s+/)) {
    const next: Command | undefined = command.commands.find((one) => one.name() === word);
    if (next !== undefined) command = next;
    else if (command.commands.length > 0) return `synod ${line}: there is no ${word}`;
    const isKnown = [...program.options, ...command.options].some((option) => option.long === word);
    if (word.startsWith('--') && !isKnown) return `synod ${line}: ${command.name()} has no ${word}`;
  }
  return null;
}

it('every synod command that a message suggests exists, with its options', () => {
  const program = createCliProgram('', {});
  const lines = advised();
  expect(lines.length).toBeGreaterThan(20);
  expect(lines.flatMap((line) => problemOf(program, line) ?? [])).toEqual([]);
  expect(problemOf(program, 'cluster restart orders --hosts')).toMatch(/restart has no --hosts/);
  expect(problemOf(program, 'node logs node-1')).toMatch(/there is no logs/);
});
