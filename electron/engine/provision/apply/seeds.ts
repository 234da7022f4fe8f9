/**
 * Snapshots for restored clusters. The store says which one, and the file is in the folder of the cluster's keys
 * until all nodes have started with it. So an interrupted restore can continue without the backup.
 */
import { mkdir, open, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import type { BackupContent, RestoreRequest } from '../../../contract/backup.ts';
import { readBackup } from '../../backup/backup-file.ts';
import { syncFolder } from '../../certificates/key-files.ts';
import type { FleetStore } from '../../store/store.ts';
import type { SeedFile } from '../plan/desired.ts';

const SEEDS = 'seed';
const seedSchema = z.object({
  slot: z.number().int(),
  sha256: z.string(),
  bytes: z.number().int(),
  revisionBump: z.number().int().default(0),
  isPlanted: z.boolean(),
});

export class Seeds {
  readonly #store: FleetStore;
  readonly #clustersDir: string;

  constructor(parts: { store: FleetStore; clustersDir: string }) {
    this.#store = parts.store;
    this.#clustersDir = parts.clustersDir;
  }

  /** null: the cluster started without data. */
  of(clusterId: string): SeedFile | null {
    return this.#store.getDocument(SEEDS, clusterId, seedSchema);
  }

  pathOf(clusterId: string): string {
    return join(this.#clustersDir, clusterId, 'seed.snapshot');
  }

  /** Extracts the snapshot from a backup for a new cluster. Throws FailureError `badBackup`. */
  async take(clusterId: string, { path: backupPath, revisionBump }: RestoreRequest): Promise<SeedFile> {
    const path = this.pathOf(clusterId);
    const aside = `${path}.part`;
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    const file = await open(aside, 'w', 0o600);
    let manifest: BackupContent;
    try {
      manifest = await readBackup(backupPath, (bytes) => file.writeFile(bytes));
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(aside, path);
    await syncFolder(dirname(path));
    const { slot, snapshotSha256: sha256, snapshotBytes: bytes } = manifest;
    return { slot, sha256, bytes, revisionBump, isPlanted: false };
  }

  /** Call it in the transaction that creates the cluster. Without its snapshot, the cluster would start empty. */
  put(clusterId: string, seed: SeedFile): void {
    this.#store.putDocument(SEEDS, clusterId, seed);
  }

  /** Called when all first members have started with the snapshot. Deletes the file. */
  async planted(clusterId: string): Promise<void> {
    const seed = this.of(clusterId);
    if (seed === null || seed.isPlanted) return;
    this.put(clusterId, { ...seed, isPlanted: true });
    await rm(this.pathOf(clusterId), { force: true });
  }

  forget(clusterId: string): void {
    this.#store.removeDocument(SEEDS, clusterId);
  }
}
