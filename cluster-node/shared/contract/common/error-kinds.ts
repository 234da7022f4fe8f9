/** Classifies the system's errors that an operator repairs on the host. */
import * as z from 'zod';
import { type ExitReason, exitReasonSchema } from './exit-codes.ts';
import { lastErrorSchema } from './last-error.ts';
import { isPermissionDenied, isDnsFailure, type SystemError, systemErrorSchema } from './system-error.ts';

/** Why a process ended. */
export const nodeExitDetailsSchema = z.object({
  exitReason: exitReasonSchema,
  systemError: systemErrorSchema,
  lastError: lastErrorSchema,
});
export type NodeExitDetails = z.infer<typeof nodeExitDetailsSchema>;

/** A service's state, the end of a run, or an alarm. */
export interface NodeErrorDetails {
  readonly exitReason?: ExitReason | undefined;
  readonly systemError?: SystemError | undefined;
  readonly lastError?: string | undefined;
}

/** null: it is none of these errors. */
export function nodeErrorKindOf({ exitReason, systemError }: NodeErrorDetails) {
  // Unreadable keys and configuration files do not count here, because applying the plan repairs them.
  if (exitReason === 'accessDenied' || (exitReason === undefined && isPermissionDenied(systemError)))
    return 'accessDenied';
  if (exitReason === 'diskReadOnly') return 'readOnly';
  if (systemError?.code === 'EFBIG') return 'fileTooLarge';
  if (isDnsFailure(systemError)) return 'nameUnresolved';
  if (exitReason !== 'portUnavailable') return null;
  if (systemError?.code === 'EADDRINUSE') return 'portTaken';
  return systemError?.code === 'EADDRNOTAVAIL' ? 'addressMissing' : null;
}
