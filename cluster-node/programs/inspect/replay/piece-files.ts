/** Reads fetched pieces. They are decrypted in memory only. */
import { createReadStream } from 'node:fs';
import type { Decrypter } from 'age-encryption';
import { type NamedPiece, readPieceName } from '../../../shared/contract/services/pieces.ts';
import type { ReplayJob } from '../../../shared/contract/services/replay.ts';
import { FileStreamReader } from '../../../shared/formats/file-stream.ts';
import { PieceError } from '../../../shared/formats/piece-format.ts';

const READ_BYTES = 1 << 20;

type Parts = AsyncGenerator<Uint8Array | null, void, void>;

export interface PieceFile {
  readonly piece: NamedPiece;
  /** Must be read to its end before the next piece. Throws an error that says what is wrong with the piece. */
  readonly bytes: AsyncIterable<Uint8Array>;
}

export async function* piecesOf({
  files,
  identity,
}: Pick<ReplayJob, 'files' | 'identity'>): AsyncGenerator<PieceFile, void, void> {
  let decrypter: Promise<Decrypter> | undefined;
  for (const { path, names } of files) {
    const parts = partsOf(path);
    try {
      for (const piece of names.flatMap((name) => readPieceName(name) ?? [])) {
        const bytes = nextFile(parts);
        yield { piece, bytes: piece.isEncrypted ? decrypted(bytes, (decrypter ??= decrypterOf(identity))) : bytes };
      }
    } finally {
      await parts.return();
    }
  }
}

async function* partsOf(path: string): Parts {
  const reader = new FileStreamReader();
  for await (const chunk of createReadStream(path, { highWaterMark: READ_BYTES })) yield* reader.add(chunk as Buffer);
}

async function* nextFile(parts: Parts): AsyncIterable<Uint8Array> {
  for (let next = await parts.next(); next.value !== null; next = await parts.next()) {
    if (next.done) throw new PieceError('cut');
    yield next.value;
  }
}

/** Yields only authenticated bytes. The library's messages are replaced, because they may quote the secret key. */
async function* decrypted(bytes: AsyncIterable<Uint8Array>, decrypter: Promise<Decrypter>): AsyncIterable<Uint8Array> {
  let reason = 'the specified secret key does not decrypt it, or its beginning is damaged';
  try {
    const plain = await (await decrypter).decrypt(ReadableStream.from(bytes));
    reason = 'it is truncated or damaged, and cannot be decrypted';
    yield* plain;
  } catch (error) {
    const isLocalFailure = (error as NodeJS.ErrnoException).syscall !== undefined;
    throw isLocalFailure ? error : new Error(reason);
  }
}

async function decrypterOf(identity: string): Promise<Decrypter> {
  const decrypter = new (await import('age-encryption')).Decrypter();
  for (const key of identity.match(/AGE-SECRET-KEY-[A-Z0-9-]+/g) ?? []) decrypter.addIdentity(key);
  return decrypter;
}
