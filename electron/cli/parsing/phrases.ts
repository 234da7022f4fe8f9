/** Finds the commands that some words describe, whatever their order, number and hyphens. */
import type { Command } from 'commander';
import { findSubcommand } from './command.ts';
import {
  equivalentCommands,
  etcdctlOnlyCommands,
  objectKindSynonyms,
  similarVerbs,
  adviceToUseEtcdctl,
} from './counterparts.ts';
import { commandPathAliases, commandPathOf, wordVariants, normalizeCommand } from './spellings.ts';

interface Phrase {
  /** Each word is a list of alternatives. */
  readonly words: readonly (readonly string[])[];
  readonly line: string;
}

/** Parts that add nothing to a hyphenated word, as in "set-schedule". */
const FILLERS = new Set(['set', 'all']);
/** These commands are never suggested for a word that is only partly understood. */
const REMOVAL = /\b(del|delete|remove|destroy|revoke|kill|abandon|down)\b/;
const singular = (word: string) => word.replace(/s$/, '');
const termOf = (word: string) =>
  objectKindSynonyms.get(word) ?? objectKindSynonyms.get(singular(word)) ?? singular(word);
const namesOf = (word: string) => [singular(word), termOf(word)];
const termsOf = (text: string) => text.split(/[ _-]/).map(termOf);
const below = (group: Command): Command[] => group.commands.flatMap((one) => [one, ...below(one)]);
const didYouMean = (lines: string[]) => `Did you mean ${lines.map((line) => ['synod', line].join(' ')).join(', ')}?`;

/** A command with its arguments and required options, such as "kv put KEY [VALUE]", or a group with its commands. */
export function commandSynopsisOf(command: Command): string {
  if (command.commands.length > 0 && command.options.length === 0)
    return [...commandPathOf(command), `{${command.commands.map((one) => one.name()).join('|')}}`].join(' ');
  const args = command
    .usage()
    .replace(/\[(options|command|cluster)\]/g, '')
    .toUpperCase()
    .split(' ');
  const options = command.options.filter(({ mandatory }) => mandatory).map(({ flags }) => flags);
  return [...commandPathOf(command), ...args.filter(Boolean), ...options]
    .join(' ')
    .replace(/<(.*?)>/g, (_, name: string) => name.toUpperCase());
}

const listedPhrases: Phrase[] = Object.entries({ ...equivalentCommands, ...etcdctlOnlyCommands }).flatMap(
  ([line, phrases]) =>
    phrases.map((phrase) => ({ line, words: phrase.split(' ').map((word) => word.split('|').map(singular)) })),
);

const knownPhrases = new WeakMap<Command, Phrase[]>();

/** The listed phrases, then the path of each command, also without its groups: "auth user add", "user add", "add". */
function phrasesOf(program: Command): Phrase[] {
  const phrase = (text: string, command: Command): Phrase => ({
    line: commandSynopsisOf(command),
    // These names stay whole, because their parts would name other objects: "export-keys" exports the CA key.
    words: (/-(keys|ca)\b/.test(text) ? text.split(' ').map(singular) : termsOf(text)).map((term) => [term]),
  });
  const endingsOf = (command: Command) =>
    command.commands.length > 0 || command.parent === program
      ? [command.name()]
      : commandPathOf(command)
          .map((_, at, path) => path.slice(at).join(' '))
          .filter((text) => findSubcommand(program, text) === undefined);
  const phrases = knownPhrases.get(program) ?? [
    ...listedPhrases,
    ...below(program).flatMap((one) => endingsOf(one).map((text) => phrase(text, one))),
    ...[...commandPathAliases].map(([text, path]) =>
      phrase(text.replace(/^auth /, ''), normalizeCommand(program, path.split(' ')).command),
    ),
  ];
  knownPhrases.set(program, phrases);
  return phrases;
}

/**
 * Scores the possible meanings of the words. Two similar words outscore one exact word, and a hyphenated word outscores
 * its parts.
 */
function meaningsOf(words: readonly string[]): Map<string, number> {
  const similar = similarVerbs
    .filter(([typed]) => typed.split(' ').some((one) => words.includes(one) || words.includes(`${one}s`)))
    .flatMap(([, meant]) => meant.split(' '));
  return new Map<string, number>([
    ...similar.map((one) => [singular(one), 4] as const),
    ...words.flatMap(wordVariants).map((one) => [singular(one), 5] as const),
    ...words.flatMap(namesOf).map((one) => [one, one.includes('-') ? 13 : 6] as const),
  ]);
}

const listedObjects = new Set(listedPhrases.flatMap(({ words: [object = [], verb] }) => (verb ? object : [])));
const listedAlone = new Set(listedPhrases.flatMap(({ words: [word = [], verb] }) => (verb ? [] : word)));

/** `operands`: the words after `group`, of which the first is not one of its commands. */
export function unknownCommandAdvice(
  program: Command,
  group: Command,
  operands: readonly string[],
): string | undefined {
  const [word = '', second = ''] = operands;
  const isTop = group === program;
  const isObject = (text: string) =>
    namesOf(text).some((one) => listedObjects.has(one) || findSubcommand(program, one)?.commands.length);
  const parts = word.split('-').filter((one) => one === word || !FILLERS.has(one));
  // In etcdctl, these verbs are followed by a key, even if that key is named "cluster".
  const isKeyNext = ['put', 'del'].includes(word) || group.name() === 'kv';
  // Split the second word only after an object. After a verb it may be a name, whose parts mean nothing.
  const next = isKeyNext ? [] : [second, ...(isObject(word) ? second.split('-') : [])];
  const isViewing = isTop && ['get', 'list', 'show', 'describe'].includes(word);
  const object = next.find((one) => isObject(one) || (isViewing && listedAlone.has(singular(one))));
  // As in kubectl, "get hosts" lists them.
  const unknown = isViewing && object?.endsWith('s') ? ['list'] : [word, ...word.split('-')];
  const subject = parts.findLast(isObject) ?? (isTop ? object : group.name());
  const required = subject === undefined ? [] : [...namesOf(subject), ...(parts.length > 1 ? [singular(word)] : [])];
  const meanings = meaningsOf([...commandPathOf(group), ...unknown, ...next]);

  const fits = ({ words, line }: Phrase): boolean => {
    const terms = words.flat();
    const has = (typed: string) => terms.some((term) => meaningsOf([typed]).has(term));
    const isWhole = has(word) || (parts.length > 0 && parts.every(has));
    if (subject === undefined) return isWhole;
    if (!required.some((one) => terms.includes(one))) return false;
    if (!isWhole && REMOVAL.test(line.replace(/\{.*/, ''))) return false;
    // An object with an unknown verb gets the same suggestions as the object alone.
    if (isTop) return unknown.some(has) || words.length === 1;
    if (line.startsWith(commandPathOf(group).join(' '))) return unknown.some(has);
    return isWhole && (words[0] ?? []).includes(singular(group.name()));
  };
  const matches = phrasesOf(program)
    .filter(({ words }) => words.every((one) => one.some((term) => meanings.has(term))))
    .filter(fits);
  const byScore = Map.groupBy(matches, ({ words }) =>
    words.reduce((sum, one) => sum + Math.max(...one.map((term) => meanings.get(term) ?? 0)), 0),
  );
  const best = byScore.get(Math.max(...byScore.keys())) ?? [];
  const listed = best.find((one) => listedPhrases.includes(one));
  if (listed !== undefined)
    return listed.line in etcdctlOnlyCommands ? adviceToUseEtcdctl(listed.line) : didYouMean([listed.line]);
  const lines = best.length > 0 ? best.map(({ line }) => line) : mentioning(group, parts);
  return lines.length > 0 ? didYouMean([...new Set(lines)]) : undefined;
}

/** The few commands of a group that have one of the words in their name, or else in their description. */
function mentioning(group: Command, words: readonly string[]): string[] {
  if (group.parent === null || REMOVAL.test(words.flatMap(wordVariants).join(' '))) return [];
  const stems = words.map(singular).filter(({ length }) => length > 3);
  const mentions = (text: string) => text.split(/\W+/).some((one) => stems.some((stem) => one.startsWith(stem)));
  const commands = below(group).filter((one) => one.commands.length === 0 && !REMOVAL.test(one.name()));
  const byName = commands.filter((one) => mentions(one.name()));
  const found = byName.length > 0 ? byName : commands.filter((one) => mentions(one.description()));
  return found.length <= 3 ? found.map(commandSynopsisOf) : [];
}
