/** The stamps of revisions, as consoles get them. */
import { leaseText } from '../../../shared/contract/clients/inspection.ts';
import { authorIn, type Stamp } from '../../../shared/contract/clients/stamp.ts';
import { NO_VERSION } from '../../../kv/versions.ts';
import type { NodePort } from '../port.ts';

/** null: not recorded. Ask only for revisions of the history, or of versions that exist. */
export function stampOf({ machine }: Pick<NodePort, 'machine'>, revision: number): Stamp | null {
  const stamp = machine.stamps.of(revision);
  const author = stamp && authorIn(stamp.author);
  if (stamp === null || author === null) return null;
  const { atUnixMs } = stamp;
  const { byRevision, versions, compactedUpTo } = machine.history;
  if (author.kind !== 'expiry' || revision <= compactedUpTo) return { atUnixMs, author };
  // An expiry deletes the keys of one lease, so the stamp need not store it.
  let lease: string | null = null;
  byRevision.forEach(revision, revision, (deletion) => {
    const deleted = versions.previous(deletion);
    if (deleted !== NO_VERSION) lease = leaseText(versions.lease(deleted));
    return lease === null;
  });
  return { atUnixMs, author: { ...author, lease } };
}
