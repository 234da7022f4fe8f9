/**
 * Sends a script to a host, and returns its output only if it ran to its end. Exit code 0 does not show that: a shell
 * also exits with 0 if its input ends early, or if a command has read the rest of the script, as sudo does when it logs input.
 */
import { randomBytes } from 'node:crypto';
import { type ShellCommand, scriptFromStdin } from './basics/shell-command.ts';
import { SshError } from './basics/ssh-error.ts';
import type { ExecOptions } from './command-run.ts';
import type { HostConnection } from './connection.ts';

export interface RemoteScript {
  /** Names the script in errors. */
  readonly name: string;
  readonly effect: 'reads' | 'changes';
  /** Text is sent to `sh -s`, so it does not appear in the host's process list. Only a `command` has standard input. */
  readonly shell: string | { readonly command: ShellCommand; readonly stdin?: string };
}

type ScriptOptions = Omit<ExecOptions, 'stdin' | 'expectedExitCodes' | 'shownAs'>;

/** The exit code of a shell whose input ended in the middle of the script. */
const ARRIVED_IN_PART = 199;
/** A shell reports a process that a signal has ended as 128 plus the signal's number. */
const SIGNAL_CODES = { above: 128, upTo: 159 };

/**
 * A script may leave early with `exit 0`. Throws SshError. If the script was cut off, the kind is `scriptCutOff`, or
 * `outcomeUnknown` if it changes the host.
 */
export async function runRemoteScript(
  executor: Pick<HostConnection, 'label' | 'exec'>,
  script: RemoteScript,
  options: ScriptOptions = {},
): Promise<string> {
  const { shell, name, effect } = script;
  const mark = `synod-end-${randomBytes(6).toString('hex')}\n`;
  // The mark follows the output, so it also proves that the output is complete. If stdout is streamed to the caller, the
  // mark goes to stderr instead.
  const markedIn = options.stdoutTo === undefined ? 'stdout' : 'stderr';
  const printMark = `echo ${mark.trim()}${markedIn === 'stderr' ? ' >&2' : ''}`;
  const sent =
    typeof shell === 'string'
      ? {
          command: scriptFromStdin,
          stdin: framed(shell, { input: '/dev/null', printMark }),
          shownAs: `sh -s (${name})`,
        }
      : { command: framed(shell.command, { input: '&0', printMark }), stdin: shell.stdin, shownAs: shell.command };
  const cutOff = (why: string, more: { stderr: string; exitCode?: number | null; cause?: unknown }) =>
    new SshError({
      ...more,
      ...consequences[effect],
      host: executor.label,
      command: sent.shownAs,
      problem: `the script was cut off (${why})`,
    });
  const { command, ...input } = sent;
  const result = await executor.exec(command, { ...options, ...input }).catch((cause: unknown) => {
    if (!(cause instanceof SshError) || cause.kind !== 'commandFailed') throw cause;
    const { exitCode, stderr } = cause;
    // The shell's syntax error may quote a line with a key.
    if (exitCode === ARRIVED_IN_PART) throw cutOff('only a part of it reached the shell', { stderr: '' });
    const isKilled = exitCode === null || (exitCode > SIGNAL_CODES.above && exitCode <= SIGNAL_CODES.upTo);
    throw isKilled ? cutOff('a signal terminated it', { stderr: stderr ?? '', exitCode, cause }) : cause;
  });
  if (!result[markedIn].includes(mark)) throw cutOff('its output is incomplete', { stderr: result.stderr });
  return result.stdout.replace(mark, '');
}

const IF_REPEATED =
  "If it happens again, check what ends the user's processes or filters its sessions on the host, such as a memory limit, a ForceCommand or a session recorder.";

const consequences = {
  reads: { kind: 'scriptCutOff', nextStep: `Try again. ${IF_REPEATED}` },
  changes: {
    kind: 'outcomeUnknown',
    nextStep: `It may or may not have taken effect: check the host before you repeat it. ${IF_REPEATED}`,
  },
} as const;

/**
 * The shell reads all of the script before it runs any of it. The script runs in a subshell, so that its `exit`, `exec`
 * and traps cannot skip the mark. sudo passes a signal only to the outer shell, which therefore waits and passes it on.
 */
function framed(script: string, { input, printMark }: { input: '/dev/null' | '&0'; printMark: string }): ShellCommand {
  return `trap 'exit ${ARRIVED_IN_PART}' EXIT
synod_script() { :
${script}
}
{ trap - EXIT; trap 'kill $! 2>/dev/null; wait; exit 143' HUP TERM
{ (synod_script) <&8 8<&- & } 8<${input}
wait $! && ${printMark}; }
` as ShellCommand;
}
