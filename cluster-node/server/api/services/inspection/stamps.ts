/** The stamps of revisions, as consoles get them. */
import { formatLeaseId } from '../../../../shared/contract/clients/inspection.ts';
import { parseAuthor, type RevisionStamp } from '../../../../shared/contract/clients/stamp.ts';
import { NO_VERSION } from '../../../../kv/versions.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';

/** null: not recorded. Ask only for revisions of the history, or of versions that exist. */
export function revisionStampOf(
  { machine }: Pick<ClientApiBackend, 'machine'>,
  revision: number,
): RevisionStamp | null {
  const stamp = machine.stamps.of(revision);
  const author = stamp && parseAuthor(stamp.author);
  if (stamp === null || author === null) return null;
  const { atUnixMs } = stamp;
  const { byRevision, versions, compactedUpTo } = machine.history;
  if (author.kind !== 'expiry' || revision <= compactedUpTo) return { atUnixMs, author };
  // The stamp does not store the lease. An expiry deletes the keys of one lease, so read it from a deleted key.
  let lease: string | null = null;
  byRevision.forEach(revision, revision, (deletion) => {
    const deleted = versions.previous(deletion);
    if (deleted !== NO_VERSION) lease = formatLeaseId(versions.lease(deleted));
    return lease === null;
  });
  return { atUnixMs, author: { ...author, lease } };
}
