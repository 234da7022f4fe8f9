/** Reads and checks the rest of a data folder besides the log: snapshots, and the state files that a start acts on. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Slot } from '../../shared/contract/cluster/ballot.ts';
import { DataDamagedError, nullIfMissing } from '../../storage/errors.ts';
import { PEER_DISKS_FILE } from '../../shared/contract/host/host-layout.ts';
import {
  type DisksByMember,
  parsePeerDisks,
  parseQuarantine,
  QUARANTINE_FILE,
  type Quarantine,
} from '../../storage/notes.ts';
import { snapshotSlotOf } from '../../storage/snapshot-store.ts';
import { verifySnapshotFile } from '../../storage/snapshot-file.ts';

export interface SnapshotReport {
  readonly file: string;
  readonly sizeBytes: number;
  /** The slot in the file's name. */
  readonly slot: Slot;
  /** Digest of the machine's state in the snapshot; null when the file is damaged. */
  readonly sha256: string | null;
  /** What is wrong with the snapshot; null if it is intact. */
  readonly damage: string | null;
}

/** An existing metadata file: its contents, or what is wrong with it. */
export type MetadataFileReport<T> =
  { readonly contents: T; readonly damage: null } | { readonly contents: null; readonly damage: string };

export interface AuxiliaryFilesReport {
  /** Newest first. */
  readonly snapshots: readonly SnapshotReport[];
  /** Snapshots that were partly fetched from a peer. */
  readonly incoming: readonly { readonly file: string; readonly sizeBytes: number }[];
  /** null if the file does not exist; likewise for the next field. */
  readonly knownDisks: MetadataFileReport<DisksByMember> | null;
  readonly quarantine: MetadataFileReport<Quarantine> | null;
}

/** `clusterId` is null if the folder's cluster is unknown. */
export async function inspectAuxiliaryFiles(dataDir: string, clusterId: string | null): Promise<AuxiliaryFilesReport> {
  const names = existing(() => readdirSync(join(dataDir, 'snapshots'))) ?? [];
  const snapshots: SnapshotReport[] = [];
  for (const name of names.sort().reverse()) {
    const slot = snapshotSlotOf(name);
    const report = slot === null ? null : await snapshotReport(dataDir, { name, slot, clusterId });
    if (report !== null) snapshots.push(report);
  }
  const incoming = names
    .filter((name) => name.endsWith('.incoming'))
    .flatMap((name) => existing(() => sized(dataDir, name)) ?? []);
  return {
    snapshots,
    incoming,
    knownDisks: noteReport(join(dataDir, PEER_DISKS_FILE), parsePeerDisks),
    quarantine: noteReport(join(dataDir, QUARANTINE_FILE), parseQuarantine),
  };
}

/** Describes how the next start would handle these files. `firstSlot` is the log's first slot. */
export function auxiliaryFileProblems(
  { snapshots, knownDisks, quarantine }: AuxiliaryFilesReport,
  firstSlot: Slot,
): string[] {
  const damaged = snapshots.filter(({ damage }) => damage !== null);
  const troubles = damaged.map(({ file }) => `${file} is damaged and is skipped`);
  const newest = snapshots.find(({ damage }) => damage === null)?.slot ?? 0;
  if (newest + 1 < firstSlot)
    troubles.push(
      `no intact snapshot reaches the log, which starts at slot ${firstSlot}: a snapshot is fetched from a peer`,
    );
  if (knownDisks?.damage) troubles.push(`${PEER_DISKS_FILE} is damaged: it is rebuilt as the other members connect`);
  if (quarantine?.damage) troubles.push(`${QUARANTINE_FILE} is damaged: the state is fetched from a peer`);
  else if (quarantine?.contents?.isOver === false)
    troubles.push('the state was found to differ from the majority and will be rebuilt');
  return troubles;
}

async function snapshotReport(
  dataDir: string,
  { name, slot, clusterId }: { readonly name: string; readonly slot: Slot; readonly clusterId: string | null },
): Promise<SnapshotReport | null> {
  const found = existing(() => sized(dataDir, name));
  if (found === null) return null;
  const damagedBy = (damage: string): SnapshotReport => ({ ...found, slot, sha256: null, damage });
  try {
    const info = await verifySnapshotFile(join(dataDir, found.file));
    if (info.slot !== slot || (clusterId !== null && info.clusterId !== clusterId))
      return damagedBy(`it holds slot ${info.slot} of the cluster ${info.clusterId}`);
    return { ...found, slot, sha256: info.sha256, damage: null };
  } catch (error) {
    if (error instanceof DataDamagedError) return damagedBy(error.message);
    // A newer snapshot has replaced the file meanwhile.
    return nullIfMissing(error);
  }
}

function noteReport<T>(path: string, parse: (text: string) => T): MetadataFileReport<T> | null {
  const text = existing(() => readFileSync(path, 'utf8'));
  if (text === null) return null;
  try {
    return { contents: parse(text), damage: null };
  } catch (error) {
    return { contents: null, damage: `it fails verification: ${firstLine((error as Error).message)}` };
  }
}

function firstLine(text: string): string {
  return text.replace(/\s+/g, ' ').slice(0, 200);
}

function sized(dataDir: string, name: string): { file: string; sizeBytes: number } {
  const file = `snapshots/${name}`;
  return { file, sizeBytes: statSync(join(dataDir, file)).size };
}

/** null if the file does not exist, or no longer does. */
function existing<T>(poll: () => T): T | null {
  try {
    return poll();
  } catch (error) {
    return nullIfMissing(error);
  }
}
