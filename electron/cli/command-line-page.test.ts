/**
 * The second half of docs/reference/command-line.md is what `--help` prints for each command. To write it anew after a change:
 * `npx vitest run electron/cli/command-line-page.test.ts -u`
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { expect, it } from 'vitest';
import { createProgram } from './program.ts';
import { topics } from './topics.ts';

const PAGE = join(import.meta.dirname, '../../docs/reference/command-line.md');
/** Everything from this heading on is generated. */
const GENERATED = '\n## Every command\n';
const INTRODUCTION = "\nGenerated from the program's help ([how to update it](../internals/development.md)).\n";
const COLUMNS = 110;

it('docs/reference/command-line.md has the help of every command', async () => {
  let printed = '';
  const program = createProgram('', { writeOut: (text) => (printed += text), getOutHelpWidth: () => COLUMNS });
  const helpOf = (command: Command): string => {
    printed = '';
    command.outputHelp();
    // Every command has these options.
    return printed.replace(/^ {2}(-h, --help|help \[command\]) .*\n/gm, '').replace(/^Options:\n\n?(?! )/m, '');
  };
  const sections = (command: Command, path: string): string[] => [
    section(path, helpOf(command)),
    ...command.commands.flatMap((one) => sections(one, `${path} ${one.name()}`)),
  ];
  const generated = [
    ...sections(program, 'synod'),
    ...Object.entries(topics).map(([name, text]) => section(`synod help ${name}`, text)),
  ];
  const [written] = readFileSync(PAGE, 'utf8').split(GENERATED);
  await expect([`${written}${GENERATED}${INTRODUCTION}`, ...generated].join('\n')).toMatchFileSnapshot(PAGE);
});

function section(title: string, text: string): string {
  return `### ${title}\n\n\`\`\`text\n${text.trim()}\n\`\`\`\n`;
}
