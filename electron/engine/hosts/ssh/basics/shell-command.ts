/**
 * Builds commands for a host's shell. Only the `sh` template can create a `ShellCommand`, and it quotes all values.
 * So no unquoted value can reach a shell by accident.
 */
import { LOG_OWN_LOGIN } from './own-marks.ts';
import { OUTPUT_MARKER, PID_MARKER } from './own-output.ts';

declare const shellCommandBrand: unique symbol;

/** A command for a POSIX shell. */
export type ShellCommand = string & { readonly [shellCommandBrand]: true };

/** Quotes a text as one word for a POSIX shell. Throws if it contains a NUL character. */
export function shellQuote(word: string): string {
  if (word.includes('\0')) throw new TypeError('a shell word cannot contain a NUL');
  return /^[A-Za-z0-9_./:=@%+,-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

/** A part of a command that is already quoted, so it can be inserted unchanged. */
export class ShellFragment {
  readonly text: ShellCommand;
  constructor(text: ShellCommand) {
    this.text = text;
  }
}

/** Strings and numbers become one quoted word, arrays one word per element. Fragments are inserted unchanged. */
export type ShellValue = string | number | readonly (string | number)[] | ShellFragment;

/**
 * `sh\`mkdir -p -- ${path}\``: the literal parts are shell code (with JavaScript's escapes), and each `${}` is a
 * quoted value.
 */
export function sh(literals: TemplateStringsArray, ...values: ShellValue[]): ShellCommand {
  const text = literals.reduce((built, literal, index) => {
    const value = values[index - 1];
    return value === undefined ? built + literal : built + quoteValue(value) + literal;
  });
  if (text.includes('\0')) throw new TypeError('a command cannot contain a NUL');
  return text as ShellCommand;
}

/** Runs a script from standard input, so that it does not appear in the host's process list. Only for `runRemoteScript`. */
export const scriptFromStdin = sh`/bin/sh -s`;

/** Runs `command` without starting another shell if possible, to save time on busy hosts. */
export function withShellUnlessScript(command: ShellCommand): ShellCommand {
  return command === scriptFromStdin ? command : sh`/bin/sh -c ${command}`;
}

/**
 * Runs `command` with /bin/sh, whatever the login shell is, and prints the marker before its output. The login shell
 * only sees plain words and single quotes around harmless characters. Others are not safe: csh ends a quote at a
 * newline and replaces `!` in it, and fish interprets `\\`. `isFirst`: no command has run on this connection yet.
 */
export function wrapForLoginShell(command: ShellCommand, { isFirst = false } = {}): string {
  const isPlain = command === scriptFromStdin || !/['\\!\n\r]/.test(command);
  const program = isPlain ? (command === scriptFromStdin ? command : `/bin/sh -c '${command}'`) : decoding(command);
  // Get the shell's process id from a child's `$PPID`, because fish has no `$$`.
  return `/bin/sh -c 'echo ${PID_MARKER} $PPID${isFirst ? `; ${LOG_OWN_LOGIN}` : ''}'; echo ${OUTPUT_MARKER}; exec ${program}`;
}

/** Characters that a login shell might change are written as `\\0` and octal digits. /bin/sh decodes them. */
function decoding(command: ShellCommand): string {
  const escaped = command.replace(
    /['\\!\n\r]/g,
    (character) => `\\0${character.charCodeAt(0).toString(8).padStart(3, '0')}`,
  );
  return `/bin/sh -c 'eval "$(printf %b "$1")"' sh '${escaped}'`;
}

function quoteValue(value: ShellValue): string {
  if (value instanceof ShellFragment) return value.text;
  if (typeof value === 'string') return shellQuote(value);
  if (typeof value === 'number') return shellQuote(String(value));
  return value.map((word) => shellQuote(String(word))).join(' ');
}
