/**
 * Gives a snapshot file to a peer that is far behind, over a connection of its own, so that no
 * heartbeat waits behind megabytes. It is paced: a chunk is read when the kernel has accepted the previous chunk, at no
 * more than BYTES_PER_SECOND, because the running cluster needs the disk and the event loop too.
 */
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Slot } from '../../shared/contract/cluster/ballot.ts';
import { FrameSplitter } from './frame-splitter.ts';
import {
  decodeSnapshotFrame,
  encodeSnapshotChunkHeader,
  encodeSnapshotFrame,
  type SnapshotFrame,
} from './snapshot-frames.ts';

const CHUNK_BYTES = 128 * 1024;
/** Each read waits for an iteration of a busy event loop, so it serves several chunks. */
const PART_BYTES = 8 * CHUNK_BYTES;
const BYTES_PER_SECOND = 512 * 1024 * 1024;
/** This many bytes are sent before pacing begins. A small state then arrives at the speed of the link. */
const UNPACED_BYTES = 64 * 1024 * 1024;
/** Timeout for a receiver that reads nothing: it is dead or its disk is full. */
const STALLED_MS = 30_000;

export interface SnapshotFile {
  readonly slot: Slot;
  /** Digest of the machine's bytes in the snapshot, lower-case hex. */
  readonly sha256: string;
  readonly fileBytes: number;
  /** Fewer bytes than asked for only at the end. They are valid until the next call. */
  read(offset: number, maxBytes: number): Promise<Uint8Array>;
  close(): Promise<void>;
}

/** Opens the newest snapshot up to this slot (null: no limit); resolves with null if there is none. */
type OpenSnapshot = (maxSlot: Slot | null) => Promise<SnapshotFile | null>;

/**
 * Answers the one request of this connection and ends it. Never rejects; `onEnd` receives a description of a transfer's outcome.
 */
export async function serveSnapshot(socket: Socket, open: OpenSnapshot, onEnd: (how: string) => void): Promise<void> {
  socket.on('error', () => undefined);
  socket.setTimeout(STALLED_MS, () => socket.destroy());
  let file: SnapshotFile | null = null;
  try {
    const asked = frames(socket);
    const { minSlot, maxSlot } = await next(asked, 'request');
    file = await open(maxSlot);
    if (file === null || file.slot < minSlot) {
      const upTo = maxSlot === null ? '' : ` up to slot ${maxSlot}`;
      const has =
        file === null ? `no snapshot${upTo} is here` : `the newest snapshot here${upTo} is of slot ${file.slot}`;
      socket.end(encodeSnapshotFrame({ kind: 'none', reason: has }));
      return onEnd(has);
    }
    const { slot, sha256, fileBytes } = file;
    socket.write(encodeSnapshotFrame({ kind: 'offer', slot, sha256, fileBytes }));
    await send(socket, file, (await next(asked, 'take')).offset);
    onEnd(`sent the snapshot of slot ${file.slot}`);
  } catch (error) {
    socket.destroy();
    onEnd(`stopped: ${(error as Error).message}`);
  } finally {
    await file?.close();
  }
}

async function send(socket: Socket, file: SnapshotFile, fromOffset: number): Promise<void> {
  const startedMs = performance.now();
  for (let offset = fromOffset; offset < file.fileBytes;) {
    const bytes = await file.read(offset, PART_BYTES);
    if (bytes.length === 0) throw new Error(`the snapshot file ends at ${offset} of its ${file.fileBytes} bytes`);
    if (socket.destroyed) throw new Error('the receiver hung up');
    await sendChunk(socket, bytes, offset);
    offset += bytes.length;
    const aheadMs = ((offset - fromOffset - UNPACED_BYTES) / BYTES_PER_SECOND) * 1000 - (performance.now() - startedMs);
    if (aheadMs > 1) await sleep(aheadMs);
  }
  socket.end();
}

/** Resolves when the socket no longer needs the bytes. */
function sendChunk(socket: Socket, bytes: Uint8Array, offset: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const onClose = () => reject(new Error('the receiver hung up'));
    const onWritten = (error?: Error | null) => {
      socket.off('close', onClose);
      if (error) onClose();
      else resolve();
    };
    socket.once('close', onClose);
    socket.cork();
    for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
      const chunk = bytes.subarray(at, at + CHUNK_BYTES);
      socket.write(encodeSnapshotChunkHeader(offset + at, chunk.length));
      socket.write(chunk, at + CHUNK_BYTES >= bytes.length ? onWritten : undefined);
    }
    socket.uncork();
  });
}

async function next<K extends SnapshotFrame['kind']>(
  asked: AsyncGenerator<SnapshotFrame>,
  kind: K,
): Promise<Extract<SnapshotFrame, { kind: K }>> {
  const { value, done } = await asked.next();
  if (done) throw new Error('the receiver hung up');
  if (value.kind !== kind) throw new Error(`a ${value.kind} came instead of a ${kind}`);
  return value as Extract<SnapshotFrame, { kind: K }>;
}

/** Leaves the socket open when iteration stops. */
async function* frames(socket: Socket): AsyncGenerator<SnapshotFrame> {
  const splitter = new FrameSplitter();
  for await (const chunk of socket.iterator({ destroyOnReturn: false }))
    for (const body of splitter.push(chunk as Buffer)) yield decodeSnapshotFrame(body);
}
