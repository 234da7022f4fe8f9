/** Helpers shared by the readers of all backup formats. */
import type { Hash } from 'node:crypto';
import { type FileHandle, open } from 'node:fs/promises';
import { FailureError } from '../state/failures/failure.ts';

const READ_BYTES = 1 << 20;

export type ChunkConsumer = (bytes: Uint8Array) => Promise<void>;

export async function forEachChunk(
  file: FileHandle,
  { from, to }: { from: number; to: number },
  hash: Hash,
  take: ChunkConsumer,
): Promise<void> {
  for (let at = from; at < to;) {
    const bytes = await bytesAt(file, at, Math.min(READ_BYTES, to - at));
    if (bytes.length === 0) return;
    hash.update(bytes);
    await take(bytes);
    at += bytes.length;
  }
}

/** Returns fewer bytes at the end of the file. */
export async function bytesAt(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const bytes = Buffer.alloc(length);
  const { bytesRead } = await file.read(bytes, 0, length, position);
  return bytes.subarray(0, bytesRead);
}

/** Returns fewer bytes if the file is shorter. */
export async function firstBytesOf(path: string, length: number): Promise<Buffer> {
  const file = await open(path, 'r');
  return bytesAt(file, 0, length).finally(() => file.close());
}

export function badBackupError(path: string, what: string, cause?: Error): FailureError {
  return new FailureError(
    {
      kind: 'badBackup',
      message: `${path} cannot be used as a backup: ${what}.`,
      nextStep: 'Use another copy of it, or another backup. Nothing was changed.',
    },
    cause && { cause },
  );
}
