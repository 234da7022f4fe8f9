/** Explains why a restore point is unavailable, and names the available alternatives. */
import { firstRestorableUnixMs } from '../../../../../../cluster-node/shared/contract/services/periods.ts';
import type { RestoreTarget } from '../../../../../../cluster-node/shared/contract/services/replay.ts';
import { FailureError } from '../../../../state/failures/failure.ts';
import type { ArchivePosition, NoReplayPlan } from './pure/replay-plan.ts';
import { formatZonedTime } from '../../../../../shared/times.ts';

/** A file at the backup destination that cannot be used. */
export interface ArchiveFileDefect {
  readonly kind: 'badBackup' | 'badPiece';
  readonly location: string;
  readonly reason: string;
}

interface Wanted {
  readonly clusterName: string;
  readonly target: RestoreTarget;
}

const MAX_NAMED = 3;

const causes: Readonly<Record<NoReplayPlan['kind'], readonly [cause: string, advice?: string]>> = {
  beforeFirst: ['the destination has no backup from before that point'],
  afterLast: [
    'the archived log ends before that point',
    'The nodes did not confirm that nothing has changed since. If the cluster is running, try again in a minute.',
  ],
  logMissing: ['part of the archived log before that point is missing'],
  newGeneration: [
    'that point is between the last archived data of one generation and the first backup of the next',
    'If the backups had another destination at that time, specify that destination. Writes that were never archived may be in the data that a restore has set aside.',
  ],
  discarded: [
    "the cluster's current history is not archived at that revision, and a history that it has discarded may have other data there",
    'To restore from the discarded history, specify a time instead of a revision.',
  ],
  noLog: ['the destination has backups, but no archived log', 'The log is archived only while changes are recorded.'],
};

export function describeArchiveFileDefect({ kind, location, reason }: ArchiveFileDefect): string {
  return `the ${kind === 'badPiece' ? 'archived segment' : 'backup'} ${location} cannot be used: ${reason}`;
}

function describeTarget(target: RestoreTarget): string {
  if (target.kind === 'latest') return 'its latest point in time';
  return target.kind === 'time' ? formatZonedTime(target.atUnixMs) : `revision ${target.revision}`;
}

const describeMark = ({ revision, atUnixMs }: ArchivePosition) =>
  `revision ${revision}, as of ${formatZonedTime(atUnixMs)}`;

export function noRestorePointError(
  wanted: Wanted,
  { kind, before, after }: NoReplayPlan,
  flaws: readonly ArchiveFileDefect[],
): FailureError {
  const [cause, advice] = causes[kind];
  const more = flaws.length > MAX_NAMED ? [`and ${flaws.length - MAX_NAMED} more`] : [];
  const why =
    flaws.length === 0 ? cause : [...flaws.slice(-MAX_NAMED).map(describeArchiveFileDefect), ...more].join('; ');
  const near = [before, after].filter((mark) => mark !== null);
  const sentences = [
    `${wanted.clusterName} cannot be restored to ${describeTarget(wanted.target)}: ${why}.`,
    before && `The closest earlier restorable point is ${describeMark(before)}.`,
    after &&
      `The ${before ? 'next' : 'first'} restorable point is ${describeMark({ ...after, atUnixMs: firstRestorableUnixMs(after) })}.`,
    'Nothing was changed.',
  ];
  const remedies = [
    near.length === 0 ? 'Restore a backup from another location.' : 'Choose a restorable point.',
    flaws.length === 0 ? advice : 'Or put an intact copy of the file there, and run this again.',
  ];
  return new FailureError({
    kind: flaws.at(-1)?.kind ?? 'noSuchMoment',
    message: sentences.filter(Boolean).join(' '),
    nextStep: remedies.filter(Boolean).join(' '),
    remedies: near.map(({ revision }) => ({ kind: 'restoreRevision', revision })),
  });
}

/**
 * Replaces the advice to restore another revision. A rehearsal cannot choose a revision, and the operator needs a new
 * recovery point rather than a restore.
 */
export function withRehearsalAdvice(error: unknown): unknown {
  if (!(error instanceof FailureError) || !error.failure.remedies?.some(({ kind }) => kind === 'restoreRevision'))
    return error;
  const nextStep = 'Run a backup test, which takes a new backup, or put intact files back. Then rehearse again.';
  return new FailureError({ ...error.failure, nextStep, remedies: [] });
}

/**
 * For a revision that the cluster has but has not archived yet. The destination's revision with that number belongs to
 * a discarded history.
 */
export function notArchivedYetError({ clusterName, target }: Wanted): FailureError {
  const [cause, advice] = causes.discarded;
  return new FailureError({
    kind: 'noSuchMoment',
    message: `${clusterName} cannot be restored to ${describeTarget(target)}: ${cause}. Nothing was changed.`,
    nextStep: `Try again in a minute. ${advice}`,
  });
}

export function timeNotRecordedError({ clusterName, target }: Wanted, revision: number): FailureError {
  return new FailureError({
    kind: 'noSuchMoment',
    message: `${clusterName} cannot be restored to ${describeTarget(target)}: the times of the revisions around it are not recorded. The closest earlier restorable point is revision ${revision}. Nothing was changed.`,
    nextStep: 'Specify a revision instead of a time.',
    remedies: [{ kind: 'restoreRevision', revision }],
  });
}
