/** An open connection, independent of its implementation (`ssh2-link.ts`, `openssh-link.ts`). */
import type { Duplex, Readable, Writable } from 'node:stream';
import { type ShellCommand, sh } from './shell-command.ts';
import { SshError } from './ssh-error.ts';
import type { SshTarget } from './target.ts';

/** Opens a byte stream to the target through its `via`. Throws SshError. */
export type OpenProxyStream = (target: SshTarget, signal: AbortSignal | undefined) => Promise<Duplex>;

export interface CommandExit {
  code: number | null;
  signal: string | null;
}

/** A running command. The caller must read both `stdout` and `stderr`. */
export interface RunningCommand {
  stdin: Writable;
  stdout: Readable;
  stderr: Readable;
  /** null until the exit code or signal has arrived. */
  exit: CommandExit | null;
  /** Resolves when the channel is closed and its streams were read to the end. */
  closed: Promise<void>;
  /** Resolves when all input that was written before has reached the host. Never settles if the connection ends first. */
  confirm: () => Promise<void>;
  /**
   * Ends the command on the host (SIGTERM to its process group) and closes the channel. Otherwise sshd would let it
   * run.
   */
  stop: () => void;
  /** Closes the channel. The command sees the end of its stdin. */
  close: () => void;
}

/** Size in characters. */
export interface TerminalSize {
  readonly columns: number;
  readonly rows: number;
}

/** The login's shell in a terminal. `stderr` stays empty, because a terminal has only one output. */
export interface RunningShell extends RunningCommand {
  resize: (size: TerminalSize) => void;
}

/** Hosts know this terminal type, and xterm.js behaves like it. */
export const TERMINAL_TYPE = 'xterm-256color';

export interface SshLink {
  /** Throws SshError `connectionLost` if the command was certainly not executed. See `isSessionShortage`. */
  start: (command: ShellCommand) => Promise<RunningCommand>;
  /** Like `start`, for the login's shell. */
  openShell: (size: TerminalSize) => Promise<RunningShell>;
  /** Opens a byte stream from the host to an address that it can reach. Throws SshError. */
  forward: (place: { address: string; port: number }) => Promise<Duplex>;
  /** Why the connection has ended. null: it is open. `cause`: the reason given by the host or client. */
  ending: () => { readonly cause: Error | undefined } | null;
  /** Calls the listener once, when the connection has ended. */
  onEnd: (listener: () => void) => void;
  /** Closes the connection properly. `destroy` does not wait for that. */
  close: () => void;
  destroy: () => void;
}

/** Names the login's shell in errors. The host decides which one it starts. */
export const LOGIN_SHELL = sh`$SHELL`;

/** Opens a channel for a command. The command is named in errors. */
export interface ChannelOpener<R extends RunningCommand> {
  command: ShellCommand;
  start: (link: SshLink) => Promise<R>;
}

export function commandOpener(command: ShellCommand): ChannelOpener<RunningCommand> {
  return { command, start: (link) => link.start(command) };
}

export function shellOpener(size: TerminalSize): ChannelOpener<RunningShell> {
  return { command: LOGIN_SHELL, start: (link) => link.openShell(size) };
}

/** True if the connection has no free session now (MaxSessions). Nothing was executed. */
export function isSessionShortage(error: unknown): boolean {
  // RFC 4254, 5.1: sshd refuses further sessions with 2, "connect failed". 4 is "resource shortage".
  const reason = error instanceof SshError ? (error.cause as { reason?: number } | undefined)?.reason : undefined;
  return reason === 2 || reason === 4;
}

export function commandNotStartedError(place: { host: string; command: ShellCommand }, cause: unknown): SshError {
  return new SshError({
    kind: 'connectionLost',
    ...place,
    problem: 'the host did not open a channel for the command',
    nextStep: 'Nothing was run. Try again; if it keeps failing, check MaxSessions and the log of the SSH server.',
    cause,
  });
}

export function sshAbortedError(host: string, signal: AbortSignal): SshError {
  const timedOut = (signal.reason as Error | undefined)?.name === 'TimeoutError';
  return new SshError({
    kind: timedOut ? 'timeout' : 'aborted',
    host,
    problem: timedOut
      ? 'the timeout expired before the command could be sent'
      : 'it was cancelled before anything was sent',
    nextStep: timedOut
      ? 'Nothing was run. Check that the host is up and not overloaded; then try again.'
      : 'Nothing was run.',
  });
}

export function noSessionFreeError(place: { host: string; command: ShellCommand }): SshError {
  return new SshError({
    kind: 'timeout',
    ...place,
    problem: 'no SSH session became free for the command in time',
    nextStep:
      "Nothing was run. Other commands are using all SSH sessions. If this keeps happening, allow more sessions in the host's sshd_config (MaxSessions, 10 by default).",
  });
}
