/** Selects the backup and the archived segments of one cluster that lead to a restore target. */

import {
  compareGenerations,
  parseGenerationId,
} from '../../../../../../../cluster-node/shared/contract/cluster/generation.ts';
import type { BackupMetadata } from '../../../../../../../cluster-node/shared/contract/services/backups.ts';
import {
  currentHistoryIdOf,
  discardedHistories,
  historyForksIn,
  generationOfHistory,
} from '../../../../../../../cluster-node/shared/contract/services/histories.ts';
import { segmentChainAfter } from '../../../../../../../cluster-node/shared/contract/services/periods.ts';
import type { ArchivedSegment } from '../../../../../../../cluster-node/shared/contract/services/segments.ts';
import {
  MAX_REPLAY_CLOCK_SKEW_MS,
  type RestoreTarget,
} from '../../../../../../../cluster-node/shared/contract/services/replay.ts';

/** A write is timestamped on arrival, and may be chosen up to this much later. */
export const MAX_WRITE_IN_FLIGHT_MS = 10_000;

type Note = Pick<
  BackupMetadata,
  'name' | 'createdAtUnixMs' | 'revision' | 'slot' | 'checksum' | 'generationId' | 'fork'
>;

export interface ArchiveContents<B extends Note = Note, P extends ArchivedSegment = ArchivedSegment> {
  readonly backups: readonly B[];
  readonly pieces: readonly P[];
}

/** The position that a log had reached at some time. Each backup and each archived segment records such a position. */
export interface ArchivePosition {
  /** After a fork, the ID of the history. */
  readonly generationId: string;
  readonly atUnixMs: number;
  readonly revision: number;
  readonly slot: number;
}

export interface ReplayPlan<B, P> {
  readonly kind: 'route';
  readonly backup: B;
  readonly pieces: readonly P[];
  /** The first archive position at or after the target. */
  readonly end: ArchivePosition;
}

export interface NoReplayPlan {
  readonly kind: 'beforeFirst' | 'afterLast' | 'logMissing' | 'newGeneration' | 'noLog' | 'discarded';
  /** The nearest available restore points. */
  readonly before: ArchivePosition | null;
  readonly after: ArchivePosition | null;
}

/** A backup whose position in the log was not recorded counts as a generation of its own, which no segment continues. */
export function positionOfBackup({
  name,
  generationId = name,
  createdAtUnixMs,
  revision,
  slot = 0,
}: Note): ArchivePosition {
  return { generationId, atUnixMs: createdAtUnixMs, revision, slot };
}

export function positionOfSegment({ generationId, untilUnixMs, revision, lastSlot }: ArchivedSegment): ArchivePosition {
  return { generationId, atUnixMs: untilUnixMs, revision, slot: lastSlot };
}

const inLog = (a: ArchivePosition, b: ArchivePosition) => a.slot - b.slot || a.atUnixMs - b.atUnixMs;

/** In the order of the log. */
export function archivePositionsOf({ backups, pieces }: ArchiveContents): ArchivePosition[] {
  return [...backups.map(positionOfBackup), ...pieces.map(positionOfSegment)].sort(inLog);
}

/** Negative: the position is before the target. */
function compared(mark: ArchivePosition, target: RestoreTarget): number {
  if (target.kind === 'latest') return -1;
  return target.kind === 'time' ? mark.atUnixMs - target.atUnixMs : mark.revision - target.revision;
}

function includes(marks: readonly ArchivePosition[], target: RestoreTarget): boolean {
  return marks.some((mark) => compared(mark, target) <= 0) && marks.some((mark) => compared(mark, target) >= 0);
}

/**
 * The histories that a target does not refer to. A time refers to the history that was serving then. A revision refers
 * to the current history, unless that history has not reached the revision.
 */
function otherHistories(target: RestoreTarget, holdings: ArchiveContents): Set<string> {
  const { backups } = holdings;
  if (target.kind === 'time') {
    const later = [...historyForksIn(backups)].filter(([, { discarded }]) => target.atUnixMs <= discarded.untilUnixMs);
    return new Set(later.map(([historyId]) => historyId));
  }
  const isReplaced = (historyId: string) => {
    const current = currentHistoryIdOf(generationOfHistory(historyId, backups), backups);
    const reaches = (file: Note | ArchivedSegment) =>
      file.generationId === current && (target.kind === 'latest' || file.revision >= target.revision);
    return backups.some(reaches) || holdings.pieces.some(reaches);
  };
  return new Set([...discardedHistories(backups).keys()].filter(isReplaced));
}

function without<B extends Note, P extends ArchivedSegment>(
  histories: ReadonlySet<string>,
  holdings: ArchiveContents<B, P>,
) {
  const isKept = ({ generationId = '' }: Note | ArchivedSegment) => !histories.has(generationId);
  return { backups: holdings.backups.filter(isKept), pieces: holdings.pieces.filter(isKept) };
}

/** The positions of the generation that served at the target, in log order. Empty: no such generation is known. */
export function generationPositionsAt(target: RestoreTarget, holdings: ArchiveContents): ArchivePosition[] {
  const marks = archivePositionsOf(without(otherHistories(target, holdings), holdings));
  const lastUnixMs = marks.reduce((last, { atUnixMs }) => Math.max(last, atUnixMs), 0);
  // An abandoned generation has a higher number but accepted no writes, and its predecessor continued.
  const mayBeLatest = (own: ArchivePosition[]) =>
    own[0]?.slot !== own.at(-1)?.slot || own.some(({ atUnixMs }) => atUnixMs === lastUnixMs);
  const generations = [...Map.groupBy(marks, ({ generationId }) => generationId)]
    .filter(([, own]) => (target.kind === 'latest' ? mayBeLatest(own) : includes(own, target)))
    .map(([id, own]) => ({ ...parseGenerationId(id), own, lastUnixMs: own.at(-1)?.atUnixMs ?? 0 }));
  // A lost majority may have kept running during its recovery, but the recovered generation supersedes it.
  generations.sort((a, b) => compareGenerations(a, b) || a.lastUnixMs - b.lastUnixMs);
  return generations.at(-1)?.own ?? [];
}

/** `usable` is `all` without the bad files. Bad files still help to identify the target's generation and slot. */
export function planReplayTo<B extends Note, P extends ArchivedSegment>(
  target: RestoreTarget,
  { all, usable }: { readonly all: ArchiveContents; readonly usable: ArchiveContents<B, P> },
): ReplayPlan<B, P> | NoReplayPlan {
  const marks = generationPositionsAt(target, all);
  const end =
    target.kind === 'latest' ? marks.at(-1) : possibleEnds(target, marks).find((mark) => compared(mark, target) >= 0);
  if (end === undefined) return noRoute(target, { all, usable });
  // Prefer an earlier backup: one at exactly this revision may be hours newer, with different users, roles and leases.
  const before = target.kind === 'revision' ? { ...target, revision: target.revision - 1 } : target;
  for (const backup of new Set([before, target].map((upTo) => baseOf(upTo, end.generationId, usable)))) {
    const pieces = backup && segmentsTo({ target, end }, backup, usable.pieces);
    if (pieces) return { kind: 'route', backup, pieces, end };
  }
  return noRoute(target, { all, usable });
}

/**
 * For a time target, drops positions that are dated later than their successors. Such a timestamp was in the future, so
 * the position does not include all writes up to that time.
 */
function possibleEnds(target: RestoreTarget, marks: readonly ArchivePosition[]): ArchivePosition[] {
  let earliestUnixMs = Infinity;
  const isDatedRight = ({ atUnixMs }: ArchivePosition) =>
    atUnixMs <= (earliestUnixMs = Math.min(earliestUnixMs, atUnixMs)) + MAX_REPLAY_CLOCK_SKEW_MS;
  return marks
    .toReversed()
    .filter((mark) => target.kind !== 'time' || isDatedRight(mark))
    .toReversed();
}

/** null: the segments do not reach the target. */
function segmentsTo<P extends ArchivedSegment>(
  { target, end }: { target: RestoreTarget; end: ArchivePosition },
  backup: Note,
  segments: readonly P[],
): P[] | null {
  const row = segmentChainAfter(backup, segments);
  const start = positionOfBackup(backup);
  const isEnough = (mark: ArchivePosition) =>
    target.kind === 'revision' ? compared(mark, target) >= 0 : mark.slot >= end.slot;
  const steps = [start, ...row.map(positionOfSegment)];
  const needed = steps.findIndex(isEnough);
  if (needed === -1) return null;
  const settledAt = target.kind === 'time' ? target.atUnixMs + MAX_WRITE_IN_FLIGHT_MS : 0;
  const settled = steps.findIndex((mark, at) => at >= needed && mark.atUnixMs >= settledAt);
  // An idle cluster archives many segments without new entries.
  const hasNews = (segment: ArchivedSegment, at: number) => segment.lastSlot > (steps[at]?.slot ?? 0);
  return row.slice(0, settled === -1 ? undefined : settled).filter(hasNews);
}

/** The newest backup at or before the target. An older backup would not help: it needs the same segments and more. */
function baseOf<B extends Note>(
  target: RestoreTarget,
  generationId: string,
  { backups }: ArchiveContents<B>,
): B | undefined {
  return backups
    .filter(
      (one) => positionOfBackup(one).generationId === generationId && compared(positionOfBackup(one), target) <= 0,
    )
    .sort((a, b) => inLog(positionOfBackup(b), positionOfBackup(a)))[0];
}

function noRoute(target: RestoreTarget, holdings: Record<'all' | 'usable', ArchiveContents>): NoReplayPlan {
  const others = otherHistories(target, holdings.all);
  const [all, usable] = [without(others, holdings.all), without(others, holdings.usable)];
  const starts = usable.backups.map(positionOfBackup);
  const ends = [...new Set(starts.map(({ generationId }) => generationId))].flatMap((generationId) => {
    const base = baseOf(target, generationId, usable);
    const last = base && segmentChainAfter(base, usable.pieces).at(-1);
    return last ? positionOfSegment(last) : base ? positionOfBackup(base) : [];
  });
  const inOrder = (a: ArchivePosition, b: ArchivePosition) =>
    target.kind === 'revision' ? a.revision - b.revision : a.atUnixMs - b.atUnixMs;
  const before =
    ends
      .filter((mark) => compared(mark, target) < 0)
      .sort(inOrder)
      .at(-1) ?? null;
  const after = starts.filter((mark) => compared(mark, target) > 0).sort(inOrder)[0] ?? null;
  const isInGeneration = generationPositionsAt(target, all).some(
    ({ generationId }) => generationId === before?.generationId,
  );
  const hasLater =
    target.kind === 'latest' ||
    after !== null ||
    all.pieces.some((segment) => compared(positionOfSegment(segment), target) >= 0);
  const isIn = (historyId: string) => {
    const own = archivePositionsOf(holdings.all).filter(({ generationId }) => generationId === historyId);
    return includes(own, target);
  };
  if (target.kind === 'revision' && [...others].some(isIn)) return { kind: 'discarded', before, after };
  if (before === null) return { kind: 'beforeFirst', before, after };
  if (all.pieces.length === 0) return { kind: 'noLog', before, after };
  return { kind: isInGeneration ? 'logMissing' : hasLater ? 'newGeneration' : 'afterLast', before, after };
}
