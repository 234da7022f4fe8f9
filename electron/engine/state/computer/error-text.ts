/** Errors of the operating system and the runtime in the operator's words, without codes such as EACCES. */
import { getSystemErrorMap } from 'node:util';

const REASONS: Readonly<Record<string, string>> = {
  EACCES: 'permission is denied',
  EPERM: 'permission is denied',
  EEXIST: 'it already exists',
  EISDIR: 'it is a directory',
  ENOENT: 'there is no such file or directory',
  ENOSPC: 'its disk on this computer is full',
  ENOTDIR: 'a part of its path is not a directory',
  EROFS: 'its file system is read-only',
};

type ErrorFields = Partial<NodeJS.ErrnoException>;

/** null: the error is not from a call on a file, or from starting a program. */
function fileErrorReason({ code = '', errno = 0, syscall, path }: ErrorFields): string | null {
  if (syscall === undefined || (path === undefined && code !== 'ENOSPC' && !/^(read|write|fsync|close)$/.test(syscall)))
    return null;
  return REASONS[code] ?? getSystemErrorMap().get(errno)?.[1] ?? null;
}

/** Continues a sentence that has already named the file: "permission is denied". */
export function errorReason(error: unknown): string {
  return fileErrorReason(error ?? {}) ?? errorText(error);
}

/** Describes an error of unknown origin. */
export function errorText(error: unknown): string {
  const fields: ErrorFields = error ?? {};
  const code: unknown = fields.code;
  if (code === 'ABORT_ERR' || code === DOMException.ABORT_ERR) return 'It was stopped.';
  if (code === DOMException.TIMEOUT_ERR) return 'It did not finish in time.';
  const reason = fileErrorReason(fields);
  if (reason === null) return fields.message ?? String(error);
  return fields.path === undefined ? `Cannot ${fields.syscall}: ${reason}.` : `Cannot use ${fields.path}: ${reason}.`;
}
