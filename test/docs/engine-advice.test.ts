/** The engine's advice is also for the window. So a command stands only where the window can leave it out. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { withoutCommands } from '../../app/words/next-step.ts';

const engine = join(import.meta.dirname, '../../electron/engine');
const COMMENT = /^\s*(?:\/\*\*?[^]*?\*\/|\/\/.*$)/gm;
const PUT_IN = /\$\{(?:[^{}]|\{[^{}]*\})*\}/g;
/** A string that is only a command. Its user puts it into a sentence. */
const BARE_COMMAND = /`synod [^`]*`(?=[;)]| :)/g;
const COMMAND = /(?<![\w.])synod [a-z]+ [a-z]|\b(?:add|remove|replace|move)-node\b|\bcluster apply\b/;

/** Texts in which the command is the point, or that no window shows. */
const exempt = [
  // The window has no form for this way out.
  'At a terminal, run',
  // In a drill's report, which is read without the console.
  'again: `synod drill run',
  // In files on the disk.
  'A lab of Synod',
  "'synod cluster authority'",
];

function commandsLeft(source: string): string[] {
  return source
    .replace(COMMENT, '')
    .split('\n')
    .filter((line) => !exempt.some((text) => line.includes(text)))
    .filter((line) => COMMAND.test(withoutCommands(line.replace(PUT_IN, 'X').replace(BARE_COMMAND, ''))));
}

it('names commands only in parentheses or after a colon', () => {
  const files = globSync('**/*.ts', { cwd: engine }).filter((file) => !file.endsWith('.test.ts'));
  const left = files.flatMap((file) =>
    commandsLeft(readFileSync(join(engine, file), 'utf8')).map((line) => `${file}: ${line.trim()}`),
  );
  expect(left).toEqual([]);
});

it('notices a command in the middle of a sentence', () => {
  expect(commandsLeft("'Run synod fault heal first.'\n'Take it away with remove-node.'")).toHaveLength(2);
  expect(commandsLeft("'Heal it (synod fault heal).'\n'Heal it: synod fault heal'")).toEqual([]);
});
