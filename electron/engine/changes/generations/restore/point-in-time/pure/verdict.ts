/** Decides whether a rehearsal that has restored some data counts as a success. */
import { formatDuration, roundDuration } from '../../../../../../../cluster-node/shared/contract/common/wording.ts';
import type { RestoreRehearsal } from '../../../../../../contract/changes/rehearsal.ts';
import type { ArchivePosition } from './replay-plan.ts';

/** An idle cluster archives a segment every ten minutes. The other five minutes allow for transfers and clock skew. */
const MAX_LAG_MS = 900_000;
const BACK_UP = 'Run a backup test, which takes a new backup, and rehearse again.';

export interface RehearsalClusterFacts {
  readonly generationId: string;
  /** null: no leader answers. */
  readonly revision: number | null;
  /** What each node reports as archived. `isForked`: the destination holds only a history that the cluster has discarded. */
  readonly archived: readonly {
    readonly destination: string | null;
    readonly revision: number;
    readonly isForked?: boolean;
  }[];
  /** The time between backups, or 0 if the log is archived too. */
  readonly intervalMs: number;
  /** The nodes report that backups or log archiving fail or are late. */
  readonly hasTrouble: boolean;
}

export interface RehearsalEvidence {
  readonly destination: string;
  readonly isDirectory: boolean;
  /** What was restored. */
  readonly point: ArchivePosition;
  readonly nowUnixMs: number;
  /** Warnings about files and hosts that could not be read. */
  readonly doubts: readonly string[];
  /** The names that each host sees. */
  readonly seen: readonly Record<'backups' | 'segments', readonly string[]>[];
  readonly hasOtherKey: boolean;
  /** null: this console does not know the cluster. */
  readonly cluster: RehearsalClusterFacts | null;
}

type Problem = RestoreRehearsal['problems'][number];

export function rehearsalVerdictOf(evidence: RehearsalEvidence): Pick<RestoreRehearsal, 'problems' | 'notes'> {
  const { destination, doubts, seen, hasOtherKey } = evidence;
  const problems = doubts.map(
    (message): Problem => ({
      kind: 'unusableFiles',
      message,
      nextStep: `Check the hosts' access to the destination. ${BACK_UP}`,
    }),
  );
  if (!overlap(seen.map(({ backups }) => backups)) || !overlap(seen.map(({ segments }) => segments)))
    problems.push({
      kind: 'notShared',
      message: `The hosts see different files in ${destination}, so those files may be lost with their host.`,
      nextStep: `Mount the same share there on every host, or use S3. ${BACK_UP}`,
    });
  if (hasOtherKey)
    problems.push({
      kind: 'otherKey',
      message: "The recovery point was not decrypted with the cluster's current encryption keys alone.",
      nextStep: `Specify a current secret key. ${BACK_UP}`,
    });
  const lag = lagOf(evidence);
  return { problems: lag ? [...problems, lag] : problems, notes: notesOf(evidence) };
}

/** One common file is enough, because files come and go while the hosts are asked. */
function overlap(lists: readonly (readonly string[])[]): boolean {
  const sets = lists.map((names) => new Set(names));
  return sets.every(({ size }) => size === 0) || (lists[0] ?? []).some((name) => sets.every((set) => set.has(name)));
}

function lagOf({ cluster, point, destination, nowUnixMs }: RehearsalEvidence): Problem | null {
  if (cluster === null) return null;
  if (cluster.generationId !== point.generationId) {
    const message = 'The recovery point is from another generation: the cluster has been restored or recovered.';
    return { kind: 'otherGeneration', message, nextStep: BACK_UP };
  }
  const missing = missingArchiveFilesProblem(cluster, { destination, point });
  if (missing !== null) return missing;
  if (cluster.revision !== null && cluster.revision <= point.revision) return null;
  const ageMs = nowUnixMs - point.atUnixMs;
  if (ageMs <= cluster.intervalMs + MAX_LAG_MS && !cluster.hasTrouble) return null;
  const since =
    cluster.revision === null
      ? 'no leader confirms that nothing was written since'
      : `the cluster has reached revision ${cluster.revision}`;
  return {
    kind: 'behind',
    message: `The recovery point is ${formatDuration(Math.max(1000, roundDuration(ageMs)))} old, and ${since}.`,
    nextStep: `Check the cluster's status. ${BACK_UP}`,
  };
}

function notesOf({ cluster, point, isDirectory, seen }: RehearsalEvidence): string[] {
  const notes: string[] = [];
  if (cluster === null || cluster.revision === null)
    notes.push('The result was not compared with a running cluster, so later writes may be missing.');
  else if (cluster.revision > point.revision)
    notes.push(`The cluster was at revision ${cluster.revision} when the rehearsal started.`);
  if (isDirectory && seen.length === 1)
    notes.push(
      'The directory was read from one machine only, which does not show that it would survive the loss of that machine.',
    );
  return notes;
}

/** null: the destination has all that the nodes have reported as archived there. */
export function missingArchiveFilesProblem(
  cluster: RehearsalClusterFacts,
  { destination, point }: Pick<RehearsalEvidence, 'destination' | 'point'>,
): Problem | null {
  const claims = cluster.archived.filter(
    (one) => destination === one.destination || destination.endsWith(`:${one.destination}`),
  );
  if (claims.some(({ isForked }) => isForked)) {
    const message = 'The destination ends in a history that the cluster has discarded, and lacks the current data.';
    return { kind: 'missingFiles', message, nextStep: BACK_UP };
  }
  const archived = Math.max(0, ...claims.map(({ revision }) => revision));
  if (archived > point.revision) {
    const message = `The nodes have archived revision ${archived}, but the destination ends at revision ${point.revision}.`;
    return { kind: 'missingFiles', message, nextStep: `Find out what removed the newest files. ${BACK_UP}` };
  }
  return null;
}
