/** Replays a destination's files up to a target. If a file turns out to be bad, the replay is replanned without it. */
import { join } from 'node:path';
import type { BackupMetadata } from '../../../../../../cluster-node/shared/contract/services/backups.ts';
import {
  discardedHistories,
  generationOfHistory,
  isSlotDiscarded,
} from '../../../../../../cluster-node/shared/contract/services/histories.ts';
import type {
  ReplayJob,
  ReplayOutcome,
  RestoreTarget,
  UnusableReplayFile,
} from '../../../../../../cluster-node/shared/contract/services/replay.ts';
import type { ListedSegment } from '../../../../../../cluster-node/shared/formats/segment-listing.ts';
import type { BackupManifest } from '../../../../../contract/changes/backup.ts';
import type { EngineResources } from '../../../../state/computer/resources.ts';
import { ageIdentityNeededError } from '../../../../backups/age.ts';
import { fetchSegments, fetchSnapshot, type ArchiveFetchProblem, type ArchiveFetchContext } from './fetch.ts';
import { unreadableLocationError, type WithBackupLocation, type StoredArchive } from './find-store.ts';
import { type ReplayPlan, planReplayTo } from './pure/replay-plan.ts';
import {
  type ArchiveFileDefect,
  noRestorePointError,
  timeNotRecordedError,
  describeArchiveFileDefect,
} from './refusals.ts';
import { type ReplayObserver, runReplay } from './replay-process.ts';

/** After this many unreadable files, the backup destination itself is failing. */
const MAX_UNREAD = 3;
const MAX_DOUBTS = 10;
const DISCARDED =
  'This point in time is in a history that the cluster discarded when it returned to an earlier state. The current history may have other data at the same revision.';

export type StoredArchiveFile = WithBackupLocation<BackupMetadata | ListedSegment>;
type LocatedPlan = ReplayPlan<WithBackupLocation<BackupMetadata>, WithBackupLocation<ListedSegment>>;
type SnapshotOf = (backup: WithBackupLocation<BackupMetadata>, to: string) => ReturnType<typeof fetchSnapshot>;
export type BackupDescription = Omit<BackupManifest, 'snapshotBytes' | 'snapshotSha256'>;

export interface ReplayResult {
  readonly description: BackupDescription;
  readonly keys: number;
  readonly route: LocatedPlan;
  readonly generationId: string;
  /** The cluster has discarded the restored writes in a fork. */
  readonly isDiscarded: boolean;
}

interface Order {
  readonly resources: EngineResources;
  readonly target: RestoreTarget;
  /** The snapshot file to write. */
  readonly to: string;
}

/** `trouble` null: the file is good, but not for this target. */
interface LeftOut {
  readonly kind: 'leaveOut';
  readonly file: StoredArchiveFile;
  readonly trouble: ArchiveFetchProblem | null;
}

interface Replayer<Outcome> {
  readonly snapshotOf: SnapshotOf;
  readonly run: (
    job: Pick<ReplayJob, 'snapshot' | 'files' | 'identity'>,
    watch: ReplayObserver,
  ) => Promise<Outcome | UnusableReplayFile>;
}

/** Throws FailureError `noSuchMoment`, `badBackup`, `badPiece`, `identityNeeded`, `folderNotRead`, `notReplayed`. */
export async function replayToTarget(
  all: StoredArchive,
  order: Order,
  work: ArchiveFetchContext,
): Promise<ReplayResult> {
  const { resources, target, to } = order;
  const wanted = { clusterName: all.clusterName, target };
  const leftOut = new Set<StoredArchiveFile>();
  /** Keyed by file name, because several hosts may list the same file. */
  const flaws = new Map<string, ArchiveFileDefect>();
  const unread = new Set<string>();
  // Cache the last backup, so that a bad segment does not cause another large download over a slow link.
  let last: { backup: StoredArchiveFile; content: ReturnType<typeof fetchSnapshot> } | undefined;
  const snapshotOf: SnapshotOf = (backup, to) =>
    (last = last?.backup === backup ? last : { backup, content: fetchSnapshot(backup, to, work) }).content;
  for (;;) {
    const kept = <T extends StoredArchiveFile>(files: readonly T[]) => files.filter((one) => !leftOut.has(one));
    const plan = planReplayTo(target, { all, usable: { backups: kept(all.backups), pieces: kept(all.pieces) } });
    if (plan.kind !== 'route') throw noRestorePointError(wanted, plan, [...flaws.values()]);
    const result = await runReplayPlan<Exclude<ReplayOutcome, UnusableReplayFile>>(
      plan,
      { snapshotOf, run: (job, watch) => runReplay(resources, { ...job, target, to }, watch) },
      work,
    );
    if (result.kind === 'notRecorded') throw timeNotRecordedError(wanted, result.revision);
    if (result.kind === 'reached') {
      const { slot, revision, pieces, revisionAtUnixMs, nodeVersion, definition } = result;
      const { clusterId, clusterName, nodeName, name: backup } = plan.backup;
      const isDiscarded = isSlotDiscarded({ ...plan.end, slot }, discardedHistories(all.backups));
      const doubts = [
        ...(isDiscarded ? [DISCARDED] : []),
        ...all.unknown,
        ...[...flaws.values()].map(
          (flaw) => `The point in time was reached although ${describeArchiveFileDefect(flaw)}.`,
        ),
      ];
      const madeAtUnixMs = target.kind === 'revision' ? revisionAtUnixMs : null;
      const createdAtUnixMs = target.kind === 'time' ? target.atUnixMs : (madeAtUnixMs ?? plan.end.atUnixMs);
      const replayed = { from: all.location, backup, pieces, revisionAtUnixMs, doubts: doubts.slice(0, MAX_DOUBTS) };
      const origin = { clusterId, clusterName, nodeName, nodeVersion, definition };
      const description = { formatVersion: 1, ...origin, slot, revision, createdAtUnixMs, replayed } as const;
      const generationId = generationOfHistory(plan.end.generationId, all.backups);
      return { description, keys: result.keys, route: plan, generationId, isDiscarded };
    }
    const { file, trouble } = result;
    leftOut.add(file);
    if (trouble === null) continue;
    if (trouble.isUnread && unread.add(file.name).size >= MAX_UNREAD)
      throw unreadableLocationError(file.place, trouble.reason);
    flaws.set(file.name, archiveFileDefectOf(file, trouble));
  }
}

export function archiveFileDefectOf(file: StoredArchiveFile, { reason }: ArchiveFetchProblem): ArchiveFileDefect {
  return {
    kind: 'lastSlot' in file ? 'badPiece' : 'badBackup',
    location: `${file.place.location}/${file.name}`,
    reason,
  };
}

/** Fetches a backup and its segments, and replays them. Throws FailureError `identityNeeded`, `notReplayed`. */
export async function runReplayPlan<Outcome extends { readonly kind: 'reached' | 'notRecorded' | 'loaded' }>(
  { backup, pieces }: Pick<LocatedPlan, 'backup' | 'pieces'>,
  { snapshotOf, run }: Replayer<Outcome>,
  work: ArchiveFetchContext,
): Promise<(Outcome & Pick<BackupManifest, 'nodeVersion' | 'definition'>) | LeftOut> {
  const { folder, identity, signal, show } = work;
  const encrypted = [backup, ...pieces].find(({ isEncrypted }) => isEncrypted);
  if (encrypted !== undefined && identity === '') throw ageIdentityNeededError(encrypted.name);
  const unreadable = pieces.find(({ flaw }) => flaw === 'unreadable');
  if (unreadable) return { kind: 'leaveOut', file: unreadable, trouble: { reason: 'permission denied' } };
  const snapshot = join(folder, 'snapshot');
  const content = await snapshotOf(backup, snapshot);
  if ('reason' in content) return { kind: 'leaveOut', file: backup, trouble: content };
  const files = await fetchSegments(pieces, work);
  if ('reason' in files) return { kind: 'leaveOut', file: pieces[files.index] ?? backup, trouble: files };
  const entries = (pieces.at(-1)?.lastSlot ?? content.slot) - content.slot;
  show(() => ({ text: 'loading the backup', fraction: null }));
  const onSlot = (slot: number) => {
    const done = slot - content.slot;
    const text = `replaying the log: ${done.toLocaleString('en-US')} of ${entries.toLocaleString('en-US')} entries`;
    show(() => ({ text, fraction: done / entries }));
  };
  const outcome = await run({ snapshot, files, identity }, { signal, onSlot });
  switch (outcome.kind) {
    case 'snapshotTooLate':
      return { kind: 'leaveOut', file: backup, trouble: null };
    case 'badSnapshot':
      return { kind: 'leaveOut', file: backup, trouble: { reason: outcome.reason } };
    case 'badPiece':
      return { kind: 'leaveOut', file: pieces[outcome.index] ?? backup, trouble: outcome };
    case 'notRecorded':
    case 'loaded':
    case 'reached':
      return 'nodeVersion' in content
        ? { ...outcome, nodeVersion: content.nodeVersion, definition: content.definition }
        : { ...outcome, nodeVersion: '' };
  }
}
