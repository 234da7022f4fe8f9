/** Maps errors to exits. After a transient error the node is restarted; after a permanent error it stays down. */
import { AdminSocketError } from '../server/admin/admin-socket.ts';
import type { InvariantError } from '../shared/basics/invariant.ts';
import { exitReasonOf, type NodeExitCode, nodeExitCodes } from '../shared/contract/common/exit-codes.ts';
import { ListenError } from '../server/net/listen.ts';
import type { ConfigError } from '../server/startup/load-config.ts';
import { KeyUnreadableError } from '../server/startup/node-certificates.ts';
import { recordDiskFailure } from '../storage/disk-failures.ts';
import { InjectedDiskError } from '../storage/disk-gate.ts';
import {
  DataDamagedError,
  DataLockedError,
  DataMismatchError,
  isNoSpaceError,
  isOutOfDescriptorsError,
  isReadOnlyError,
} from '../storage/errors.ts';
import { SupersededError } from '../storage/superseded.ts';
import { isPermissionDenied, systemErrorOf } from '../shared/contract/common/system-error.ts';
import { systemErrorLineOf, toErrorLine } from '../shared/contract/common/last-error.ts';
import type { NodeExitDetails } from '../shared/contract/common/error-kinds.ts';

export interface NodeExitStatus {
  readonly code: NodeExitCode;
  /** The last line of the node's log. */
  readonly text: string;
  /** Where the error occurred. A failed read or write does not name its file. */
  readonly place?: string;
}

/** Viewers and alert receivers see `text`, unless there is a system error. So it must quote no key, value or secret. */
export function exitDetailsOf({ code, text, place }: NodeExitStatus, error: unknown): NodeExitDetails {
  return {
    exitReason: exitReasonOf({ code, signal: null }),
    systemError: systemErrorOf(error),
    lastError: systemErrorLineOf(error, place) ?? toErrorLine(text),
  };
}

export function exitForConfigError(error: ConfigError): NodeExitCode {
  const { cause } = error;
  const isKey = cause instanceof KeyUnreadableError;
  if (isOutOfDescriptorsError(isKey ? cause.cause : cause)) return nodeExitCodes.outOfDescriptors;
  return isKey ? nodeExitCodes.keyUnreadable : nodeExitCodes.badConfig;
}

export function exitForInvariantError({ message }: InvariantError): NodeExitStatus {
  return {
    code: nodeExitCodes.invariantViolated,
    text:
      `${message}. The node stopped to protect its data. The cause is a bug in Synod or faulty memory. ` +
      'Keep this log for a bug report and start the node; if it stops again, replace it.',
  };
}

export function exitForStartError(dataDir: string, error: unknown): NodeExitStatus {
  if ((error as NodeJS.ErrnoException).code === 'EIO') return exitForDiskError(dataDir, error);
  const text = `the node cannot start: ${(error as Error).message}`;
  if (error instanceof AdminSocketError && isPermissionDenied(systemErrorOf(error)))
    return { code: codeOf(error), text };
  const passing = passingExit(dataDir, error) ?? passingExit(dataDir, (error as Error).cause);
  return passing === null ? { code: codeOf(error), text } : { ...passing, text: `${text}; ${passing.text}` };
}

/** After a disk error nobody knows what is on disk. One restart may read and check the log again; the next error keeps the node down. */
export function exitForDiskError(dataDir: string, error: unknown): NodeExitStatus {
  const passing = passingExit(dataDir, error);
  if (passing !== null) return passing;
  const what = `reading or writing the log in ${dataDir} failed`;
  const once = {
    code: nodeExitCodes.diskFailed,
    text: `${what}; the state on disk is unknown until the node has read the log again`,
  };
  try {
    // An injected failure must not count against the real disk.
    if (error instanceof InjectedDiskError || !recordDiskFailure(dataDir, Date.now())) return once;
  } catch (cause) {
    // A file system that finds damage fails the current write and then becomes read-only. Report that as the cause.
    const readOnly = isReadOnlyError(cause) ? passingExit(dataDir, cause) : null;
    if (readOnly !== null) return readOnly;
  }
  return {
    code: nodeExitCodes.diskStoodDown,
    text:
      `${what}, not for the first time: the node stays down because its disk cannot be trusted. Check the disk (dmesg, ` +
      'smartctl) and start the node again manually, or replace it.',
  };
}

/** The exit for a transient error, which casts no doubt on the data; null for any other error. */
function passingExit(dataDir: string, error: unknown): NodeExitStatus | null {
  if (isNoSpaceError(error))
    return {
      code: nodeExitCodes.diskFull,
      text: `no space left in ${dataDir}; free some space and start the node again`,
    };
  if (isOutOfDescriptorsError(error))
    return {
      code: nodeExitCodes.outOfDescriptors,
      text: 'no file descriptor is left; raise the limit on open files (LimitNOFILE, ulimit -n, fs.file-max)',
    };
  if (isPermissionDenied(systemErrorOf(error)))
    return {
      code: nodeExitCodes.accessDenied,
      text: `the user who runs the node needs permission to read and write all of ${dataDir}, and to enter its parent directories (chown, chmod)`,
    };
  if (!isReadOnlyError(error)) return null;
  return {
    code: nodeExitCodes.diskReadOnly,
    text: `the file system of ${dataDir} is read-only; see dmesg, check the file system (fsck) and mount it read-write`,
  };
}

function codeOf(error: unknown): NodeExitCode {
  if (error instanceof AdminSocketError) return nodeExitCodes.badConfig;
  if (error instanceof ListenError) return nodeExitCodes.portUnavailable;
  if (error instanceof DataLockedError) return nodeExitCodes.dataLocked;
  if (error instanceof DataDamagedError || error instanceof DataMismatchError) return nodeExitCodes.dataRefused;
  return error instanceof SupersededError ? nodeExitCodes.superseded : nodeExitCodes.crashed;
}
