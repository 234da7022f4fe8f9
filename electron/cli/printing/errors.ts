/** The errors that end a command, each with its exit code: 1 failed, 2 wrong use or not confirmed. */
import type { Failure } from '../../contract/model/model.ts';
import type { FailureFacts } from '../../engine/state/failures/failure.ts';

/** Exit codes of `cluster plan` and `cluster apply`. Their 2 does not mean wrong use. */
export const planExitCodes = { nothingToDo: 0, pending: 2, refused: 3, wrongUse: 64 } as const;

/** Wrong use of a command: exit code 2. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
  /** Further lines below the message. */
  readonly details: readonly string[];
  constructor(message: string, details: readonly string[] = []) {
    super(message);
    this.details = details;
  }
}

/** The person answered no, or an outage was not accepted: exit code 2 for every command, because the change is pending. */
export class Declined extends UsageError {
  constructor(message = 'Nothing was changed.') {
    super(message);
  }
}

/** A change was previewed but not confirmed: exit code 2. The preview is the command's result, so this is not a failure. */
export class OnlyShown extends Error {}

/** The command failed: exit code 1. */
export class CommandFailure extends Error {
  override readonly name = 'CommandFailure';
  readonly failure: Failure;
  constructor({ kind, message, ...rest }: FailureFacts) {
    super(message);
    // Scripts read the same fields of every error.
    this.failure = { kind, message, host: null, step: null, command: null, exitCode: null, stderr: null, ...rest };
  }
}

/** Ctrl-C was pressed while an operation ran. The failure says in what state it is. */
export class Interrupted extends CommandFailure {
  constructor(message: string, nextStep: string, facts: Partial<Failure> = {}) {
    super({ ...facts, kind: 'interrupted', message, nextStep });
  }
}
