/** Takes backups of running clusters, as operations. */
import { readdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { formatBytes } from '../../../cluster-node/shared/contract/common/wording.ts';
import {
  type BackupManifest,
  type ListedBackup,
  takenBackupSchema,
  type BeginBackupRequest,
} from '../../contract/changes/backup.ts';
import type { Operation } from '../../contract/model/model.ts';
import type { LiveFleetContext } from '../monitoring/live/context.ts';
import { lostQuorumAdvice } from '../monitoring/status/lost-quorum.ts';
import { assessAttempt, awaitsCommit } from '../monitoring/status/unfinished-order.ts';
import { UNFINISHED_FILE_PATTERN } from '../state/computer/whole-file.ts';
import { FailureError, failureOf } from '../state/failures/failure.ts';
import { progressTimeoutsMs } from '../state/failures/limits.ts';
import { asNextStep } from '../state/failures/pure/advice.ts';
import type { StepProgressReporter } from '../state/operations/operations.ts';
import type { StoredCluster, StoredMember } from '../state/store/records.ts';
import { AGE_MAGIC, encrypterFor, type RecipientsOf } from './age.ts';
import { BACKUP_MAGIC_BYTES } from './backup-file.ts';
import { refuseExistingFile } from './backup-place.ts';
import { firstBytesOf } from './file-chunks.ts';
import { type BackupWriteOptions, takeBackup } from './take-backup.ts';
import { formatZonedTime } from '../../shared/times.ts';
import { definitionOfCluster } from './definition.ts';

const TAKEN = { kind: 'backup', schema: takenBackupSchema, limit: 100 };
const MAX_NAMED = 5;

/** Saves an earlier generation from the hosts' disks. `generation` null: the newest. `node`: only that node's data. */
export type SaveOldGeneration = (
  request: BackupWriteOptions & { cluster: StoredCluster; generation: number | null; node: string | null },
  at: { signal: AbortSignal; report: StepProgressReporter },
) => Promise<Taken>;

interface Taken {
  readonly made: BackupManifest;
  /** Warnings about data that may be missing from the backup. */
  readonly doubts: readonly string[];
}

export interface BackupDeps extends LiveFleetContext {
  /** `clusters/` implements this. */
  readonly fromDisks: SaveOldGeneration;
  readonly recipientsOf: RecipientsOf;
}

/**
 * Starts a backup. It changes nothing on hosts, so it may run beside another operation. Throws FailureError
 * `notFound`, `fileExists`, `refused`.
 */
export async function beginBackup(deps: BackupDeps, order: BeginBackupRequest): Promise<Operation> {
  const { clusterId, path, force, asKnownBy, generation, why } = order;
  const { store, operations, audit } = deps;
  const cluster = store.cluster(clusterId);
  // Checked before any data is sent, and again before the file is moved to its path.
  await refuseExistingFile(path, force);
  const recipients = order.recipients ?? [...(await deps.recipientsOf(cluster))];
  const isEncrypted = recipients.length > 0;
  if (isEncrypted) await encrypterFor(recipients);
  const kind = 'clusterBackup';
  const title = `Back up ${cluster.name}`;
  // Has no cluster id, because that would block other operations on the cluster.
  return operations.begin({ kind, title }, (run) => {
    const about = { operationId: run.operationId, kind, title, cluster: cluster.name, why, plan: null };
    return audit.of(about, async () => {
      let outcome = '';
      await run.step({ hostId: null, host: null, step: 'Back up' }, async (report) => {
        const { made, doubts } = await take(deps, { ...order, cluster, recipients }, { signal: run.signal, report });
        const unlisted = keepInList(deps, {
          ...made,
          path,
          isKnownOnly: asKnownBy !== null,
          ...(isEncrypted && { isEncrypted }),
        });
        const size = formatBytes(made.snapshotBytes);
        const left = describePartialBackups(await findPartialBackups(dirname(path)));
        const doubt =
          asKnownBy === null
            ? ''
            : ` It contains only the data known to ${made.nodeName}: later changes may be missing.`;
        outcome = `${generation === undefined ? '' : `Generation ${generation} of `}${cluster.name} up to revision ${made.revision} (slot ${made.slot}) was saved to ${path}${isEncrypted ? ', encrypted' : ''}: ${size}, SHA-256 of the snapshot ${made.snapshotSha256}.${isEncrypted ? ' Verifying or restoring it needs the secret key.' : ''}${doubt}${doubts.map((one) => ` ${one}`).join('')}${left}${unlisted}`;
        return { state: 'succeeded', detail: `from ${made.nodeName}, ${size}` };
      });
      return outcome;
    });
  });
}

async function take(
  deps: BackupDeps,
  order: BeginBackupRequest & { readonly cluster: StoredCluster; readonly recipients: string[] },
  at: Parameters<SaveOldGeneration>[1],
): Promise<Taken> {
  const { store, routes, nodes, clock, fromDisks } = deps;
  const { cluster, clusterId, asKnownBy, generation = null } = order;
  const file = { ...order, definition: await definitionOfCluster(deps, cluster), nowUnixMs: clock() };
  const node = asKnownBy === null ? null : store.getMember(asKnownBy);
  if (generation !== null || node?.former) return fromDisks({ ...file, generation, node: node?.name ?? null }, at);
  if (asKnownBy === null) await refuseBeforeCommit(deps, cluster, at.signal);
  const members = inOrder(deps, clusterId).filter(({ nodeId }) => asKnownBy === null || nodeId === asKnownBy);
  const request = {
    routes: await routes.asConsole(cluster, members),
    isKnownOnly: asKnownBy !== null,
    lastResort: () => lostQuorumAdvice(nodes.status(clusterId)),
  };
  return { made: await takeBackup({ ...file, ...request }, at), doubts: [] };
}

/** The nodes of an uncommitted generation send snapshots, but the acknowledged writes are in the data that they set aside. */
async function refuseBeforeCommit({ nodes }: BackupDeps, cluster: StoredCluster, signal: AbortSignal): Promise<void> {
  const { clusterId, name, order } = cluster;
  if (order === undefined) return;
  const wait = { clusterId, timeoutMs: progressTimeoutsMs.reports, signal };
  if (await nodes.observations.waitFor(() => (awaitsCommit(nodes.status(clusterId)) ? null : true), wait)) return;
  throw new FailureError({
    kind: 'unfinishedChange',
    message: `During a restore or recovery, the nodes of ${name} may lack acknowledged writes. No file was written.`,
    ...asNextStep(assessAttempt(nodes.status(clusterId))?.said ?? 'Run this again when that change has ended.'),
  });
}

/** Newest first. `clusterId` null: of all clusters, also of destroyed ones. */
export function listTakenBackups(deps: BackupDeps, clusterId: string | null): Promise<ListedBackup[]> {
  const taken = deps.store.findDocuments(TAKEN, (one) => clusterId === null || one.clusterId === clusterId);
  return Promise.all(
    taken.map(async (one) => {
      const file = await stat(one.path).catch(() => null);
      const isThere = file?.isFile() === true;
      return { ...one, isThere, ...(isThere && file.size <= one.snapshotBytes && { isCutOff: true }) };
    }),
  );
}

/**
 * Adds the backup to the list. A failure is only a warning, because the backup may have filled the disk but is itself
 * complete.
 */
function keepInList(deps: BackupDeps, taken: Omit<ListedBackup, 'isThere'>): string {
  try {
    deps.store.putDocument(TAKEN.kind, taken.path, takenBackupSchema.parse(taken));
    return '';
  } catch (error) {
    return ` It is missing from the list of backups: ${failureOf(error).message}`;
  }
}

/** Working followers come first, to spare the leader. */
function inOrder(deps: BackupDeps, clusterId: string): StoredMember[] {
  const { working, leader } = deps.nodes.status(clusterId);
  const rank = ({ memberSlot }: StoredMember) =>
    (working.includes(memberSlot) ? 0 : 2) + (leader?.memberSlot === memberSlot ? 1 : 0);
  return deps.store.listMembers(clusterId).toSorted((a, b) => rank(a) - rank(b));
}

interface PartialBackup {
  readonly path: string;
  readonly bytes: number;
  readonly writtenAtUnixMs: number;
}

/**
 * Finds unfinished backups of engines that were killed. They are reported but never removed, because a backup that
 * another console is writing now looks the same.
 * Sorted by path. Empty if the folder cannot be read. The backup itself then reports that.
 */
export async function findPartialBackups(folder: string): Promise<PartialBackup[]> {
  const names = await readdir(folder).catch(() => []);
  const found = await Promise.all(
    names.filter((name) => UNFINISHED_FILE_PATTERN.test(name)).map((name) => leftoverAt(join(folder, name))),
  );
  return found.flatMap((one) => one ?? []).toSorted((a, b) => (a.path < b.path ? -1 : 1));
}

/** null: it is not a backup, or was removed meanwhile. */
async function leftoverAt(path: string): Promise<PartialBackup | null> {
  try {
    const { size, mtimeMs } = await stat(path);
    return (await beginsAsBackup(path)) ? { path, bytes: size, writtenAtUnixMs: mtimeMs } : null;
  } catch {
    return null;
  }
}

/** Also true for an empty file. */
async function beginsAsBackup(path: string): Promise<boolean> {
  const head = await firstBytesOf(path, Math.max(BACKUP_MAGIC_BYTES.length, AGE_MAGIC.length));
  const beginsWith = (magic: Buffer) => head.subarray(0, magic.length).equals(magic);
  return head.length === 0 || beginsWith(BACKUP_MAGIC_BYTES) || beginsWith(AGE_MAGIC);
}

/** One or two sentences that start with a space. Empty if there are no leftovers. */
export function describePartialBackups(leftovers: readonly PartialBackup[]): string {
  if (leftovers.length === 0) return '';
  const shown = leftovers.slice(0, MAX_NAMED).map(({ path, bytes, writtenAtUnixMs }) => {
    return `${path} (${formatBytes(bytes)}, last written ${formatZonedTime(writtenAtUnixMs)})`;
  });
  const more = leftovers.length > MAX_NAMED ? ` and ${leftovers.length - MAX_NAMED} more` : '';
  return ` The same directory contains unfinished backups: ${shown.join(', ')}${more}. Remove them unless another console is writing them now.`;
}
