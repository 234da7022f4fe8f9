/**
 * Accepts the words that users of kubectl and etcdctl try first. They are rewritten before the line is parsed, so help,
 * completion and printed commands know only one spelling of each.
 */
import type { Command } from 'commander';
import { findSubcommand } from './command.ts';

/** A typed verb on the left is replaced by the first verb on the right that exists in the command group. */
const verbs: readonly (readonly [typed: string[], meant: string[]])[] = [
  [
    ['delete', 'del', 'rm', 'remove'],
    ['delete', 'del', 'remove', 'destroy'],
  ],
  [
    ['add', 'create'],
    ['add', 'create'],
  ],
  [['ls'], ['list']],
  [
    ['get', 'show', 'describe', 'info'],
    ['get', 'show', 'status'],
  ],
  [['set'], ['put']],
  [['config'], ['configure']],
];

/** Each row lists synonyms. A flag that a command lacks is replaced by the synonym that the command has. */
const synonymousOptions = [
  ['--lines', '--tail'],
  ['--count', '--limit'],
  ['--for', '--ttl', '--duration'],
  ['--why', '--reason', '--comment'],
  ['--revision', '--rev'],
  ['--backup-every', '--every', '--interval'],
  ['--file', '--filename', '-f'],
];

/** Commands that are in another place than people expect, and take the arguments that people expect. */
export const commandPathAliases = new Map(
  Object.entries({
    log: 'node log',
    'node list': 'status',
    'node status': 'status',
    'node add': 'cluster add-node',
    'node remove': 'cluster remove-node',
    'node replace': 'cluster replace-node',
    'cluster health': 'status',
    'backup create': 'cluster backup',
    'backup restore': 'cluster restore',
    'kv history': 'kv versions',
    'lease delete': 'lease revoke',
    'fault delete': 'fault heal',
    user: 'auth user',
    role: 'auth role',
    'auth user list': 'auth status',
    'auth role list': 'auth status',
    'clients list': 'clients',
    'audit list': 'audit',
    'audit log': 'audit',
    'slots list': 'slots',
    'slots show': 'slots',
    'runbook list': 'runbook',
    'runbook show': 'runbook',
  }),
);

/** The word itself, its singular or plural, and its synonyms. */
export function wordVariants(word: string): string[] {
  const otherNumber = word.endsWith('s') ? word.slice(0, -1) : `${word}s`;
  return [word, otherNumber, ...(verbs.find(([typed]) => typed.includes(word))?.[1] ?? [])];
}

/** The words that lead to a command, without "synod". */
export const commandPathOf = (command: Command): string[] =>
  command.parent === null ? [] : [...commandPathOf(command.parent), command.name()];

/** The command that `word` means after `group`. */
function commandMeant(program: Command, group: Command, word: string): Command | undefined {
  const elsewhere = (name: string) =>
    commandPathAliases
      .get([...commandPathOf(group), name].join(' '))
      ?.split(' ')
      .reduce<Command | undefined>((above, part) => above && findSubcommand(above, part), program);
  // Skip synonyms at the top level, where "get" and "show" are followed by an object and do not mean "status".
  const readings = wordVariants(word).slice(0, group === program ? 2 : undefined);
  return readings.map((name) => findSubcommand(group, name) ?? elsewhere(name)).find(Boolean);
}

export interface NormalizedCommand {
  readonly words: string[];
  /** The last command or group that was recognized, and the words after it. */
  readonly command: Command;
  readonly rest: readonly string[];
}

export function normalizeCommand(program: Command, typed: readonly string[]): NormalizedCommand {
  const [rest, globals, cluster]: [string[], string[], string[]] = [[...typed], [], []];
  let command = program;
  for (let [word] = rest; word !== undefined; [word] = rest) {
    if (command.commands.length === 0 && word.startsWith('-')) break;
    if (command === program && word === 'version') rest[0] = word = '--version';
    if (jsonRequestLength(rest) > 0) rest.splice(0, jsonRequestLength(rest), (word = '--json'));
    const [flag, value] = word.split('=');
    const global = program.options.find(({ long }) => long === flag);
    const length = value === undefined && (global?.required ?? true) ? 2 : 1;
    if ((global || flag === '--cluster') && rest.length >= length) {
      (global ? globals : cluster).push(...rest.splice(0, length));
      continue;
    }
    const next = commandMeant(program, command, word);
    if (next === undefined) break;
    command = next;
    rest.shift();
  }
  const tail =
    command.name() === 'help' && rest.length > 0
      ? normalizeCommand(program, rest).words
      : respellOptions(command, rest);
  const isUnknown = command.commands.length > 0 && command.options.every(({ long }) => long !== '--cluster');
  return { words: [...globals, ...commandPathOf(command), ...(isUnknown ? [] : cluster), ...tail], command, rest };
}

/** Whether the word at this position is a flag that the command does not have. Values of options are not flags. */
export function isUnknownOption(command: Command, words: readonly string[], at: number): boolean {
  const [flag = ''] = words[at]?.split('=') ?? [];
  if (!flag.startsWith('-') || words.slice(0, at + 1).includes('--')) return false;
  const isKnown = command.options.some(({ long, required }) => long === flag || (required && long === words[at - 1]));
  return !isKnown && (command.parent === null || isUnknownOption(command.parent, words, at));
}

function respellOptions(command: Command, words: readonly string[]): string[] {
  // `--since` and `--until` mean the first and second time option. `kv undo` has only `--to`, which undoes the changes
  // since that time.
  const times = ['--from', '--to'].filter((flag) => command.options.some(({ flags }) => flags === `${flag} <time>`));
  const meant = (flag: string) =>
    times[['--since', '--until'].indexOf(flag)] ??
    synonymousOptions
      .find((flags) => flags.includes(flag))
      ?.find((other) => command.options.some(({ long }) => long === other)) ??
    flag;
  const respelled = [...words];
  for (const [at, word] of respelled.entries()) {
    if (!isUnknownOption(command, respelled, at)) continue;
    const length = jsonRequestLength(respelled.slice(at));
    respelled.splice(at, length || 1, length > 0 ? '--json' : word.replace(/^[^=]+/, meant));
  }
  return respelled;
}

/** The number of leading words that ask for JSON as in kubectl or etcdctl, such as "-o json". */
function jsonRequestLength([first = '', second]: readonly string[]): number {
  if (/^((-o|-w)=?|(--output|--write-out)=)json$/.test(first)) return 1;
  return /^(-o|-w|--output|--write-out)$/.test(first) && second === 'json' ? 2 : 0;
}
