/** Compares the keys of a backup with those of a cluster. Keeps a digest of each value, not the value. */
import { hash } from 'node:crypto';
import { closeSync, createReadStream, openSync, readSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { BoltReader } from '../../../cluster-node/shared/formats/bolt-reader.ts';
import {
  readEtcdChanges,
  readEtcdMetadata,
  type EtcdDatabaseMetadata,
} from '../../../cluster-node/shared/formats/etcd-buckets.ts';
import { SnapshotKeyReader, type StoredAccess } from '../../../cluster-node/shared/formats/snapshot-keys.ts';
import type { BackupContent } from '../../contract/changes/backup.ts';
import type { KeyChangeCounts } from '../../contract/changes/restore.ts';
import { BACKUP_MAGIC_BYTES } from './backup-file.ts';

/** The digest of each key's value. Keys are Latin-1 texts, which keep any bytes. */
type KeyDigests = Map<string, string>;

/** The data that a restore would load. */
export interface RestoredContent {
  readonly keys: KeyDigests;
  readonly isAuthEnabled: boolean;
  readonly access: StoredAccess;
}

/** How a restore would affect the cluster's current keys. */
export interface RestoreImpact {
  readonly changes: KeyChangeCounts;
  readonly isAuthEnabled: boolean;
  readonly access: StoredAccess;
}

const CHANGES_AT_ONCE = 4096;

const textOf = (key: Uint8Array) => Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1');
const digestOf = (value: Uint8Array) => hash('sha1', value, 'base64');

/** `content`: what `readBackup` has found in the file. */
export async function keysOfBackup(path: string, content: BackupContent): Promise<RestoredContent> {
  if ('format' in content && content.format === 'etcd') return keysOfDatabase(path, content.snapshotBytes);
  // Read the snapshot without verifying it again: the file has just been verified, and hashing would dominate the cost.
  const start = 'format' in content ? 0 : BACKUP_MAGIC_BYTES.length;
  return keysOfSnapshot(path, { start, end: start + content.snapshotBytes - 1 });
}

/** `range`: the first and the last byte of the snapshot, if the file has more. */
export async function keysOfSnapshot(path: string, range?: { start: number; end: number }): Promise<RestoredContent> {
  const keys: KeyDigests = new Map();
  const reader = new SnapshotKeyReader((key, value) => keys.set(textOf(key), digestOf(value)));
  const chunks = createReadStream(path, { ...range, highWaterMark: 1 << 20 });
  for await (const bytes of chunks as AsyncIterable<Buffer>) reader.add(bytes);
  return { keys, isAuthEnabled: reader.isAuthEnabled, access: reader.access };
}

export async function isAuthEnabledInSnapshot(path: string): Promise<boolean> {
  const reader = new SnapshotKeyReader(() => undefined);
  for await (const bytes of createReadStream(path, { highWaterMark: 1 << 20 })) reader.add(bytes as Buffer);
  return reader.isAuthEnabled;
}

async function keysOfDatabase(path: string, bytes: number): Promise<RestoredContent> {
  const keys: KeyDigests = new Map();
  const file = openSync(path, 'r');
  const read = (position: number, length: number) => {
    const chunk = Buffer.allocUnsafe(length);
    return chunk.subarray(0, readSync(file, chunk, 0, length, position));
  };
  try {
    let changes = 0;
    const bolt = new BoltReader({ bytes, read });
    for (const { pair } of readEtcdChanges(bolt)) {
      if (pair.version === 0n) keys.delete(textOf(pair.key));
      else keys.set(textOf(pair.key), digestOf(pair.value));
      if (++changes % CHANGES_AT_ONCE === 0) await nextTurn();
    }
    const access = accessOfDatabase(readEtcdMetadata(bolt).auth);
    return { keys, isAuthEnabled: access.isEnabled, access };
  } finally {
    closeSync(file);
  }
}

function accessOfDatabase({ isEnabled, users, roles }: EtcdDatabaseMetadata['auth']): StoredAccess {
  const nameOf = (name: Uint8Array) => Buffer.from(name).toString();
  return {
    isEnabled,
    users: users.map((user) => ({
      name: nameOf(user.name),
      passwordHash: textOf(user.password) || null,
      roles: user.roles,
    })),
    roles: roles.map(({ name, keyPermission }) => ({
      name: nameOf(name),
      permissions: keyPermission.map(({ permType, key, rangeEnd }) => ({
        type: permType,
        key: textOf(key),
        rangeEnd: textOf(rangeEnd),
      })),
    })),
  };
}

/** What restoring `wanted` does to the keys in `snapshot`. Throws if the snapshot ends early. */
export async function restoreImpactOn(
  snapshot: AsyncIterable<{ readonly blob: Uint8Array }>,
  { keys: wanted }: RestoredContent,
): Promise<RestoreImpact> {
  const changes = { changed: 0, removed: 0, unchanged: 0 };
  const reader = new SnapshotKeyReader((key, value) => {
    const digest = wanted.get(textOf(key));
    changes[digest === undefined ? 'removed' : digest === digestOf(value) ? 'unchanged' : 'changed']++;
  });
  for await (const { blob } of snapshot) reader.add(blob);
  if (!reader.isWhole) throw new Error('the snapshot ended before its last key');
  const added = wanted.size - changes.changed - changes.unchanged;
  return { changes: { added, ...changes }, isAuthEnabled: reader.isAuthEnabled, access: reader.access };
}
