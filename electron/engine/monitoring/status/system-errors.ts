/** Messages and advice for system errors that operators fix on the host. Shared by status and post-mortems. Pure. */
import { type NodeErrorDetails, nodeErrorKindOf } from '../../../../cluster-node/shared/contract/common/error-kinds.ts';
import { type SystemError, describeSystemError } from '../../../../cluster-node/shared/contract/common/system-error.ts';
import { SYSTEM_USER } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';

interface Names {
  readonly cluster?: string;
  readonly node: string;
  readonly host: string;
}

interface Words {
  /** The verb phrase that follows "cannot" or "could not" in a message. */
  readonly what: string;
  readonly mend: (names: Names, error: Partial<SystemError>) => string;
}

/** Describes the node's whole data directory, because the error names only the first file that the node could not use. */
function dataAround(path: string | undefined): string {
  if (path === undefined) return 'the whole data directory';
  const [directory] = /^.*\/n-[a-z0-9]{8}\/data(?=\/|$)/.exec(path) ?? [];
  return directory ? `all of ${directory}` : `${path} and the rest of its data`;
}

const words = {
  accessDenied: {
    what: 'use the data directory, because permission is denied',
    mend: ({ node, host }, { code, path }) =>
      `On ${host}, make sure that the user who runs ${node} (${SYSTEM_USER}, for a system service) owns and can read and write ${dataAround(path)} (chown -R, chmod -R u+rwX${code === 'EPERM' ? ', chattr -R -i' : ''}), and can enter every parent directory (check with namei -l)`,
  },
  readOnly: {
    what: 'write, because the file system is read-only',
    mend: ({ host }, { path = 'the data' }) =>
      `On ${host}, remount the file system of ${path} read-write, but check it first if dmesg shows errors`,
  },
  fileTooLarge: {
    what: 'write, because of a file size limit',
    mend: ({ node, host }) => `On ${host}, remove the file size limit for ${node} (LimitFSIZE, ulimit -f)`,
  },
  nameUnresolved: {
    what: 'resolve a host name',
    mend: ({ host }, { address }) => `Make the name ${address} resolve on ${host}, in DNS or in /etc/hosts`,
  },
  portTaken: {
    what: 'listen, because another process is using the port',
    mend: ({ host }, { address }) => `On ${host}, stop the process that listens on ${address} (ss -ltnp shows it)`,
  },
  addressMissing: {
    what: 'listen, because the host does not have the address',
    mend: ({ host }) => `Restore the address of ${host}, or enter the new address for the host and apply the plan`,
  },
} as const satisfies Record<string, Words>;

export const withSystemError = (text: string, { systemError }: NodeErrorDetails) =>
  systemError ? `${text} (${describeSystemError(systemError)})` : text;

/** Returns the text that follows the names of one or several nodes. */
export function describeNodeError(verb: 'cannot' | 'could not', erred: NodeErrorDetails): string | null {
  const kind = nodeErrorKindOf(erred);
  return kind && withSystemError(`${verb} ${words[kind].what}`, erred);
}

/** What the status says of the nodes that have this service state or alarm. */
export function reasonOfNodeError(erred: NodeErrorDetails | null): { one: string; many: string } | null {
  const text = erred && describeNodeError('cannot', erred);
  return text ? { one: text, many: text } : null;
}

export function adviceOnNodeError(names: Names, erred: NodeErrorDetails): Advice | null {
  const kind = nodeErrorKindOf(erred);
  if (kind === null) return null;
  const mend = words[kind].mend(names, erred.systemError ?? {});
  if (kind === 'fileTooLarge')
    return advice(`${mend}. Then start the node.`, { kind: 'showHost', ...names }, { kind: 'startNode', ...names });
  const text = `${mend}; ${names.node} resumes automatically.`;
  if (kind === 'readOnly') return advice(text, { kind: 'readRunbook', runbook: 'disk-or-host-dead' });
  return advice(text, { kind: 'showHost', ...names }, { kind: 'showLog', ...names });
}
