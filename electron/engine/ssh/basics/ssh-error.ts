/** All failures of SSH, as one typed error. It says where it happened, which command it was, and what to do next. */

import { type Remedy } from '../../../contract/remedies.ts';
import type { OfferedHostKey } from './known-hosts.ts';

export type SshErrorKind =
  /** No route, unknown name, or no network. Nothing was executed. */
  | 'unreachable'
  /** The connection was refused. Nothing was executed. */
  | 'refused'
  /** The time was up before the command could be sent. Nothing was executed. */
  | 'timeout'
  | 'authFailed'
  /** The only key file cannot be read. The host was not contacted. */
  | 'keyFileUnreadable'
  /** The only key is encrypted, and the passphrase is missing or wrong. */
  | 'passphraseNeeded'
  | 'hostKeyUnknown'
  | 'hostKeyChanged'
  | 'hostKeyRevoked'
  /** The SSH configuration is invalid. The host was not contacted. */
  | 'badConfiguration'
  /** The host needs the system's ssh, which is missing or not usable. */
  | 'noSshClient'
  /** The connection ended before the command could be sent. Nothing was executed. */
  | 'connectionLost'
  /** The command ended with an unexpected exit code, or was killed by a signal. */
  | 'commandFailed'
  /** The command was sent, but its end was not seen. Check its effect before deciding. `cause` has the reason. */
  | 'outcomeUnknown'
  | 'outputTooLarge'
  /** The caller's signal was aborted. If the command had been sent, it may have been executed. */
  | 'aborted'
  | 'diskFull'
  /** The uploaded file had the wrong digest twice in a row. */
  | 'uploadCorrupted'
  | 'localFile'
  /** The login may not become root. Nothing was executed. */
  | 'sudoRefused'
  /** sudo needs a password, which is missing or wrong. Nothing was executed. */
  | 'sudoPasswordNeeded'
  /** The answer is not SSH, or there is no common algorithm. */
  | 'protocol';

/** Maximum size of stderr in an error, in bytes. The end is kept. */
export const MAX_ERROR_STDERR_BYTES = 4096;
const MAX_ERROR_COMMAND_CHARACTERS = 2000;

export interface SshErrorDetails {
  kind: SshErrorKind;
  /** What happened, without host, command and next step, which are separate. */
  problem: string;
  /** "name (user@address:port)". */
  host: string;
  nextStep: string;
  remedies?: readonly Remedy[] | undefined;
  command?: string | undefined;
  exitCode?: number | null | undefined;
  stderr?: string | undefined;
  offeredKey?: OfferedHostKey | undefined;
  cause?: unknown;
}

/**
 * `message` is one line for people: host, problem, command, last line of stderr, next step. Never contains a secret.
 */
export class SshError extends Error {
  readonly kind: SshErrorKind;
  readonly problem: string;
  readonly host: string;
  readonly command: string | null;
  /** null: there is no exit code (not executed, killed by a signal, or unknown). */
  readonly exitCode: number | null;
  /** The end of the command's stderr, at most 4 KiB. null: no command. */
  readonly stderr: string | null;
  /** What the operator should do, as an imperative. */
  readonly nextStep: string;
  readonly remedies: readonly Remedy[] | undefined;
  /** The key that the host offered. Only with the `hostKey…` kinds. */
  readonly offeredKey: OfferedHostKey | null;

  constructor(details: SshErrorDetails) {
    const stderr = details.stderr === undefined ? null : tailOf(details.stderr);
    const lastLine = stderr?.trimEnd().split('\n').at(-1) ?? '';
    const said = lastLine === '' ? '' : `: ${lastLine}`;
    const ran = details.command === undefined ? '' : ` (command: ${bounded(details.command)})`;
    super(`${details.host}: ${details.problem}${said}${ran}. ${details.nextStep}`, { cause: details.cause });
    this.name = 'SshError';
    this.kind = details.kind;
    this.problem = details.problem;
    this.host = details.host;
    this.command = details.command === undefined ? null : bounded(details.command);
    this.exitCode = details.exitCode ?? null;
    this.stderr = stderr;
    this.nextStep = details.nextStep;
    this.remedies = details.remedies;
    this.offeredKey = details.offeredKey ?? null;
  }
}

/** True if trying again does not help, because a person must decide something first. */
export function needsOperator(error: SshError): boolean {
  return [
    'authFailed',
    'keyFileUnreadable',
    'passphraseNeeded',
    'hostKeyUnknown',
    'hostKeyChanged',
    'hostKeyRevoked',
    'sudoRefused',
    'sudoPasswordNeeded',
    'badConfiguration',
    'noSshClient',
  ].includes(error.kind);
}

function tailOf(text: string): string {
  const bytes = Buffer.from(text);
  if (bytes.length <= MAX_ERROR_STDERR_BYTES) return text;
  return `…${bytes.subarray(bytes.length - MAX_ERROR_STDERR_BYTES + 8).toString('utf8')}`;
}

function bounded(command: string): string {
  return command.length <= MAX_ERROR_COMMAND_CHARACTERS
    ? command
    : `${command.slice(0, MAX_ERROR_COMMAND_CHARACTERS)}…`;
}
