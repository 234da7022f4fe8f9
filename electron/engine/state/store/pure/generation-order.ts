/**
 * The one order of a cluster's generations, attempts and records. Pure.
 *
 * A record ranks by the newest of its generations that has committed, and then by its number. So no attempt outranks
 * a generation that has served, however often it was repeated. test/long/model/attempts.pml models this.
 */
import type { NodeSample } from '../../../../../cluster-node/shared/contract/calls/sample.ts';
import {
  compareGenerations,
  generationIdOf,
  type GenerationName,
  isLaterGeneration,
  parseGenerationId,
} from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import type { GenerationStart, StoredCluster, StoredMember, StoredReseedRequest } from '../records.ts';

/** A `StoredCluster` fits. */
export interface ClusterHistory extends Pick<StoredCluster, 'generation' | 'givenUp' | 'abandoned'> {
  readonly beginnings?: readonly Pick<GenerationStart, 'generation' | 'startedAtUnixMs' | 'hasServed'>[] | undefined;
  readonly order?: Partial<Pick<StoredReseedRequest, 'generation' | 'before' | 'earlierIds'>> | undefined;
}

type Report = Pick<NodeSample, 'generation' | 'generationStartedAtUnixMs' | 'hasServed'>;

/** What is known beyond one record. A generation that an operator has given up counts as never committed. */
export interface CommitEvidence {
  readonly committed: readonly GenerationName[];
  readonly givenUp: readonly GenerationName[];
}

const FIRST = { number: 1, startedAtUnixMs: 0, hasServed: true };

/** The generations that have led to the cluster's current one, oldest first. */
export function lineageOf({ generation, beginnings = [], order }: ClusterHistory) {
  const named = [
    generation,
    order?.before?.generation,
    ...(order?.earlierIds ?? []).toReversed().map(parseGenerationId),
  ];
  const later = beginnings.map(({ generation: number, startedAtUnixMs, hasServed }) => ({
    number,
    startedAtUnixMs: startedAtUnixMs ?? named.find((one) => one?.number === number)?.startedAtUnixMs,
    hasServed,
  }));
  return [FIRST, ...later];
}

export function isAmong(generations: readonly GenerationName[], { number, startedAtUnixMs }: GenerationName): boolean {
  const startOf = (one: GenerationName) => one.startedAtUnixMs ?? startedAtUnixMs;
  return generations.some((one) => one.number === number && startOf(one) === (startedAtUnixMs ?? startOf(one)));
}

/** How the generation after this one began. Numbers may be skipped. undefined: it is the current one. */
export function beginningAfter({ beginnings = [] }: Pick<StoredCluster, 'beginnings'>, generation: number) {
  return beginnings.find((one) => one.generation > generation);
}

/**
 * When the first of these generations began that is later than the cluster's, and so another console's. null: none is.
 * While the cluster has an attempt of its own, later ids may be that attempt's.
 */
export function laterGenerationSince(cluster: StoredCluster, ids: readonly string[]): number | null {
  const later = cluster.order ? [] : ids.filter((id) => isLaterGeneration(id, generationIdOf(cluster)));
  return later.length === 0 ? null : Math.min(...later.map((id) => parseGenerationId(id).startedAtUnixMs));
}

/**
 * A console may die between a commit and its record, so the nodes' reports count too. They are not signed, so they
 * never count for an abandoned attempt: one host could otherwise make that attempt's record outrank all later ones.
 */
export function reportedCommits(clusters: readonly ClusterHistory[], samples: readonly Report[]): GenerationName[] {
  const abandoned = clusters.flatMap((one) => one.abandoned ?? []);
  return samples
    .filter(({ hasServed }) => hasServed)
    .map(({ generation: number = 1, generationStartedAtUnixMs: startedAtUnixMs }) => ({ number, startedAtUnixMs }))
    .filter((one) => !isAmong(abandoned, one));
}

export function commitEvidenceOf(clusters: readonly ClusterHistory[], samples: readonly Report[] = []): CommitEvidence {
  // A number alone cannot tell the attempts of two consoles apart.
  const reported = reportedCommits(clusters, samples).filter(({ startedAtUnixMs }) => startedAtUnixMs !== undefined);
  return {
    committed: [...clusters.flatMap(lineageOf).filter(({ hasServed }) => hasServed), ...reported],
    givenUp: clusters.flatMap(({ givenUp = [] }) => givenUp),
  };
}

/** The number of the newest of the cluster's own generations that has committed. `samples`: those of its members. */
export function committedGenerationOf(cluster: ClusterHistory, samples: readonly Report[] = []): number {
  const reported = reportedCommits([cluster], samples);
  return (lineageOf(cluster).findLast((one) => one.hasServed || isAmong(reported, one)) ?? FIRST).number;
}

function newestCommitted(cluster: ClusterHistory, { committed, givenUp }: CommitEvidence): GenerationName {
  return lineageOf(cluster).findLast((one) => isAmong(committed, one) && !isAmong(givenUp, one)) ?? FIRST;
}

export interface RankedRecord {
  readonly cluster: ClusterHistory;
  readonly sequence: number;
}

/** Positive if `one` is the newer record. The evidence must include both records. */
export function compareRecords(one: RankedRecord, other: RankedRecord, evidence: CommitEvidence): number {
  const [ours, theirs] = [newestCommitted(one.cluster, evidence), newestCommitted(other.cluster, evidence)];
  return isAmong([ours], theirs) ? one.sequence - other.sequence : compareGenerations(ours, theirs);
}

/** The record that ranks highest. Among equals, the one that most hosts have. undefined: there is none. */
export function newestRecordOf<Signed extends { readonly record: RankedRecord; readonly digest: string }>(
  records: readonly Signed[],
  evidence: CommitEvidence,
): Signed | undefined {
  const votes = ({ digest }: Signed) => records.filter((one) => one.digest === digest).length;
  return records.toSorted(
    (a, b) => compareRecords(b.record, a.record, evidence) || votes(b) - votes(a) || a.digest.localeCompare(b.digest),
  )[0];
}

/** Both have committed a generation that the other does not continue. Only a person can choose between them. */
export function areRivals(one: ClusterHistory, other: ClusterHistory, evidence: CommitEvidence): boolean {
  const continues = (cluster: ClusterHistory, earlier: ClusterHistory) =>
    isAmong(lineageOf(cluster), newestCommitted(earlier, evidence));
  return !continues(one, other) && !continues(other, one);
}

/** A former member that was left running, because another console's generation on it may have committed. */
export function isRunningRival(member: Pick<StoredMember, 'former'> | null): boolean {
  return member?.former?.isRival === true && !member.former.hasStoodDown;
}
