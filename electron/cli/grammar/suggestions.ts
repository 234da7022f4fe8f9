/** Suggests what to type in place of an unknown command or option. A suggestion keeps to the job that was named. */
import type { Command } from 'commander';
import { counterparts, etcdctlCommands, objectNames, optionAdvice, useEtcdctl } from './counterparts.ts';
import { commandMeant, isUnknownOption, pathOf, type Respelled, readingsOf } from './spellings.ts';

const didYouMean = (...lines: string[]) => `Did you mean ${lines.map((line) => ['synod', line].join(' ')).join(', ')}?`;
const nameOf = (command: Command) => pathOf(command).join(' ');
const isAmong = (alternatives: string, word: string) => alternatives.split('|').includes(word);
const singular = (word: string) => word.replace(/s$/, '');
const objectName = (word: string) => objectNames.get(word) ?? objectNames.get(singular(word)) ?? word;

/** null: the line is valid, or the parser can say more about it, such as which word was mistyped. */
export function suggestionFor(program: Command, { command, rest, words }: Respelled): string | null {
  const [word] = rest;
  if (word === undefined || word === 'help') return null;
  if (command.commands.length === 0 || word.startsWith('-')) {
    const isHelp = words.includes('--help') || words.includes('-h');
    const option = isHelp ? undefined : adviceOnOptions(command, words);
    return option ? `unknown option '${option.flag}'. ${option.advice}` : null;
  }
  const advice = adviceOnCommand(program, command, rest);
  return advice === undefined ? null : `unknown command '${word}'. ${advice}`;
}

function adviceOnOptions(command: Command, words: readonly string[]) {
  const name = nameOf(command);
  const unknown = words.filter((_, at) => isUnknownOption(command, words, at)).map((word) => word.replace(/=.*/s, ''));
  for (const [flags, advice, commands = name] of optionAdvice) {
    const flag = unknown.find((one) => isAmong(flags, one));
    if (flag !== undefined && isAmong(commands, name)) return { flag, advice };
  }
  return undefined;
}

/** Tries the most specific reading first: an object with its verb, and then each word alone. */
function adviceOnCommand(program: Command, group: Command, rest: readonly string[]): string | undefined {
  const [word = '', second = ''] = rest;
  // In etcdctl, these verbs are followed by a key, even if that key is named "cluster".
  const next = isAmong('put|del', word) ? '' : second;
  const objectOf = (name: string) => commandMeant(program, group, objectName(name));
  const suggest = (command: Command | undefined) => command && didYouMean(nameOf(command));
  const withVerb = (name: string, verb: string) => {
    const object = objectOf(name);
    const counterpart = group === program ? counterpartOf(name, verb) : undefined;
    return counterpart ?? suggest(object && commandMeant(program, object, verb));
  };
  // kubectl puts the verb first, as in "get hosts".
  const both = withVerb(word, next) ?? withVerb(next, word === 'get' && next.endsWith('s') ? 'list' : word);
  if (both !== undefined) return both;

  const below = group.commands
    .flatMap(({ commands }) => commands)
    .filter((one) => readingsOf(word).includes(one.name()));
  const byVerb = below.length > 0 ? didYouMean(...below.map(nameOf)) : undefined;
  if (group !== program) return counterpartOf(group.name(), word) ?? suggest(objectOf(word)) ?? byVerb;

  const keyCommand = isAmong('get|put|del', word) ? below.find((one) => nameOf(one) === `kv ${word}`) : undefined;
  return (
    (keyCommand && adviceOnOptions(keyCommand, rest)?.advice) ??
    (isAmong('get|list|show|describe', word) ? counterpartOf(next) : undefined) ??
    (byVerb && suggest(objectOf(next))) ??
    counterpartOf(word) ??
    suggest(objectOf(word)) ??
    byVerb
  );
}

function counterpartOf(...typed: string[]): string | undefined {
  const readings = typed.map((word) => [word, singular(word), objectName(word)]);
  const matches = (phrase: string) => {
    const parts = phrase.split(' ');
    return parts.length === typed.length && parts.every((part, at) => readings[at]?.some((one) => isAmong(part, one)));
  };
  const [own, etcdctl] = [counterparts, etcdctlCommands].map(
    (table) => Object.entries(table).find(([, phrases]) => phrases.some(matches))?.[0],
  );
  return own === undefined ? etcdctl && useEtcdctl(etcdctl) : didYouMean(own);
}
