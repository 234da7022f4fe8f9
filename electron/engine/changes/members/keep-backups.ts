/** Copies backups to the remaining nodes before a node's files are deleted. */
import { hash } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pluralize } from '../../../../cluster-node/shared/contract/common/wording.ts';
import {
  BACKUP_COPIES,
  BACKUP_METADATA_SUFFIX,
  type BackupMetadata,
} from '../../../../cluster-node/shared/contract/services/backups.ts';
import { checkFetchedBackup } from '../../backups/fetched.ts';
import { type BackupLocation, firstThatWorks } from '../../backups/places.ts';
import { errorReasonOf, listBackupsPerLocation, nodeBackupFolder } from '../../backups/scheduled.ts';
import { loginForInstallMode } from '../../hosts/port/host-port.ts';
import { fileSystemScript } from '../../hosts/port/probes.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { StoredMember } from '../../state/store/records.ts';
import type { ClusterStepContext } from '../install/cluster/rollout.ts';
import { stepNameOnHost } from '../install/host/host-apply.ts';
import { parentPathOf } from '../install/plan/observed-host.ts';
import { isRiskAccepted } from '../runner/risks.ts';

const ASK_AGAIN_MS = 3000;
/** Besides the backup, a node's disk must have room for this many snapshots, as when the node copies it itself. */
const SNAPSHOTS_FOR_LOG = 3;

interface Holder {
  readonly member: StoredMember;
  readonly path: string;
  readonly location: BackupLocation;
  readonly notes: BackupMetadata[];
}

/** The preview's line. */
export function describeKeepingBackups({ name }: StoredMember): string {
  return `copy each backup of ${name} to other nodes, until two of them have it`;
}

/** Throws FailureError `lossNotAccepted` if the last copy of a backup would be deleted. */
export async function keepBackupsOf(work: ClusterStepContext, leaving: StoredMember): Promise<void> {
  const [from] = await listHolders(work, [leaving]);
  if (from?.notes.length === 0) return;
  const { deps, cluster, run } = work;
  const { voters } = deps.nodes.status(cluster.clusterId);
  const staying = deps.store
    .listMembers(cluster.clusterId)
    .filter(({ nodeId, memberSlot }) => nodeId !== leaving.nodeId && voters.includes(memberSlot));
  const holders = await listHolders(work, staying);
  if (from === undefined) {
    // A failing disk is an ordinary reason to replace a node, and its backups have second copies.
    if (cluster.settings?.backupEveryMs === undefined || holders.some(({ notes }) => notes.length > 0)) return;
    return refuseLoss(work, leaving, `The backups of ${leaving.name} cannot be listed, and no other node has any.`);
  }
  await run.step(stepNameOnHost(deps.hosts.get(leaving.hostId), 'Copy backups to other nodes'), async (report) => {
    for (const [at, note] of from.notes.entries()) {
      report.progress(at / from.notes.length);
      await spread(work, note, { from, holders });
    }
    return { state: 'succeeded', detail: `${pluralize(from.notes.length, 'backup')} checked` };
  });
}

/** Omits the nodes whose backups cannot be listed. */
async function listHolders({ deps, cluster }: ClusterStepContext, members: readonly StoredMember[]): Promise<Holder[]> {
  const folders = members
    .filter(({ hostId }) => deps.hosts.isReachable(hostId))
    .map((member) => ({ member, ...nodeBackupFolder(deps, cluster, member) }));
  const locations = folders.map(({ location }) => location);
  const listings = await listBackupsPerLocation(locations, cluster.clusterId);
  return folders.flatMap((one, at) =>
    listings[at]?.reason === null ? { ...one, notes: [...listings[at].notes] } : [],
  );
}

/** A second copy that fails is left to the nodes, which retry it and send an alert. */
async function spread(
  work: ClusterStepContext,
  note: BackupMetadata,
  { from, holders }: { from: Holder; holders: readonly Holder[] },
): Promise<void> {
  const has = ({ notes }: Holder) => notes.some(({ name }) => name === note.name);
  let reason = 'no other node can store it';
  for (const to of holders.filter((one) => !has(one)).toSorted((a, b) => a.notes.length - b.notes.length)) {
    if (holders.filter(has).length >= BACKUP_COPIES) return;
    const copies = [() => copyFromPeer(work, note, to), () => relay(work, note, { from, to })];
    try {
      await firstThatWorks(holders.some(has) ? copies : copies.slice(1));
      to.notes.push(note);
    } catch (error) {
      work.run.signal.throwIfAborted();
      reason = `${to.member.name} could not store it: ${errorReasonOf(error)}`;
    }
  }
  if (!holders.some(has))
    refuseLoss(work, from.member, `${from.member.name} has the last copy of the backup ${note.name}, and ${reason}.`);
}

function refuseLoss({ accepted, cluster }: ClusterStepContext, { name }: StoredMember, message: string): void {
  if (isRiskAccepted({ kind: 'loss' }, accepted)) return;
  throw new FailureError({
    kind: 'lossNotAccepted',
    message,
    nextStep: 'Fix the cause, or save the backup on this computer.',
    remedies: [{ kind: 'removeNodeWithLoss', cluster: cluster.name, node: name }],
  });
}

async function copyFromPeer({ deps, run }: ClusterStepContext, { name }: BackupMetadata, { member }: Holder) {
  const params = { nodeId: member.nodeId, name, timeoutMs: ASK_AGAIN_MS };
  for (;;) {
    run.signal.throwIfAborted();
    const answer = await deps.nodes.agents.call(member.hostId, 'copyBackup', params);
    if (answer.state === 'copied') return;
    if (answer.state === 'failed') throw new Error(answer.reason);
  }
}

/** Copies through this computer, so neither node needs to run. */
async function relay(work: ClusterStepContext, note: BackupMetadata, { from, to }: Record<'from' | 'to', Holder>) {
  const { deps, cluster, run, log } = work;
  const call = { login: loginForInstallMode(cluster, to.member), signal: run.signal };
  const disk = await deps.port.read(fileSystemScript, [parentPathOf(to.path)], call);
  if ((disk?.freeBytes ?? 0) < note.fileBytes + SNAPSHOTS_FOR_LOG * note.snapshotBytes)
    throw new Error('its disk is short of space');
  const localPath = join(deps.keysOf(cluster.clusterId).dir, 'backup.part');
  const upload = (name: string, content: { sha256: string; bytes: number }) => {
    const paths = { localPath, remotePath: `${to.path}/${name}`, partPath: `${to.path}/${content.sha256}.upload` };
    const how = { mode: 0o600, asNode: cluster.place === 'system', compress: 'ifWorthIt' } as const;
    return deps.port.upload({ ...paths, ...content, ...how }, { ...call, log });
  };
  try {
    // The metadata goes first, because a node deletes a backup that has none.
    const metadata = Buffer.from(JSON.stringify(note));
    await writeFile(localPath, metadata, { mode: 0o600 });
    await upload(note.name + BACKUP_METADATA_SUFFIX, { sha256: hash('sha256', metadata), bytes: metadata.length });
    await from.location.read(note.name, localPath, run.signal);
    const flaw = await checkFetchedBackup(localPath, note);
    if (flaw !== null) throw new Error(flaw);
    await upload(note.name, { sha256: note.fileSha256, bytes: note.fileBytes });
  } finally {
    await rm(localPath, { force: true });
  }
}
