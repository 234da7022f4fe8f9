/** Classifies the system's errors that an operator repairs on the host. */
import type { ExitReason } from './exit-codes.ts';
import { isPermissionDenied, isDnsFailure, type SystemError } from './system-error.ts';

/** A service's state, the end of a run, or an alarm. */
export interface NodeErrorDetails {
  readonly exitReason?: ExitReason | undefined;
  readonly systemError?: SystemError | undefined;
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
