/** Builds commands that people can copy and run: the typed command with other options, or a new one. */
import { escapeUnprintable } from '../../../cluster-node/shared/basics/printable.ts';
import { shellQuote } from '../../engine/hosts/ssh/basics/shell-command.ts';

/**
 * Options that replace the typed ones. A text is the value, and null removes the option with its value. true adds a flag
 * without a value, and false removes it.
 */
export type OptionOverrides = Readonly<Record<`--${string}`, string | boolean | null>>;

/** How `synod` was called. In a checkout without `npm link`, it is only available as an npm script. */
const script = process.env['npm_lifecycle_event'];
const isOwnStart = (script === 'start' || script === 'demo') && process.env['npm_package_name'] === 'synod';
const program = script === 'synod' || isOwnStart ? 'npm run synod --' : 'synod';

/** The arguments of these commands may be a key's value or a receiver's secret URL, which no message may repeat. */
const SECRET_COMMANDS = ['kv put', 'alert add'];

/** Returns the name of the typed command if it is one of these. */
export function secretCommandIn(typed: readonly string[]): string | undefined {
  const state = stateIn(typed);
  const words = typed.toSpliced(state.at, state.words.length).filter((word) => !word.startsWith('-'));
  return SECRET_COMMANDS.find((name) => name === words.slice(0, 2).join(' '));
}

/** A command that may hold a secret is described instead: with a placeholder, it would write that placeholder. */
export function formatRerunCommand(others: OptionOverrides, typed: readonly string[] = process.argv.slice(2)): string {
  const added = Object.entries(others).flatMap(([name, value]) => {
    if (value === null || value === false) return [];
    return value === true ? [name] : optionToArgv(name, value);
  });
  if (secretCommandIn(typed) !== undefined) {
    const removed = Object.entries(others).filter(([, value]) => value === null || value === false);
    const changes = [
      ...(added.length > 0 ? [` with ${added.map(shellWord).join(' ')}`] : []),
      ...removed.map(([name]) => ` without ${name}`),
    ];
    return `repeat the same command${changes.join(' and')}`;
  }
  // Words after "--" are never options.
  const end = typed.includes('--') ? typed.indexOf('--') : typed.length;
  const options = typed.slice(0, end);
  const state = stateIn(options);
  const kept = options.filter((word, at) => {
    const before = others[(options[at - 1] ?? '') as keyof OptionOverrides];
    const isValue = typeof before === 'string' || before === null;
    const isState = at >= state.at && at < state.at + state.words.length;
    return !isState && !isValue && !Object.hasOwn(others, word.split('=')[0] ?? '');
  });
  return line([...state.words, ...kept, ...added, ...typed.slice(end)]);
}

/** A different command for the same state folder. */
export function formatSynodCommand(words: readonly string[], typed: readonly string[] = process.argv.slice(2)): string {
  return line([...stateIn(typed).words, ...words]);
}

/** An option with its value, or nothing without a value. A value that resembles an option is attached with `=`. */
export function optionToArgv(name: string, value: string | undefined): string[] {
  if (value === undefined) return [];
  return /^-./s.test(value) ? [`${name}=${value}`] : [name, value];
}

/** A command's last argument and its options. An argument that resembles an option goes after `--`. */
export function argvWithLastArgument(argument: string, options: readonly string[]): string[] {
  return argument.startsWith('-') ? [...options, '--', argument] : [argument, ...options];
}

/** Finds the `--state` option. It may be anywhere in the typed command; shown commands start with it. */
function stateIn(typed: readonly string[]): { readonly at: number; readonly words: readonly string[] } {
  const at = typed.findIndex((word) => /^--state(=|$)/.test(word));
  const isOption = at !== -1 && !typed.slice(0, at).includes('--');
  return { at, words: isOption ? typed.slice(at, typed[at] === '--state' ? at + 2 : at + 1) : [] };
}

/** Matches `synod` before a subcommand, and quoted words, which must stay unchanged. */
const QUOTED_OR_COMMAND = /(?<=\s)'[^']*'(?:\\''[^']*')*(?=[\s)]|$)|(?<![\w/.-])synod (?=[a-z])/g;

/** Replaces each `synod …` in a text by a command that can be copied and run here. */
export function withActualCommandName(text: string, typed?: readonly string[]): string {
  return text.replace(QUOTED_OR_COMMAND, (found) =>
    found.startsWith("'") ? found : `${formatSynodCommand([], typed)} `,
  );
}

function line(words: readonly string[]): string {
  return [program, ...words.map(shellWord)].join(' ');
}

/** Quotes a word for the shell. Control characters are never printed raw, so printf produces them: dash lacks `$'…'`. */
function shellWord(word: string): string {
  if (escapeUnprintable(word) === word) return shellQuote(word);
  // A command substitution drops final newlines.
  if (word.endsWith('\n')) return `${shellWord(word.slice(0, -1))}$'\\n'`;
  const octal = (byte: number) => `\\0${byte.toString(8).padStart(3, '0')}`;
  const escaped = Array.from(word, (one) =>
    one === '\\' || one === '!' || escapeUnprintable(one) !== one ? Array.from(Buffer.from(one), octal).join('') : one,
  );
  return `"$(printf %b ${shellQuote(escaped.join(''))})"`;
}
