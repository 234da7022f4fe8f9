/** Adds help to errors of the command-line parser. */
import type { Command } from 'commander';
import { commandExamples } from './overview.ts';
import { commandPathOf } from './spellings.ts';
import { escapeUnprintable } from '../../../cluster-node/shared/basics/printable.ts';

const MAX_OPTIONS_LISTED = 18;

/** Prints the usage below each error, with the commands or options to choose from, and examples. */
export function showUsageAfterErrors(command: Command): void {
  const path = commandPathOf(command);
  const name = ['synod', ...path].join(' ');
  const options = command.options.filter(({ hidden }) => !hidden).map(({ flags }) => flags);
  const isProgram = command.parent === null;
  const rows = [
    ['usage', command.createHelp().commandUsage(command)],
    ['purpose', isProgram ? '' : command.description()],
    ['commands', command.commands.map((one) => one.name()).join(', ')],
    ['options', isProgram || options.length > MAX_OPTIONS_LISTED ? '' : options.join(', ')],
    ...(isProgram ? [] : (commandExamples[path.join(' ')] ?? [])).map((rest) => ['example', `${name} ${rest}`]),
    ['more', `${name} --help`],
  ];
  command.showHelpAfterError(rows.flatMap(([label, text]) => (text ? `  ${label}: ${text}` : [])).join('\n'));
  for (const one of command.commands) showUsageAfterErrors(one);
}

/** Escapes the parser's message, because it quotes user input. Only the line break before "Did you mean" is kept. */
export function formatUsageError(text: string): string {
  const lines = text.replace(/^error: |\n$/g, '').split(/\n(?=\(Did you mean [^\n]*$)/);
  return `synod: ${lines.map(escapeUnprintable).join('\n')}\n`;
}
