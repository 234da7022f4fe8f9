/** Judges whether a console may change a cluster, from the records and locks on its hosts. */
import type { NodeSample } from '../../../../../cluster-node/shared/contract/calls/sample.ts';
import { upperFirst } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { hostPaths } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { keepOneAdvice } from '../../../monitoring/status/generations.ts';
import { certificateFingerprint } from '../../../state/certificates/validity.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { type Advice, advice, asNextStep } from '../../../state/failures/pure/advice.ts';
import type { KnownClusterRecord } from '../../../state/store/known-records.ts';
import {
  areRivals,
  type ClusterHistory,
  type CommitEvidence,
  commitEvidenceOf,
  compareRecords,
  isAmong,
} from '../../../state/store/pure/generation-order.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import type { LockAndClusterRecord } from './ask-host.ts';
import {
  unverifiedClusterRecord,
  unverifiedRecordSigner,
  unverifiedRecordSequence,
  clusterRecordDigestOf,
  NewerFormatError,
  type SignedClusterRecord,
  verifyClusterRecord,
} from './cluster-record.ts';
import { formatZonedTime } from '../../../../shared/times.ts';

export interface ClusterRecordOnHost {
  readonly host: string;
  readonly kept: LockAndClusterRecord;
}

export interface ClusterRecordCheckContext {
  readonly cluster: Pick<StoredCluster, 'name' | 'clusterId' | 'place'> & ClusterHistory;
  /** The last reports of its members and former members. */
  readonly samples?: readonly NodeSample[];
  /** null: this console has not written a record yet. */
  readonly known: KnownClusterRecord | null;
  /** Certificates of the authority that this console has. */
  readonly authorities: readonly string[];
}

/** True if all hosts have the record that this console knows, and its operation succeeded. */
export function areClusterRecordsInSync(
  seen: readonly ClusterRecordOnHost[],
  { known, authorities }: ClusterRecordCheckContext,
): boolean {
  return seen.every(({ kept: { recordText } }) => {
    if (recordText === null || known === null || clusterRecordDigestOf(recordText) !== known.digest) return false;
    if (!isOfKnownAuthority(recordText, authorities)) return false;
    return verifyClusterRecord(recordText, authorities).record.lastOperation.result === 'succeeded';
  });
}

/** Throws FailureError `recordNotOurs`, `twoClusters`, `behind`. */
export function refuseForeignClusterRecords(
  seen: readonly ClusterRecordOnHost[],
  judging: ClusterRecordCheckContext,
): void {
  const { cluster, known, samples } = judging;
  // This console's own record may be signed by an authority that it has abandoned since.
  const others = seen.flatMap(({ host, kept: { recordText: text } }) =>
    text === null || clusterRecordDigestOf(text) === known?.digest ? [] : verified(host, text, judging),
  );
  const evidence = commitEvidenceOf([cluster, ...others.map(({ signed }) => signed.record.cluster)], samples);
  const rival = others.find(({ signed }) => areRivals(cluster, signed.record.cluster, evidence));
  if (rival) throw twoClustersError(cluster.name, rival.host);
  const newer = others.find(({ signed }) => isNewerClusterRecord(signed, judging, evidence));
  if (newer) throw behind(newer.host, newer.signed, judging);
}

/** True for a record that this console has not seen, and that is not older than its own. */
export function isNewerClusterRecord(
  { digest, record }: SignedClusterRecord,
  { known, cluster }: ClusterRecordCheckContext,
  evidence: CommitEvidence,
): boolean {
  const order = compareRecords(record, { cluster, sequence: known?.sequence ?? 0 }, evidence);
  return digest !== known?.digest && (order > 0 || (order === 0 && !known?.rivals?.includes(digest)));
}

function twoClustersError(cluster: string, host: string): FailureError {
  const message = `Another console has also recovered or restored ${cluster}, on ${host}, so two clusters may have accepted writes.`;
  return new FailureError({ kind: 'twoClusters', host, message, ...asNextStep(keepOneAdvice(cluster, host)) });
}

function isOfKnownAuthority(text: string, authorities: readonly string[]): boolean {
  return authorities.some((one) => certificateFingerprint(one) === unverifiedRecordSigner(text));
}

/** Advice for a record signed by an unknown CA, which only the operator can decide to trust. null: the CA is known. */
export function newAuthorityAdvice(host: string, text: string, authorities: readonly string[]): Advice | null {
  const authority = unverifiedRecordSigner(text);
  if (authority === null || isOfKnownAuthority(text, authorities)) return null;
  return advice(
    `If another console replaced the cluster's CA and shows ${authority} as the new CA, adopt the cluster with that fingerprint.`,
    { kind: 'adoptCluster', host, authority },
  );
}

/** A next step with `remedy`, if there is one, and `other` as the alternative. `other` starts in lower case. */
export function nextStepWithAlternative(remedy: Advice | null, other: string) {
  return remedy === null ? asNextStep(upperFirst(other)) : asNextStep(remedy, `Otherwise ${other}`);
}

/** Skips an invalid record with a lower number. It will be replaced anyway, and a previous authority may have signed it. */
function verified(host: string, text: string, { cluster, known, authorities, samples }: ClusterRecordCheckContext) {
  const path = hostPaths(cluster.place, '~').clusterRecord(cluster.clusterId);
  try {
    return [{ host, signed: verifyClusterRecord(text, authorities) }];
  } catch (cause) {
    // One of two clusters may have replaced its CA.
    const other = isOfKnownAuthority(text, authorities) ? undefined : unverifiedClusterRecord(text)?.cluster;
    if (other?.generation && isAmong(cluster.givenUp ?? [], other.generation)) return [];
    if (other && areRivals(cluster, other, commitEvidenceOf([cluster, other], samples)))
      throw twoClustersError(cluster.name, host);
    if ((unverifiedRecordSequence(text) ?? Infinity) < (known?.sequence ?? 0)) return [];
    if (cause instanceof NewerFormatError) throw newerFormatFailure(host, cluster.name, cause);
    const remedy = newAuthorityAdvice(host, text, authorities);
    throw new FailureError(
      {
        kind: 'recordNotOurs',
        host,
        message:
          remedy === null
            ? `The record of ${cluster.name} on ${host} cannot be trusted: ${(cause as Error).message}.`
            : `This console is behind, or the record of ${cluster.name} on ${host} cannot be trusted: ${(cause as Error).message}.`,
        ...nextStepWithAlternative(remedy, `find out who changed ${path} there, and remove it.`),
      },
      { cause },
    );
  }
}

export function newerFormatFailure(host: string, cluster: string, cause: NewerFormatError): FailureError {
  const release = cause.releaseVersion === null ? '' : ` Its nodes run ${cause.releaseVersion}.`;
  return new FailureError(
    {
      kind: 'behind',
      host,
      message: `This console is behind: a later release of Synod wrote the record of ${cluster} on ${host}, in a format that this release cannot read.${release}`,
      nextStep: 'Upgrade Synod on this computer. It then reads the record by itself.',
    },
    { cause },
  );
}

function behind(
  host: string,
  { record }: SignedClusterRecord,
  { cluster, known }: ClusterRecordCheckContext,
): FailureError {
  const { title, who, startedAtUnixMs } = record.lastOperation;
  return new FailureError({
    kind: 'behind',
    host,
    message: `Another console changed ${cluster.name} in the meantime: "${title}" by ${who} at ${formatZonedTime(startedAtUnixMs)} (record ${record.sequence} on ${host}; this console knows ${known?.sequence ?? 'none'}). Nothing was changed.`,
    nextStep: 'Run this again. It then starts from that change.',
  });
}

/** The failure if another console holds the lock. */
export function lockedByOtherError(
  { host, kept }: ClusterRecordOnHost,
  cluster: ClusterRecordCheckContext['cluster'],
): FailureError {
  const { owner, leftSeconds } = kept;
  const path = hostPaths(cluster.place, '~').operationLock(cluster.clusterId);
  if (kept.lock === 'foreign')
    return new FailureError({
      kind: 'foreignFiles',
      host,
      message: `${path} on ${host} is reserved for the operation lock of ${cluster.name}, but is not a valid lock file. Nothing was changed.`,
      nextStep: 'Inspect it, remove it if it is not needed, then run this again.',
    });
  const by = owner === null ? 'an unknown console' : `${owner.who} (console ${owner.consoleId})`;
  const what =
    owner === null ? '' : `: "${owner.title}", ${owner.operationId}, since ${describeTime(owner.sinceUnixMs)}`;
  return new FailureError({
    kind: 'lockedByOther',
    host,
    message: `${cluster.name} is being worked on by ${by}${what}. The lock on ${host} expires in ${leftSeconds} s unless it is renewed. Nothing was changed.`,
    nextStep: `Wait for that operation to finish, then run this again. If the other console is no longer running, its lock expires within ${leftSeconds} s.`,
  });
}

/** The failure if the lock was lost while the operation was running. */
export function lockLostError({ host, kept }: ClusterRecordOnHost, cluster: Pick<StoredCluster, 'name'>): FailureError {
  const by = kept.owner === null ? '' : ` by ${kept.owner.who}: "${kept.owner.title}"`;
  const now = kept.lock === 'free' ? 'the lock has since been released' : `the lock is now held${by}`;
  return new FailureError({
    kind: 'lockLost',
    host,
    message: `This operation lost its lock for ${cluster.name} on ${host}: ${now}. It was not renewed in time (this computer was asleep or disconnected), and another operation took it. Changes made up to that point remain in effect.`,
    nextStep: 'Check what the other console did, and run this again when it has finished.',
  });
}

function describeTime(unixMs: number): string {
  return `${formatZonedTime(unixMs)} according to that console's clock`;
}
