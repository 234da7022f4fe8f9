/**
 * Failures with a next step for the operator. The engine throws them as `FailureError`. The contract's calls return the
 * `Failure` in it.
 */
import type { FailureKind } from '../../../contract/model/failure-kinds.ts';
import { type Failure, failureSchema } from '../../../contract/model/model.ts';
import { remediesSchema } from '../../../contract/model/remedies.ts';
import { errorText } from '../computer/error-text.ts';

const MAX_STDERR_BYTES = 4096;

/** What is known where the failure is thrown. Callers fill in the rest. */
export type FailureFacts = Pick<Failure, 'kind' | 'message' | 'nextStep'> & Partial<Failure>;

/** A failure with its next step. `message` is one sentence and never contains a secret. */
export class FailureError extends Error {
  readonly failure: Failure;

  constructor(facts: FailureFacts, options?: ErrorOptions) {
    super(facts.message, options);
    this.name = 'FailureError';
    this.failure = completed(facts);
  }
}

function completed(facts: FailureFacts): Failure {
  const stderr = facts.stderr ?? null;
  return {
    kind: facts.kind,
    message: facts.message,
    ...(facts.nodeErrors !== undefined && { nodeErrors: facts.nodeErrors }),
    ...(facts.isCancelled && { isCancelled: true }),
    host: facts.host ?? null,
    step: facts.step ?? null,
    command: facts.command ?? null,
    exitCode: facts.exitCode ?? null,
    stderr: stderr === null || stderr === '' ? null : bounded(stderr),
    nextStep: facts.nextStep,
    ...(facts.remedies && { remedies: facts.remedies }),
    ...(facts.exitReason && { exitReason: facts.exitReason }),
    ...(facts.line !== undefined && { line: facts.line }),
    ...(facts.neededRole && { neededRole: facts.neededRole }),
  };
}

/** Keeps the end of the text, because commands print the reason last. */
function bounded(text: string): string {
  const bytes = Buffer.from(text, 'utf8');
  return bytes.length <= MAX_STDERR_BYTES
    ? text
    : `…${bytes.subarray(bytes.length - MAX_STDERR_BYTES + 3).toString('utf8')}`;
}

/** Appends "Nothing was changed." Only the caller of a check knows that, not the check itself. */
export function asFailureBeforeChanges(facts: FailureFacts): FailureFacts {
  return { ...facts, message: `${facts.message} Nothing was changed.` };
}

/** Where the failure happened. Used for what the error itself does not contain. */
export interface FailureContext {
  readonly host?: string | null;
  readonly step?: string | null;
}

/**
 * Converts anything that was thrown. Recognises the typed errors of other folders (SSH, lab, etcd) by their fields, so
 * this file does not import them.
 */
export function failureOf(error: unknown, place: FailureContext = {}): Failure {
  if (error instanceof FailureError)
    return {
      ...error.failure,
      host: error.failure.host ?? place.host ?? null,
      step: error.failure.step ?? place.step ?? null,
    };
  const fields: Record<string, unknown> = typeof error === 'object' && error !== null ? { ...error } : {};
  const text = (name: string) => (typeof fields[name] === 'string' && fields[name]) || null;
  const { exitCode, remedies, exitReason } = fields;
  return completed({
    kind: (text('kind') as FailureKind | null) ?? (isAbort(error) ? 'aborted' : 'internal'),
    // `problem` does not repeat what is in the other fields.
    message: text('problem') ?? errorText(error),
    host: text('host') ?? place.host ?? null,
    step: place.step ?? null,
    command: text('command'),
    exitCode: typeof exitCode === 'number' && Number.isInteger(exitCode) ? exitCode : null,
    stderr: text('stderr'),
    nextStep: text('nextStep') ?? nextStepAfter(error),
    remedies: remediesSchema.safeParse(remedies).data,
    exitReason: failureSchema.shape.exitReason.parse(exitReason),
  });
}

function nextStepAfter(error: unknown): string {
  if (isAbort(error)) return 'Run it again. Completed steps are kept.';
  if (isDiskFull(error))
    return "Free some space on the disk that holds this console's state directory, then run it again.";
  if ((error as NodeJS.ErrnoException | null)?.code === 'EACCES')
    return 'Give your user access to it, then run it again. If root has created it, change its owner with `sudo chown -R`.';
  return 'Check the engine log, then run it again.';
}

/** SQLITE_FULL, or ENOSPC from the system. */
export function isDiskFull(error: unknown): boolean {
  const { errcode, code } = (error ?? {}) as { errcode?: unknown; code?: unknown };
  return errcode === 13 || code === 'ENOSPC';
}

export function isAbort(error: unknown): boolean {
  return error instanceof Error && (error.name === 'AbortError' || ('kind' in error && error.kind === 'aborted'));
}
