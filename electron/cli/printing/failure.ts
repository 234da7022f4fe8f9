/** Presents an error as a failure, with a next step that can be copied. */
import { ORPCError } from '@orpc/client';
import { type Failure, failureSchema } from '../../contract/model/model.ts';
import { failureOf } from '../../engine/state/failures/failure.ts';
import { CommandFailure } from './errors.ts';
import { nextStepWithHints } from './hints.ts';
import { labelledLines, verbatim } from './lines.ts';
import { isShortForm } from './output.ts';
import { printProse, withdrawNotesStatedIn } from './report.ts';
import { withActualCommandName } from './rerun-command.ts';
import { printNote } from './result.ts';

/** Turns any error into a failure. Commands in its next step can be copied and run. */
export function toCliFailure(error: unknown): Failure {
  const failure = thrownFailure(error);
  return { ...failure, nextStep: nextStepWithHints({ ...failure, nextStep: withActualCommandName(failure.nextStep) }) };
}

function thrownFailure(error: unknown): Failure {
  if (error instanceof CommandFailure) return error.failure;
  if (error instanceof ORPCError) {
    const parsed = failureSchema.safeParse(error.data);
    if (parsed.success) return parsed.data;
  }
  return failureOf(error);
}

export function printFailure({ nodeErrors, host, step, command, exitCode, stderr, nextStep, ...full }: Failure): void {
  const message = nodeErrors && isShortForm('stderr') ? full.message.replace(` ${nodeErrors}`, '') : full.message;
  const where = fieldLines({ host, step });
  const remote = verbatim(fieldLines({ command, 'exit code': exitCode, stderr: stderr?.trim() }));
  const next = fieldLines({ next: nextStep });
  const details = isShortForm('stderr') ? [where, next, remote] : [where, remote, next];
  withdrawNotesStatedIn([message, where]);
  printProse([labelledLines('synod: ', withActualCommandName(message)), details], 'stderr');
  if (message !== full.message) printNote("To see each node's error, add --verbose.");
}

function fieldLines(fields: Readonly<Record<string, string | number | null | undefined>>): string[] {
  return Object.entries(fields).flatMap(([name, text]) =>
    text == null ? [] : labelledLines(`  ${name}:`.padEnd(13), String(text)),
  );
}
