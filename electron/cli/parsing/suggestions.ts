/** Suggests what to type in place of an unknown command or option. A suggestion keeps to the job that was named. */
import type { Command } from 'commander';
import { unknownOptionAdvice, similarOptions } from './counterparts.ts';
import { unknownCommandAdvice, commandSynopsisOf } from './phrases.ts';
import { isUnknownOption, commandPathOf, type NormalizedCommand, normalizeCommand } from './spellings.ts';

const isAmong = (alternatives: string, word: string) => alternatives.split('|').includes(word);
const hasOption = ({ options }: Command, flag: string) => options.some(({ long }) => long === flag);
const lineOf = (command: Command) => ['synod', commandSynopsisOf(command)].join(' ');

/** null: the line is valid, or the parser can say more about it, such as which word was mistyped. */
export function commandLineSuggestion(program: Command, { command, rest, words }: NormalizedCommand): string | null {
  const [word] = rest;
  if (word === undefined || word === 'help') return null;
  const operands = rest.slice(
    0,
    [...rest, '-'].findIndex((one) => one.startsWith('-')),
  );
  const args = command.registeredArguments;
  const hasSurplus = operands.length > args.length && !args.at(-1)?.variadic;
  const isGroup = command.commands.length > 0;
  if (!(isGroup && hasSurplus) && words.some((one) => isAmong('--help|-h|--version|-V', one))) return null;

  if (hasSurplus && (isGroup || command.parent === program)) {
    const isKeyCommand = command === program && isAmong('get|put|del', word);
    const onKey = isKeyCommand ? adviceOnOptions(normalizeCommand(program, ['kv', word]).command, rest) : undefined;
    const advice = onKey?.isSpecific ? onKey.advice : unknownCommandAdvice(program, command, operands);
    if (advice !== undefined) return `unknown command '${word}'. ${advice}`;
    if (isGroup && !hasOption(command, '--cluster')) return null;
  }
  const option = adviceOnOptions(command, words);
  if (option !== undefined) return `unknown option '${option.flag}'. ${option.advice}`;
  if (hasSurplus && hasOption(command, '--cluster') && args[0]?.name() !== 'cluster')
    return `too many arguments. To name a cluster, use: ${lineOf(command)} --cluster NAME`;
  return null;
}

function adviceOnOptions(command: Command, words: readonly string[]) {
  const name = commandPathOf(command).join(' ');
  const unknown = words.filter((_, at) => isUnknownOption(command, words, at)).map((word) => word.replace(/=.*/s, ''));
  for (const flag of unknown) {
    const rows = unknownOptionAdvice.filter(([flags]) => isAmong(flags, flag));
    const specific = rows.find(([, , commands]) => commands !== undefined && isAmong(commands, name));
    const general = rows.find(([, , commands]) => commands === undefined);
    const advice = specific?.[1] ?? otherFormOf(command, flag) ?? general?.[1];
    if (advice !== undefined) return { flag, advice, isSpecific: specific !== undefined };
  }
  return undefined;
}

/** The argument or option that has the flag's name, a similar name or a part of its name. */
function otherFormOf(command: Command, flag: string): string | undefined {
  if (command.registeredArguments.some((one) => [flag, `${flag}s`].includes(`--${one.name()}`)))
    return `Specify it as an argument: ${lineOf(command)}`;
  const similar = similarOptions.flatMap(([typed, meant]) => (isAmong(typed, flag) ? meant.split('|') : []));
  const option = [...similar, `${flag}-stdin`, flag.replace(/^--(?!no-).*-/, '--')]
    .map((other) => command.options.find(({ long, flags }) => long === other || flags === other))
    .find(Boolean);
  return option && `Did you mean ${option.flags}?`;
}
