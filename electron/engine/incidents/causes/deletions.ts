/** Finds the mass deletions of a period. Every node records each deletion, so duplicates are dropped. */
import type { MassDeletion } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import { authorName } from '../../../../cluster-node/shared/contract/clients/stamp.ts';
import type { IndexedIncidentFacts } from './facts.ts';

const MAX_DELETIONS = 3;

type Dated = MassDeletion & { readonly atUnixMs: number };

/** The largest first. */
export function massDeletionsIn({ nodes, fromUnixMs, toUnixMs }: IndexedIncidentFacts): Dated[] {
  const recorded = nodes
    .flatMap(({ events }) => events)
    .flatMap(({ deletion, atUnixMs, ms = 0 }) =>
      deletion ? { ...deletion, atUnixMs: deletion.stamp?.atUnixMs ?? atUnixMs - ms } : [],
    )
    .filter(({ atUnixMs }) => atUnixMs >= fromUnixMs && atUnixMs <= toUnixMs)
    .sort((a, b) => b.keys - a.keys || a.atUnixMs - b.atUnixMs);
  const distinct: Dated[] = [];
  for (const one of recorded) {
    const isSame = (other: Dated) => other.fromRevision <= one.toRevision && one.fromRevision <= other.toRevision;
    if (distinct.length < MAX_DELETIONS && !distinct.some(isSame)) distinct.push(one);
  }
  return distinct;
}

export const describeDeletedKeyCount = ({ keys, isAtLeast }: MassDeletion) =>
  `${isAtLeast ? 'At least ' : ''}${keys.toLocaleString('en-US')} keys`;

export function describeDeletion(deletion: MassDeletion): string {
  const { prefix, stamp, fromRevision, toRevision } = deletion;
  const revisions =
    fromRevision === toRevision ? `revision ${toRevision}` : `revisions ${fromRevision} to ${toRevision}`;
  // All lease expiries count as one author, and the stamp belongs to the first expiry.
  const isSeries = stamp?.author.kind === 'expiry' && fromRevision !== toRevision;
  const by =
    stamp === null ? '; the author is not recorded' : ` by ${isSeries ? 'lease expiry' : authorName(stamp.author)}`;
  return `${describeDeletedKeyCount(deletion)}${prefix === '' ? '' : ` under ${prefix}`} were deleted in ${revisions}${by}.`;
}
