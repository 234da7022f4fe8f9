/** All failures of SSH, as one typed error. It says where it happened, which command it was, and what to do next. */

import type { SshErrorKind } from '../../../../contract/model/failure-kinds.ts';
import { type Remedy } from '../../../../contract/model/remedies.ts';
import type { OfferedHostKey } from './known-hosts.ts';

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
  isAtHop?: boolean;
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
  /** The failure happened at a jump host, which `problem` names. */
  readonly isAtHop: boolean;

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
    this.isAtHop = details.isAtHop ?? false;
  }

  /** The command failed for lack of space on the host. */
  get isOutOfSpace(): boolean {
    return /no space left on device|disk quota exceeded/i.test(this.stderr ?? '');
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

/** True if the connection broke, so the result of the last command is unknown. */
export function isConnectionBroken(error: unknown): boolean {
  return error instanceof SshError && (error.kind === 'connectionLost' || error.kind === 'outcomeUnknown');
}
