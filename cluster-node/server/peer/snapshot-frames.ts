/**
 * The frames of a snapshot connection after the hello: a request, an offer (or the reason why there is none), the
 * offset at which the receiver starts, and then the bytes of the snapshot file. Framed like everything between nodes: a
 * length (u32), a type (u8), the fields, little-endian.
 */
import type { Slot } from '../../shared/contract/cluster/ballot.ts';
import { ByteReader, ByteWriter, FrameError } from './byte-cursor.ts';

const FRAME_LENGTH_BYTES = 4;
const DIGEST = /^[0-9a-f]{64}$/;
const MAX_REASON_BYTES = 500;

/** Asks for the peer's newest snapshot from `minSlot` to `maxSlot`; null: no upper limit. */
export interface SnapshotRequest {
  readonly kind: 'request';
  readonly minSlot: Slot;
  /** Omitted on the wire when null. */
  readonly maxSlot: Slot | null;
}

export interface SnapshotOffer {
  readonly kind: 'offer';
  readonly slot: Slot;
  /** Digest of the machine's bytes in the snapshot, 64 lower-case hex digits. */
  readonly sha256: string;
  /** Size of the whole file. */
  readonly fileBytes: number;
}

/** Asks for the file from this offset on; the receiver has the earlier bytes from an interrupted attempt. */
export interface SnapshotAccept {
  readonly kind: 'take';
  readonly offset: number;
}

export interface SnapshotChunk {
  readonly kind: 'chunk';
  readonly offset: number;
  readonly bytes: Uint8Array;
}

export interface NoSnapshotReply {
  readonly kind: 'none';
  readonly reason: string;
}

export type SnapshotFrame = SnapshotRequest | SnapshotOffer | SnapshotAccept | SnapshotChunk | NoSnapshotReply;

const types = ['request', 'offer', 'take', 'chunk', 'none'] as const satisfies readonly SnapshotFrame['kind'][];

export function encodeSnapshotFrame(frame: SnapshotFrame): Buffer {
  const writer = new ByteWriter(FRAME_LENGTH_BYTES).u8(types.indexOf(frame.kind));
  switch (frame.kind) {
    case 'request':
      writer.integer(frame.minSlot);
      if (frame.maxSlot !== null) writer.integer(frame.maxSlot);
      break;
    case 'offer':
      writer.integer(frame.slot).text(frame.sha256).integer(frame.fileBytes);
      break;
    case 'take':
      writer.integer(frame.offset);
      break;
    case 'chunk':
      writer.integer(frame.offset).bytes(frame.bytes);
      break;
    case 'none':
      writer.text(frame.reason.slice(0, MAX_REASON_BYTES / 4));
  }
  const bytes = writer.finish();
  bytes.writeUInt32LE(bytes.length - FRAME_LENGTH_BYTES, 0);
  return bytes;
}

/** What precedes the bytes in the frame of a chunk, so that they can be sent without a copy. */
export function encodeSnapshotChunkHeader(offset: number, chunkBytes: number): Buffer {
  const head = new ByteWriter(FRAME_LENGTH_BYTES).u8(types.indexOf('chunk')).integer(offset).u32(chunkBytes).finish();
  head.writeUInt32LE(head.length - FRAME_LENGTH_BYTES + chunkBytes, 0);
  return head;
}

/** Inverse of `encodeSnapshotFrame`, given the frame without its length. Throws FrameError, whatever the bytes. */
export function decodeSnapshotFrame(body: Buffer): SnapshotFrame {
  const reader = new ByteReader(body);
  const frame = readFrame(reader, types[reader.u8()]);
  reader.end();
  return frame;
}

function readFrame(reader: ByteReader, kind: SnapshotFrame['kind'] | undefined): SnapshotFrame {
  switch (kind) {
    case 'request':
      return { kind, minSlot: reader.integer(), maxSlot: reader.remaining > 0 ? reader.integer() : null };
    case 'offer':
      return { kind, slot: reader.integer(), sha256: digest(reader), fileBytes: reader.integer() };
    case 'take':
      return { kind, offset: reader.integer() };
    case 'chunk':
      return { kind, offset: reader.integer(), bytes: reader.bytes() };
    case 'none':
      return { kind, reason: reader.text(MAX_REASON_BYTES) };
    case undefined:
      throw new FrameError('the frame type is unknown');
  }
}

function digest(reader: ByteReader): string {
  const text = reader.text(64);
  if (!DIGEST.test(text)) throw new FrameError('a digest is not 64 lower-case hex digits');
  return text;
}
