/** A running command with its streams. It lives as long as its connection. */
import type { Readable, Writable } from 'node:stream';
import type { RunningCommand, TerminalSize } from './basics/link.ts';
import type { ShellCommand } from './basics/shell-command.ts';
import { SshError } from './basics/ssh-error.ts';

/** How a long-lived channel ended. `error`: the connection or the channel was lost first. */
export interface ChannelExit {
  exitCode: number | null;
  signal: string | null;
  error: SshError | null;
}

/** The caller must read both `stdout` and `stderr`. */
export interface HostChannel {
  stdin: Writable;
  stdout: Readable;
  stderr: Readable;
  /** Resolves at the end. Never rejects. */
  exited: Promise<ChannelExit>;
  /** Closes the channel. The command sees the end of its stdin. */
  close: () => void;
  /** See `cpuMeasure`. */
  measureCpu?: () => Promise<number | null>;
}

/** The login's shell in a terminal. */
export interface HostShell extends HostChannel {
  resize: (size: TerminalSize) => void;
}

export function hostChannel(
  running: RunningCommand,
  parts: { host: string; command: ShellCommand; lost: () => SshError | null },
): HostChannel {
  const { stdin, stdout, stderr, closed, close } = running;
  const cutOff = (): SshError =>
    new SshError({
      kind: 'connectionLost',
      host: parts.host,
      command: parts.command,
      problem: 'the channel was closed before the command finished',
      nextStep: 'Start it again.',
    });
  const exited = closed.then((): ChannelExit => {
    if (running.exit === null) return { exitCode: null, signal: null, error: parts.lost() ?? cutOff() };
    return { exitCode: running.exit.code, signal: running.exit.signal, error: null };
  });
  return { stdin, stdout, stderr, exited, close };
}
