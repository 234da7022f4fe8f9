/** Describes the system errors that operators fix on the host. Shared by status and post-mortems. Pure. */
import { type NodeErrorDetails, nodeErrorKindOf } from '../../../../cluster-node/shared/contract/common/error-kinds.ts';
import { describeSystemError } from '../../../../cluster-node/shared/contract/common/system-error.ts';

/** The verb phrases that follow "cannot" or "could not". */
const words = {
  accessDenied: 'use the data directory, because permission is denied',
  readOnly: 'write, because the file system is read-only',
  fileTooLarge: 'write, because of a file size limit',
  nameUnresolved: 'resolve a host name',
  portTaken: 'listen, because another process is using the port',
  addressMissing: 'listen, because the host does not have the address',
};

export const withSystemError = (text: string, { systemError }: NodeErrorDetails) =>
  systemError ? `${text} (${describeSystemError(systemError)})` : text;

/** Returns the text that follows the names of one or several nodes. */
export function describeNodeError(verb: 'cannot' | 'could not', erred: NodeErrorDetails): string | null {
  const kind = nodeErrorKindOf(erred);
  return kind && withSystemError(`${verb} ${words[kind]}`, erred);
}

/** What the status says of the nodes that have this service state or alarm. */
export function reasonOfNodeError(erred: NodeErrorDetails | null): { one: string; many: string } | null {
  const text = erred && describeNodeError('cannot', erred);
  return text ? { one: text, many: text } : null;
}
