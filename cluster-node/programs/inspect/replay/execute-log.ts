/** Loads a backup's snapshot, and executes archived segments on it. The running checksum is checked after each one. */
import { createReadStream } from 'node:fs';
import type { Decrypter } from 'age-encryption';
import { KeyValueMachine } from '../../../kv/machine.ts';
import type { Slot } from '../../../shared/contract/cluster/ballot.ts';
import {
  type NamedArchivedSegment,
  type ArchivedSegment,
  parseArchivedSegmentName,
} from '../../../shared/contract/services/segments.ts';
import type { ReplayJob, UnusableReplayFile } from '../../../shared/contract/services/replay.ts';
import { MultiFileStreamReader } from '../../../shared/formats/file-stream.ts';
import { SegmentFormatError, ArchivedSegmentReader } from '../../../shared/formats/segment-format.ts';
import { readSnapshotFile } from '../../../storage/snapshot-file.ts';

const READ_BYTES = 1 << 20;

interface Executor {
  readonly machine: KeyValueMachine;
  readonly apply: (slot: Slot, value: Uint8Array, segment: ArchivedSegment) => void;
  /** Called after at most a megabyte of entries. */
  readonly afterChunk: () => void;
  /** Called before each segment. */
  readonly isDone: () => boolean;
}

export function loadSnapshot(path: string): Promise<KeyValueMachine | UnusableReplayFile> {
  return KeyValueMachine.restore(readSnapshotFile(path)).catch(
    (error: Error): UnusableReplayFile => ({ kind: 'badSnapshot', reason: reasonOf(error) }),
  );
}

/** Returns the number of segments that it has executed. */
export async function executeArchivedLog(
  job: Pick<ReplayJob, 'files' | 'identity'>,
  executor: Executor,
): Promise<number | UnusableReplayFile> {
  const { machine } = executor;
  let segments = 0;
  for await (const file of readSegmentFiles(job)) {
    if (executor.isDone()) break;
    if (file.piece.firstSlot > machine.appliedUpTo + 1)
      return { kind: 'badSnapshot', reason: `it ends at slot ${machine.appliedUpTo}, earlier than its metadata says` };
    const reason = await execute(file, executor).catch(reasonOf);
    if (reason !== undefined) return { kind: 'badPiece', index: segments, reason };
    segments += 1;
  }
  return segments;
}

async function execute({ piece, bytes }: SegmentFile, { machine, apply, afterChunk }: Executor): Promise<undefined> {
  const reader = new ArchivedSegmentReader(piece);
  for await (const chunk of bytes) {
    for (const { slot, value } of reader.add(chunk)) if (slot > machine.appliedUpTo) apply(slot, value, piece);
    afterChunk();
  }
  const { checksum, revision } = reader.end();
  if (machine.checksum !== checksum || machine.revision !== revision)
    throw new Error('the running checksum differs after it, so it does not continue this log');
}

/** Returns what is wrong with the file. System errors and RangeErrors are rethrown: they are this computer's failures. */
function reasonOf(error: NodeJS.ErrnoException): string {
  if (error.syscall !== undefined || error instanceof RangeError) throw error;
  return error.message;
}

type Deps = AsyncGenerator<Uint8Array | null, void, void>;

interface SegmentFile {
  readonly piece: NamedArchivedSegment;
  /** Must be read to its end before the next segment. Throws an error that says what is wrong with the segment. */
  readonly bytes: AsyncIterable<Uint8Array>;
}

/** Reads fetched segments. They are decrypted in memory only. */
async function* readSegmentFiles({
  files,
  identity,
}: Pick<ReplayJob, 'files' | 'identity'>): AsyncGenerator<SegmentFile, void, void> {
  let decrypter: Promise<Decrypter> | undefined;
  for (const { path, names } of files) {
    const deps = partsOf(path);
    try {
      for (const piece of names.flatMap((name) => parseArchivedSegmentName(name) ?? [])) {
        const bytes = nextFile(deps);
        yield { piece, bytes: piece.isEncrypted ? decrypted(bytes, (decrypter ??= decrypterOf(identity))) : bytes };
      }
    } finally {
      await deps.return();
    }
  }
}

async function* partsOf(path: string): Deps {
  const reader = new MultiFileStreamReader();
  for await (const chunk of createReadStream(path, { highWaterMark: READ_BYTES })) yield* reader.add(chunk as Buffer);
}

async function* nextFile(deps: Deps): AsyncIterable<Uint8Array> {
  for (let next = await deps.next(); next.value !== null; next = await deps.next()) {
    if (next.done) throw new SegmentFormatError('cut');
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
