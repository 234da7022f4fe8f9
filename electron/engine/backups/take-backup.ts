/**
 * Takes a backup from one node of a running cluster. It contains everything that was acknowledged before it began. Only
 * the owner can read the file. It is written under a temporary name, and renamed after the node's digest was verified
 * and everything is on disk. If the transfer fails, the temporary file is removed.
 */
import { snapshotSizeIn, snapshotSlotIn } from '../../../cluster-node/shared/contract/cluster/snapshot-preamble.ts';
import type { BackupManifest } from '../../contract/changes/backup.ts';
import { NO_NODE_RESPONSE_ADVICE, EtcdCallError } from '../hosts/etcd/call-error.ts';
import { EtcdClient } from '../hosts/etcd/client.ts';
import type { MemberRoute } from '../hosts/registry/client-routes.ts';
import { FailureError, failureOf } from '../state/failures/failure.ts';
import { type Advice, advice, asNextStep } from '../state/failures/pure/advice.ts';
import type { StepProgressReporter } from '../state/operations/operations.ts';
import { createTransferReporter } from '../state/operations/transfer.ts';
import type { StoredCluster, StoredMember } from '../state/store/records.ts';
import { createEncryptingSink } from './age.ts';
import { BackupWriter } from './backup-file.ts';
import { writeErrorHandler, writeBackupFile } from './backup-place.ts';

export interface BackupRequest {
  readonly cluster: Pick<StoredCluster, 'clusterId' | 'name' | 'releaseVersion'>;
  /** In the order in which they are tried, until one gives a backup. */
  readonly routes: readonly MemberRoute[];
  readonly path: string;
  /** Replace an existing file. */
  readonly force: boolean;
  /** Back up the node's local data, without confirming with a majority that it is current. */
  readonly isKnownOnly?: boolean;
  /** Public keys of age. */
  readonly recipients?: readonly string[];
  /** Called after a failure. Returns advice for a cluster that will never have a majority again, or null. */
  readonly lastResort?: () => Advice | null;
  readonly definition?: BackupManifest['definition'];
  readonly nowUnixMs: number;
}

/** The stream ends with the SHA-256 digest of everything before it. */
const DIGEST_BYTES = 32;
const TIMEOUTS = { callMs: 10_000, connectMs: 5000, isPatient: true };

/** Throws FailureError `fileExists`, `fileNotWritten`, `backupFailed`. */
export async function takeBackup(
  request: BackupRequest,
  { signal, report }: { signal: AbortSignal; report: StepProgressReporter },
): Promise<BackupManifest> {
  const failures: string[] = [];
  let isOnlySilence = true;
  const reached = new Set<StoredMember>();
  for (const route of request.routes) {
    const { member } = route;
    if (reached.has(member)) continue;
    signal.throwIfAborted();
    try {
      return await takeFrom(route, request, { signal, report });
    } catch (error) {
      signal.throwIfAborted();
      if (error instanceof FailureError) throw error;
      if (!(error instanceof EtcdCallError && error.kind === 'notSent')) reached.add(member);
      isOnlySilence &&= error instanceof EtcdCallError && error.isSilence;
      failures.push(`${member.name}: ${failureOf(error).message}`);
    }
  }
  const check = advice(
    isOnlySilence
      ? `${NO_NODE_RESPONSE_ADVICE} Then run this again.`
      : 'Check that a majority of the nodes are working and that this computer can reach their client ports or their hosts. Then run this again.',
    { kind: 'showStatus', cluster: request.cluster.name },
  );
  const lastResort = request.lastResort?.() ?? null;
  const nodeErrors = `${failures.join('; ')}.`;
  throw new FailureError({
    kind: 'backupFailed',
    message: `No node of ${request.cluster.name} returned a complete snapshot. ${nodeErrors} No file was written.`,
    nodeErrors,
    ...(lastResort === null ? asNextStep(check) : asNextStep(check, lastResort)),
  });
}

async function takeFrom(
  route: MemberRoute,
  request: BackupRequest,
  at: { signal: AbortSignal; report: StepProgressReporter },
): Promise<BackupManifest> {
  const client = new EtcdClient(route, TIMEOUTS);
  const stop = () => client.close();
  at.signal.addEventListener('abort', stop);
  try {
    return await writeBackup(request, async (writer) => ({
      ...(await receive(client, writer, { request, report: at.report })),
      nodeName: route.member.name,
    }));
  } finally {
    at.signal.removeEventListener('abort', stop);
    client.close();
  }
}

export type BackupWriteOptions = Pick<
  BackupRequest,
  'cluster' | 'path' | 'force' | 'recipients' | 'definition' | 'nowUnixMs'
>;

/** `fill` writes the snapshot and returns its description. The file is created atomically. */
export async function writeBackup(
  { cluster, path, force, recipients = [], definition, nowUnixMs }: BackupWriteOptions,
  fill: (
    writer: Pick<BackupWriter, 'add' | 'hashSoFar'>,
  ) => Promise<Pick<BackupManifest, 'nodeName' | 'slot' | 'revision'>>,
): Promise<BackupManifest> {
  return await writeBackupFile(path, force, async (file) => {
    const writer = new BackupWriter(
      file,
      recipients.length === 0 ? undefined : await createEncryptingSink(file, recipients),
    );
    const { nodeName, slot, revision } = await fill({
      add: (bytes) => writer.add(bytes).catch(writeErrorHandler(path)),
      hashSoFar: () => writer.hashSoFar(),
    });
    return await writer
      .finish({
        formatVersion: 1,
        clusterId: cluster.clusterId,
        clusterName: cluster.name,
        nodeName,
        nodeVersion: cluster.releaseVersion,
        slot,
        revision,
        createdAtUnixMs: nowUnixMs,
        definition,
      })
      .catch(writeErrorHandler(path));
  });
}

/** The digest at the end of the stream verifies the snapshot, but is not part of it. */
async function receive(
  client: EtcdClient,
  writer: Pick<BackupWriter, 'add' | 'hashSoFar'>,
  { request, report }: { request: BackupRequest; report: StepProgressReporter },
): Promise<Pick<BackupManifest, 'slot' | 'revision'>> {
  const tell = createTransferReporter(report);
  let slot: number | null = null;
  let aboutBytes: number | null = null;
  const beginning: Uint8Array[] = [];
  let revision = 0;
  let received = 0;
  let isWhole = false;
  let proof = Buffer.alloc(0);
  for await (const { header, blob, remainingBytes } of client.snapshot({ isKnownOnly: request.isKnownOnly ?? false })) {
    if (isWhole) {
      proof = Buffer.concat([proof, blob]);
      continue;
    }
    slot ??= snapshotSlotIn(blob);
    if (slot === null) throw new Error('its data does not begin like a snapshot');
    // The snapshot's size is known only after the second chunk.
    if (beginning.length < 2) {
      beginning.push(blob);
      aboutBytes = snapshotSizeIn(Buffer.concat(beginning));
    }
    revision = Number(header?.revision ?? 0n);
    await writer.add(blob);
    received += blob.length;
    tell({ sentBytes: received, totalBytes: aboutBytes, isAbout: true });
    isWhole = remainingBytes > 0n;
  }
  if (slot === null || proof.length < DIGEST_BYTES)
    throw new Error(`the transfer was interrupted after ${received} bytes`);
  const digest = writer.hashSoFar().update(proof.subarray(0, -DIGEST_BYTES));
  if (!digest.digest().equals(proof.subarray(-DIGEST_BYTES)))
    throw new Error('the received data does not match the SHA-256 at its end');
  return { slot, revision };
}
