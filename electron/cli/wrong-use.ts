/** Adds help to errors of the command-line parser. */
import type { Command } from 'commander';
import { printable } from './lines.ts';

/** Prints the usage below each error. */
export function sayUsageAfterErrors(command: Command): void {
  const usage = command.createHelp().commandUsage(command);
  const name = usage.replace(/ [[<].*/, '');
  command.showHelpAfterError(`  usage: ${usage}\n  more:  ${name} --help`);
  for (const one of command.commands) sayUsageAfterErrors(one);
}

/** The parser quotes what was typed. Only its suggestion is a line of its own. */
export function parserError(text: string): string {
  const lines = text.replace(/^error: |\n$/g, '').split(/\n(?=\(Did you mean [^\n]*$)/);
  return `synod: ${lines.map(printable).join('\n')}\n`;
}

/** For an unknown command that exists in a group, such as `synod stop`, suggests the full command. */
export function withWholeCommand(program: Command, refusal: string): string {
  const word = /unknown command '([^']+)'/.exec(refusal)?.[1];
  const whole = program.commands
    .filter((group) => group.commands.some((one) => one.name() === word))
    .map((group) => `synod ${group.name()} ${word}`);
  return whole.length === 0 ? refusal : `synod: unknown command '${word}'. Did you mean ${whole.join(', ')}?\n`;
}
