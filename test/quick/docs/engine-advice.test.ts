/** The engine's texts appear in the window and at the terminal. So they name no command or option of `synod`. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { expect, it } from 'vitest';
import { createCliProgram } from '../../../electron/cli/program.ts';

const engine = join(import.meta.dirname, '../../../electron/engine');
const COMMENT = /^\s*(?:\/\*\*?[^]*?\*\/|\/\/.*$)/gm;

/** Texts that are written into files, which are read without the console. */
const inFiles = ['A lab of Synod', "'synod cluster authority'", 'again: `synod drill run'];
/** Lines that run or recommend another program, which has an option with the same name as one of `synod`. */
const OTHER_PROGRAM =
  /\b(?:systemctl|firewall-cmd|journalctl)\b|'inspect'|agent --place|--label=Synod|\/\(--user\[|!== '--all'/;

const withSubcommands = (command: Command): Command[] => [command, ...command.commands.flatMap(withSubcommands)];
const program = createCliProgram('', {});
const commands = withSubcommands(program);
const groups = program.commands.map((command) => command.name());
/** Subcommands that cannot be taken for English words. */
const hyphenated = commands.map((command) => command.name()).filter((name) => name.includes('-'));
const options = commands.flatMap((command) => command.options.flatMap(({ long }) => long ?? []));

const COMMAND = new RegExp(
  String.raw`(?<![\w./-])(?:synod (?:${groups.join('|')})|${hyphenated.join('|')})(?![\w-]|\.ts)`,
);
const OPTION = new RegExp(String.raw`(?<=[\s'"\x60(])(?<!var\()(?:${options.join('|')})(?![\w:-])`);

function offending(source: string): string[] {
  return source
    .replace(COMMENT, '')
    .split('\n')
    .filter((line) => !inFiles.some((text) => line.includes(text)))
    .filter((line) => COMMAND.test(line) || (OPTION.test(line) && !OTHER_PROGRAM.test(line)));
}

it("the backend's messages, which the GUI also shows, name no command or option of the command line", () => {
  const files = globSync('**/*.ts', { cwd: engine }).filter((file) => !file.endsWith('.test.ts'));
  const found = files.flatMap((file) =>
    offending(readFileSync(join(engine, file), 'utf8')).map((line) => `${file}: ${line.trim()}`),
  );
  expect(found).toEqual([]);
});

it.each([
  "'Heal it (synod fault heal).'",
  "'Read its report: synod drill report'",
  "'Take it away with remove-node.'",
  "'Agree to that with --accept-outage.'",
])('the lint for CLI commands and options in backend messages flags %s', (text) => {
  expect(offending(text)).toHaveLength(1);
});
