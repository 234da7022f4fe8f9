/** Decides the next archiving step, and which node takes it. Pure: each node computes this from all nodes' reports. */
import type {
  LogPoint,
  ArchivingProgress,
  ArchiverState,
  ArchiveHeads,
} from '../../shared/contract/services/archiving.ts';
import { compareFollowersFirst } from './peer-states.ts';

/** Half of the minute by which the archive may lag. The rest is for the transfer, and for another node to take over. */
export const ARCHIVE_INTERVAL_MS = 30_000;
/** How often an idle cluster records that nothing was written, and any cluster checks that the archive still exists. */
export const IDLE_ARCHIVE_INTERVAL_MS = 600_000;
const RETRY_MS = 10_000;
/** Each attempt briefly pauses its node. So while the destination is unreachable, the leader tries only this often. */
const LEADER_REST_MS = 300_000;
const FIRST_BACKOFF_MS = 120_000;

export interface ArchiverPeer extends ArchiverState {
  readonly memberSlot: number;
}

export interface ArchivingState {
  /** This node, and the others that it hears and that have the same duties. */
  readonly archivers: readonly ArchiverPeer[];
  readonly progress: ArchivingProgress | null;
  readonly nowUnixMs: number;
}

/** Also true after the clock was set back. */
const hasPassed = (ms: number, sinceUnixMs: number, nowUnixMs: number) => Math.abs(nowUnixMs - sinceUnixMs) >= ms;

/** The latest point that can be restored from the backup destination. */
export function latestRestorablePoint({ backup, log }: ArchiveHeads): LogPoint | null {
  if (backup === null || log === null) return backup;
  return (log.slot - backup.slot || log.untilUnixMs - backup.untilUnixMs) >= 0 ? log : backup;
}

/**
 * The next segment starts at the last segment's end or, if no node still has the log from there, at the oldest backup
 * that a node's log continues. null: neither is possible.
 */
export function nextSegmentStart(
  { backup, log, earlier = [] }: ArchiveHeads,
  archivers: readonly ArchiverPeer[],
): LogPoint | null {
  if (backup === null) return null;
  const holders = archivers.some(({ isAble }) => isAble) ? archivers.filter(({ isAble }) => isAble) : archivers;
  const isHeld = (point: LogPoint | null) => point !== null && holders.some((one) => one.firstSlot <= point.slot + 1);
  return [log, ...earlier, backup].find(isHeld) ?? null;
}

/** Followers are preferred to the leader, which is busier. Nodes whose attempts failed come last, in rotation. */
export function preferredArchiver({ archivers, progress }: ArchivingState): ArchiverPeer | undefined {
  const from = progress && nextSegmentStart(progress, archivers);
  const placeOf = ({ failure, leads }: ArchiverPeer) => (failure ? failure.atUnixMs + (leads ? LEADER_REST_MS : 0) : 0);
  return archivers
    .filter(({ isAble, firstSlot }) => isAble && (from === null || firstSlot <= from.slot + 1))
    .sort((a, b) => placeOf(a) - placeOf(b) || compareFollowersFirst(a, b))[0];
}

export function lastArchivedUnixMs(archivers: readonly ArchiverPeer[]): number {
  return Math.max(0, ...archivers.map(({ sentUnixMs }) => sentUnixMs));
}

export function lastArchiverFailure(archivers: readonly ArchiverPeer[]): ArchiverPeer['failure'] {
  return archivers.flatMap(({ failure }) => failure ?? []).sort((a, b) => b.atUnixMs - a.atUnixMs)[0] ?? null;
}

export type ArchiverStep = { readonly kind: 'list' } | { readonly kind: 'send'; readonly after: LogPoint };

/** `fullAtSlot`: where this node has ended a segment because of its size. */
export function nextArchiverStep(
  situation: ArchivingState,
  own: { readonly memberSlot: number; readonly appliedUpTo: number; readonly fullAtSlot: number },
): ArchiverStep | null {
  const { archivers, progress, nowUnixMs } = situation;
  const first = preferredArchiver(situation);
  if (first?.memberSlot !== own.memberSlot || archivers.some(({ isBusy }) => isBusy)) return null;
  const failure = lastArchiverFailure(archivers);
  if (first.failure !== null && !hasPassed(RETRY_MS, failure?.atUnixMs ?? 0, nowUnixMs)) return null;
  if (progress === null) return { kind: 'list' };
  const { listed, version, misses } = progress;
  const after = nextSegmentStart(progress, archivers);
  // List the destination after a failure: the segment may have arrived anyway, and a listing is a cheaper test of whether
  // the destination is back.
  const isInDoubt = archivers.some((one) => one.failure !== null && one.failure.version >= version);
  const isOutdated =
    lastArchivedUnixMs(archivers) > listed.sentUnixMs ||
    hasPassed(IDLE_ARCHIVE_INTERVAL_MS, listed.atUnixMs, nowUnixMs);
  if (isInDoubt || isOutdated || (after === null && misses === 0)) return { kind: 'list' };
  if (after === null) return null;
  const everyMs = own.appliedUpTo > after.slot ? ARCHIVE_INTERVAL_MS : IDLE_ARCHIVE_INTERVAL_MS;
  const isDue =
    after !== progress.log || own.fullAtSlot > after.slot || hasPassed(everyMs, after.untilUnixMs, nowUnixMs);
  return isDue ? { kind: 'send', after } : null;
}

/**
 * If a new backup is needed now, returns the time that it must be newer than: the log cannot continue any backup up to
 * that time. If new backups do not help, for example because the log grows faster than it is archived, the wait doubles
 * each time.
 */
export function backupNeededAfterUnixMs({ archivers, progress, nowUnixMs }: ArchivingState): number | null {
  if (progress === null || progress.misses === 0 || nextSegmentStart(progress, archivers) !== null) return null;
  const { sentUnixMs } = progress.listed;
  const waitMs = progress.misses === 1 ? 0 : FIRST_BACKOFF_MS * 2 ** (progress.misses - 2);
  return hasPassed(waitMs, sentUnixMs, nowUnixMs) ? sentUnixMs : null;
}
