/** Says why a moment cannot be restored, and which one can. */
import { firstSecondOf } from '../../../../../cluster-node/shared/contract/services/periods.ts';
import type { RestoreTarget } from '../../../../../cluster-node/shared/contract/services/replay.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { utcTime } from '../../../state/failures/pure/wording.ts';
import type { Mark, NoRoute } from './pure/route.ts';

/** A file of the store that cannot be used. */
export interface Flaw {
  readonly kind: 'badBackup' | 'badPiece';
  readonly location: string;
  readonly reason: string;
}

interface Wanted {
  readonly clusterName: string;
  readonly target: RestoreTarget;
}

const NAMED_AT_MOST = 3;

const causes: Readonly<Record<NoRoute['kind'], readonly [cause: string, advice?: string]>> = {
  beforeFirst: ['the store has no backup from before it'],
  afterLast: [
    'the log in the store ends before it',
    'The nodes did not confirm that nothing has changed since. If the cluster is running, try again in a minute.',
  ],
  logMissing: ['a part of the log before it is missing in the store'],
  newGeneration: [
    'it lies after all that the store has of one generation, and before the first backup of the next',
    'If the backups had another store then, give that one. Writes that never reached a store may be in the data that a restore has set aside.',
  ],
  noLog: ['the store has its backups, but no log', 'The log follows them only while changes are recorded.'],
};

export function sayFlaw({ kind, location, reason }: Flaw): string {
  return `the ${kind === 'badPiece' ? 'piece' : 'backup'} ${location} cannot be used: ${reason}`;
}

function sayTarget(target: RestoreTarget): string {
  if (target.kind === 'latest') return 'its latest moment';
  return target.kind === 'time' ? utcTime(target.atUnixMs) : `revision ${target.revision}`;
}

const sayMark = ({ revision, atUnixMs }: Mark) => `revision ${revision}, as of ${utcTime(atUnixMs)}`;

export function noSuchMoment(wanted: Wanted, { kind, before, after }: NoRoute, flaws: readonly Flaw[]): FailureError {
  const [cause, advice] = causes[kind];
  const more = flaws.length > NAMED_AT_MOST ? [`and ${flaws.length - NAMED_AT_MOST} more`] : [];
  const why = flaws.length === 0 ? cause : [...flaws.slice(-NAMED_AT_MOST).map(sayFlaw), ...more].join('; ');
  const near = [before, after].filter((mark) => mark !== null);
  const sentences = [
    `${wanted.clusterName} cannot be restored to ${sayTarget(wanted.target)}: ${why}.`,
    before && `The last good moment before it is ${sayMark(before)}.`,
    after &&
      `The ${before ? 'next' : 'first'} good moment is ${sayMark({ ...after, atUnixMs: firstSecondOf(after) })}.`,
    'Nothing was changed.',
  ];
  const ways = [
    near.length === 0 ? 'Restore a backup from another place.' : 'Restore a good moment.',
    flaws.length === 0 ? advice : 'Or put an intact copy of the file there, and run this again.',
  ];
  return new FailureError({
    kind: flaws.at(-1)?.kind ?? 'noSuchMoment',
    message: sentences.filter(Boolean).join(' '),
    nextStep: ways.filter(Boolean).join(' '),
    remedies: near.map(({ revision }) => ({ kind: 'restoreRevision', revision })),
  });
}

/** A rehearsal has no choice of revision, and the operator needs a new recovery point rather than a restore. */
export function withRehearsalAdvice(error: unknown): unknown {
  if (!(error instanceof FailureError) || !error.failure.remedies?.some(({ kind }) => kind === 'restoreRevision'))
    return error;
  const nextStep = 'Test the backups, which takes a new one, or put intact files back. Then rehearse again.';
  return new FailureError({ ...error.failure, nextStep, remedies: [] });
}

export function notRecorded({ clusterName, target }: Wanted, revision: number): FailureError {
  return new FailureError({
    kind: 'noSuchMoment',
    message: `${clusterName} cannot be restored to ${sayTarget(target)}: the times of the revisions around it are not recorded. The last good moment before it is revision ${revision}. Nothing was changed.`,
    nextStep: 'Give a revision instead of a time.',
    remedies: [{ kind: 'restoreRevision', revision }],
  });
}
