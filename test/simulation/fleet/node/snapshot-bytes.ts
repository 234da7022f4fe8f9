/** Snapshot files in the real format, as bytes in memory. No simulated disk changes a byte, so checksums are not read. */
import {
  type Configuration,
  encodeConfiguration,
} from '../../../../cluster-node/shared/contract/cluster/configuration.ts';
import {
  SNAPSHOT_PREAMBLE_BYTES,
  snapshotSlotIn,
} from '../../../../cluster-node/shared/contract/cluster/snapshot-preamble.ts';
import type { KeyValueMachine } from '../../../../cluster-node/kv/machine.ts';
import { DataDamagedError } from '../../../../cluster-node/storage/errors.ts';
import { SnapshotEncoder, type SnapshotHeader } from '../../../../cluster-node/storage/snapshot-file.ts';
import { snapshotSlotOf } from '../../../../cluster-node/storage/snapshot-store.ts';
import { bytesAt, type Files } from './machine.ts';

const CHUNK_HEADER_BYTES = 8;

export interface Snapshot extends SnapshotHeader {
  /** The machine's stream. */
  readonly chunks: readonly Uint8Array[];
  readonly bytes: Buffer;
}

/** `of` null: a seed, which names no cluster and no members. */
export function encodeSnapshot(
  machine: KeyValueMachine,
  of: { readonly clusterId: string; readonly configuration: Configuration } | null,
): Buffer {
  const configuration = of === null ? new Uint8Array(0) : encodeConfiguration(of.configuration);
  const encoder = new SnapshotEncoder({ clusterId: of?.clusterId ?? '', slot: machine.appliedUpTo, configuration });
  const pieces = [encoder.start()];
  for (const chunk of machine.snapshot().chunks())
    for (const block of encoder.add(chunk)) pieces.push(Buffer.from(block));
  return Buffer.concat([...pieces, encoder.finish().bytes]);
}

/** Throws DataDamagedError. */
export function parseSnapshot(bytes: Buffer): Snapshot {
  const slot = snapshotSlotIn(bytes);
  if (slot === null) throw new DataDamagedError('it does not start with a snapshot header');
  const body = bytes.subarray(SNAPSHOT_PREAMBLE_BYTES, SNAPSHOT_PREAMBLE_BYTES + bytes.readUInt32LE(12));
  const nameEnd = 12 + body.readUInt32LE(8);
  const chunks: Buffer[] = [];
  for (let at = SNAPSHOT_PREAMBLE_BYTES + body.length; bytes.readUInt32LE(at) > 0;) {
    const end = at + CHUNK_HEADER_BYTES + bytes.readUInt32LE(at);
    chunks.push(bytes.subarray(at + CHUNK_HEADER_BYTES, end));
    at = end;
  }
  return {
    slot,
    clusterId: body.toString('utf8', 12, nameEnd),
    configuration: body.subarray(nameEnd + 4),
    chunks,
    bytes,
  };
}

/** Relative to the data folder. */
export function snapshotFile(slot: number): string {
  return `snapshots/${String(slot).padStart(16, '0')}.snapshot`;
}

/** Oldest first. */
export function snapshotsIn(files: Files, dataDir: string): Snapshot[] {
  return files
    .list(`${dataDir}/snapshots`)
    .filter((name) => snapshotSlotOf(name) !== null)
    .sort()
    .flatMap((name) => bytesAt(files, `${dataDir}/snapshots/${name}`) ?? [])
    .map(parseSnapshot);
}
