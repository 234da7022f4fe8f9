/**
 * A seed is the snapshot that a cluster or a generation starts from. The fleet store identifies the seed. Its file
 * stays next to the cluster's keys until all nodes have started from it, so an interrupted restore can resume without
 * the backup.
 */
import { existsSync, rmSync } from 'node:fs';
import { mkdir, open, readdir, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import pLimit from 'p-limit';
import type { BackupContent, RestoreRequest } from '../../../../contract/changes/backup.ts';
import { sha256OfFile } from '../../../hosts/ssh/upload.ts';
import { CONSOLE_INPUTS_FOLDER, isConsoleInput, rescuedMemoryFileOf } from '../../../migrations/recovery-files.ts';
import { syncFolder } from '../../../state/computer/private-files.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { withGenerationServed } from '../../../state/store/pure/reseed-states.ts';
import { generationOf, type StoredCluster, seedSnapshotSchema } from '../../../state/store/records.ts';
import type { FleetStore } from '../../../state/store/store.ts';
import { readBackup } from '../../../backups/backup-file.ts';
import type { SeedFile } from '../plan/desired.ts';
import type { DesiredHost } from './desired-host.ts';

const SEEDS = 'seed';

export class SeedSnapshots {
  /** Restores into new clusters start one at a time, because equal plans share a cluster id, and so a seed file. */
  readonly newClusters = pLimit(1);
  /** Holds a node's snapshot until it has become a seed, or is on the hosts. What an earlier engine has left there is deleted. */
  readonly downloadsDir: string;
  readonly #store: FleetStore;
  readonly #clustersDir: string;

  constructor(deps: { store: FleetStore; clustersDir: string }) {
    this.#store = deps.store;
    this.#clustersDir = deps.clustersDir;
    this.downloadsDir = join(deps.clustersDir, '..', 'source-snapshots');
    rmSync(this.downloadsDir, { recursive: true, force: true });
  }

  /** The seed of the cluster's present generation. null: it started without data. */
  of({ clusterId, beginnings }: StoredCluster): SeedFile | null {
    return beginnings?.at(-1)?.seed ?? this.#store.getDocument(SEEDS, clusterId, seedSnapshotSchema);
  }

  pathOf(clusterId: string, generation = 1): string {
    return join(this.#clustersDir, clusterId, generation === 1 ? 'seed.snapshot' : `seed-${generation}.snapshot`);
  }

  /**
   * The current generation's seed, if this computer has it. Checks the digest, because the file may be left from an
   * attempt that never began its generation.
   */
  async here(cluster: StoredCluster): Promise<(SeedFile & { path: string }) | null> {
    const seed = this.of(cluster);
    const path = this.pathOf(cluster.clusterId, generationOf(cluster));
    if (seed === null || !existsSync(path)) return null;
    return (await sha256OfFile(path)) === seed.sha256 ? { ...seed, path } : null;
  }

  /** The file to upload. Throws FailureError `noSeed` if another console made it. */
  fileFor({ cluster, member, host }: DesiredHost): string {
    const path = this.pathOf(cluster.clusterId, generationOf(cluster));
    if (existsSync(path)) return path;
    throw new FailureError({
      kind: 'noSeed',
      host: host.name,
      message: `${member.name} must start from the initial snapshot of ${cluster.name}, but this console does not have that snapshot (${path}). The node's data was not touched.`,
      nextStep:
        'Apply the plan in the console that restored the cluster. If that console is unavailable, replace the node if the cluster is serving, or else restore a backup again.',
      remedies: [
        { kind: 'replaceNode', cluster: cluster.name, node: member.name, host: host.name },
        { kind: 'restoreInPlace', cluster: cluster.name },
      ],
    });
  }

  /** Extracts the snapshot from a backup. Throws FailureError `badBackup`. */
  async take(
    clusterId: string,
    { path: backupPath, revisionBump }: Pick<RestoreRequest, 'path' | 'revisionBump'>,
    { generation = 1, onChunk }: { generation?: number; onChunk?: (bytes: Uint8Array) => void } = {},
  ): Promise<{ seed: SeedFile; manifest: BackupContent }> {
    const path = this.pathOf(clusterId, generation);
    const aside = `${path}.part`;
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    const file = await open(aside, 'w', 0o600);
    let manifest: BackupContent;
    try {
      manifest = await readBackup(backupPath, (bytes) => {
        onChunk?.(bytes);
        return file.writeFile(bytes);
      });
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(aside, path);
    await syncFolder(dirname(path));
    // The nodes add a no-op to a snapshot of slot 0, so that a node that joins later must fetch it.
    const slot = Math.max(manifest.slot, 1);
    const { snapshotSha256: sha256, snapshotBytes: bytes } = manifest;
    return { seed: { slot, sha256, bytes, revisionBump, isPlanted: false }, manifest };
  }

  /** Call it in the transaction that creates the cluster. Without its snapshot, the cluster would start empty. */
  put(clusterId: string, seed: SeedFile): void {
    this.#store.putDocument(SEEDS, clusterId, seed);
  }

  /** Called when the cluster serves. `isEverywhere`: all first members have started, so the files are deleted. */
  async planted(clusterId: string, { isEverywhere = true } = {}): Promise<void> {
    const cluster = this.#store.cluster(clusterId);
    const before = this.of(cluster);
    if (before === null || before.isPlanted) return;
    if (cluster.beginnings === undefined) this.put(clusterId, { ...before, isPlanted: isEverywhere });
    else this.#store.putCluster(withGenerationServed(cluster, isEverywhere));
    await this.#discardWhere(clusterId, isConsoleInput);
    const needed = isEverywhere ? 0 : 1;
    for (let generation = generationOf(cluster) - needed; generation >= 1; generation--)
      await this.discard(clusterId, generation);
  }

  async discard(clusterId: string, generation: number): Promise<void> {
    const path = this.pathOf(clusterId, generation);
    await Promise.all([path, `${path}.part`].map((file) => rm(file, { force: true })));
  }

  /** Deletes the seeds of the later generations, whose attempts are given up. */
  async discardAfter(clusterId: string, generation: number): Promise<void> {
    await this.#discardWhere(clusterId, (name) => Number(/^seed-(\d+)\.snapshot/.exec(name)?.[1]) > generation);
  }

  inputsDir(clusterId: string): string {
    return join(this.#clustersDir, clusterId, CONSOLE_INPUTS_FOLDER);
  }

  rescuedPath(cluster: StoredCluster): string {
    return join(this.#clustersDir, cluster.clusterId, rescuedMemoryFileOf(generationOf(cluster)));
  }

  async #discardWhere(clusterId: string, isUnneeded: (name: string) => boolean): Promise<void> {
    const folder = join(this.#clustersDir, clusterId);
    const names = existsSync(folder) ? await readdir(folder) : [];
    await Promise.all(names.filter(isUnneeded).map((name) => rm(join(folder, name), { recursive: true, force: true })));
  }

  forget(clusterId: string): void {
    this.#store.removeDocument(SEEDS, clusterId);
  }
}
