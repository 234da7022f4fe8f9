/** Says what one node's check of the backup destination means for the operator. Pure. */
import type { LogPoint } from '../../shared/contract/services/shipping.ts';
import type { ChainCheck, VerificationProblem } from '../../shared/contract/services/verification.ts';

export type CheckResult =
  | (ChainCheck & { readonly isOnOwnDisk: boolean })
  | { readonly kind: 'unreadable'; readonly reason: string };

interface Situation {
  /** The node that has checked. */
  readonly name: string;
  readonly location: string;
  /** What had been sent before the check began. */
  readonly written: { readonly point: LogPoint; readonly by: string };
}

const NEW_BACKUP = 'The nodes take a new backup automatically. To take it immediately, test the backups.';
const MOUNT_SHARE = 'Mount the same network share at that path on every host, or choose S3. Then test the backups.';
const GRANT_ACCESS =
  "Check the mount on that host. If the nodes' user has a different uid on each host, add it to a group that has the same gid on all of them, and give the directory that group and mode 2770. Then test the backups.";
const CHECK_S3 = 'Check that every host reaches the same bucket and may read it. Then test the backups.';

export function comparePoints(a: LogPoint, b: LogPoint): number {
  return a.slot - b.slot || a.untilUnixMs - b.untilUnixMs;
}

export function problemOf(result: CheckResult, { name, location, written }: Situation): VerificationProblem | null {
  const isDirectory = location.startsWith('/');
  if (result.kind === 'unreadable')
    return {
      kind: 'unreadable',
      text: `${name} cannot read the backups in ${location}: ${result.reason.replace(/\.$/, '')}.`,
      nextStep: isDirectory ? GRANT_ACCESS : CHECK_S3,
    };
  if ('reason' in result)
    return { kind: result.kind, text: `${name} cannot verify ${location}: ${result.reason}.`, nextStep: NEW_BACKUP };
  if (result.kind === 'empty' || comparePoints(result.chain.end, written.point) < 0)
    return written.by === name
      ? { kind: 'broken', text: `The last file that ${name} wrote to ${location} is gone.`, nextStep: NEW_BACKUP }
      : {
          kind: 'notShared',
          text: `${name} does not see the last file that ${written.by} wrote to ${location}: the destination is not shared, or the file was deleted.`,
          nextStep: isDirectory ? MOUNT_SHARE : CHECK_S3,
        };
  if (!result.isOnOwnDisk) return null;
  return {
    kind: 'ownDisk',
    text: `${location} is on a local disk of ${name}'s host, so the backups would be lost with that host.`,
    nextStep: MOUNT_SHARE,
  };
}
