/** Adds help to errors of the command-line parser. */
import type { Command } from 'commander';
import { printable } from './lines.ts';

/** Prints the usage below each error. */
export function sayUsageAfterErrors(command: Command): void {
  const usage = command.createHelp().commandUsage(command);
  const name = usage.replace(/ [[<].*/, '');
  const names = command.commands.map((one) => one.name());
  const choices = command.parent === null || names.length === 0 ? '' : `  commands: ${names.join(', ')}\n`;
  command.showHelpAfterError(`  usage: ${usage}\n${choices}  more:  ${name} --help`);
  for (const one of command.commands) sayUsageAfterErrors(one);
}

/** The parser quotes what was typed. Only its suggestion is a line of its own. */
export function parserError(text: string): string {
  const lines = text.replace(/^error: |\n$/g, '').split(/\n(?=\(Did you mean [^\n]*$)/);
  return `synod: ${lines.map(printable).join('\n')}\n`;
}
