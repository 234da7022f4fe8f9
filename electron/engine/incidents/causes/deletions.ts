/** Finds the mass deletions of a period. Every node records each deletion, so duplicates are dropped. */
import type { MassDeletion } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import { clientIdentityOf } from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { authorName } from '../../../../cluster-node/shared/contract/clients/stamp.ts';
import { causeCatalog } from '../../../../cluster-node/shared/judgement/causes/catalog.ts';
import type { CauseFinding } from '../../../contract/incidents/causes.ts';
import type { Remedy } from '../../../contract/model/remedies.ts';
import { periodEndingAt } from '../../../shared/periods.ts';
import { advice, asNextStep } from '../../state/failures/pure/advice.ts';
import type { NamedCause } from './cause.ts';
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

export const adviceOnDeletion = (
  which: Pick<Remedy, 'revision' | 'prefix' | 'client' | 'sinceUnixMs' | 'untilRevision'>,
) =>
  advice('If the deletion was a mistake, undo it before the history is compacted.', { kind: 'undoDeletion', ...which });

/**
 * undefined: the keys expired with their leases, so their clients must write them again. Or they have no common prefix,
 * so an undo of several revisions would restore unrelated keys too.
 */
export function adviceOnMassDeletion({ prefix, stamp, fromRevision, toRevision: revision, atUnixMs }: Dated) {
  if (stamp?.author.kind === 'expiry') return undefined;
  if (fromRevision === revision) return adviceOnDeletion({ revision });
  if (prefix === '') return undefined;
  const by = stamp?.author.kind === 'client' && { client: clientIdentityOf(stamp.author) };
  return adviceOnDeletion({ prefix, sinceUnixMs: atUnixMs - 1, untilRevision: revision, ...by });
}

/** The deletions that can be undone, unless a cause in `found` already offers that. */
export function deletionFindingsIn(facts: IndexedIncidentFacts, found: readonly NamedCause[]): CauseFinding[] {
  return massDeletionsIn(facts).flatMap((deletion) => {
    const undo = adviceOnMassDeletion(deletion);
    const { nextStep, remedies } = asNextStep(undo ?? '');
    if (undo === undefined || found.some((one) => JSON.stringify(one.advice) === JSON.stringify(undo))) return [];
    return {
      cause: 'keysDeleted',
      title: causeCatalog.keysDeleted.title,
      text: describeDeletion(deletion).slice(0, -1),
      ...periodEndingAt(deletion.atUnixMs, 0),
      nodeIds: [],
      hostIds: [],
      evidence: [],
      explains: false,
      nextStep,
      remedies: remedies?.map((remedy) => ({ cluster: facts.clusterName, ...remedy })),
    };
  });
}
