/** What is wrong in an inventory, and where. No text quotes a line or a value, because any of them may be a password. */
import { FailureError } from '../../state/failures/failure.ts';

export interface SourceLocation {
  readonly file: string;
  /** Counted from 1. undefined: the whole file. */
  readonly line?: number;
}

export function withSourceLocation({ file, line }: SourceLocation, text: string): string {
  return line === undefined ? `${file}: ${text}` : `${file}, line ${line}: ${text}`;
}

export function refuseInventory(
  origin: SourceLocation,
  problem: string,
  nextStep = 'Correct the file and import again.',
): never {
  const line = origin.line === undefined ? {} : { line: origin.line };
  throw new FailureError({ kind: 'badInventory', message: withSourceLocation(origin, problem), nextStep, ...line });
}
