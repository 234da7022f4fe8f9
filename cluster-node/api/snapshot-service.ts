/**
 * etcdserverpb.Maintenance/Snapshot: everything that was acknowledged before the call. etcd's clients get etcd's
 * database; Synod's consoles get a snapshot file (storage/snapshot-file.ts). Either is padded with zeros to a multiple
 * of 512 bytes and followed by the SHA-256 of everything before.
 */
import { createHash } from 'node:crypto';
import { encodeMessage } from '../basics/encode-message.ts';
import * as pb from '../contract/etcd/rpc.ts';
import { ETCD_SNAPSHOT, KNOWN_SNAPSHOT, OWN_SNAPSHOT } from '../contract/snapshot-preamble.ts';
import { exportDatabase } from '../etcd-database/export.ts';
import { etcdErrors } from '../machine/errors.ts';
import type { Caller } from './caller.ts';
import { explain, fail, Headers } from './calls.ts';
import type { AnswerSource, StreamingMethod } from './grpc-stream.ts';
import type { NodePort, SnapshotSource } from './port.ts';
import { settled } from './settled.ts';

/** A snapshot view holds memory until it has been read. */
const AT_ONCE = 2;
const READ_BARRIER_MS = 7000;
const ALIGNED_BYTES = 512;

export function snapshotMethods(port: NodePort): [string, StreamingMethod][] {
  const headers = new Headers(port);
  let open = 0;
  const send = async (barrier: () => Promise<void>, sourceOf: () => SnapshotSource): Promise<AnswerSource> => {
    if (open >= AT_ONCE) fail(etcdErrors.tooManyRequests);
    open++;
    try {
      await barrier();
      await settled(port, READ_BARRIER_MS);
      const source = sourceOf();
      const header = headers.at(BigInt(source.revision));
      return answersOf(source, { header, onClose: () => open-- });
    } catch (error) {
      open--;
      throw error;
    }
  };
  const acknowledged = (caller: Caller) => () => port.readBarrier(READ_BARRIER_MS, caller).catch(explain);
  const own = () => port.snapshot();
  return [
    [ETCD_SNAPSHOT, (_, caller) => send(acknowledged(caller), () => databaseOf(port))],
    [OWN_SNAPSHOT, (_, caller) => send(acknowledged(caller), own)],
    // For a cluster that has lost its majority permanently.
    [KNOWN_SNAPSHOT, () => send(() => Promise.resolve(), own)],
  ];
}

function databaseOf({ machine }: NodePort): SnapshotSource {
  const content = machine.openContent();
  const { appliedUpTo: slot, revision } = machine;
  return { slot, revision, bytes: exportDatabase(content), close: () => content.view.close() };
}

function answersOf(
  source: SnapshotSource,
  { header, onClose }: { header: pb.ResponseHeader; onClose: () => void },
): AnswerSource {
  const pieces = withDigest(source.bytes);
  return {
    next: () => {
      const { done, value: piece } = pieces.next();
      if (done) return null;
      return piece.blob.length === 0 ? piece.blob : encodeMessage(pb.SnapshotResponse, { header, ...piece });
    },
    close: () => {
      source.close();
      onClose();
    },
  };
}

/**
 * The remaining size is known only once the file is complete. It is 0 until the last piece, which carries the length of
 * what follows.
 */
type Piece = Pick<pb.SnapshotResponse, 'blob' | 'remainingBytes'>;

function* withDigest(chunks: Iterable<Uint8Array>): Generator<Piece, void, void> {
  const hash = createHash('sha256');
  let length = 0;
  let last: Uint8Array = new Uint8Array(0);
  for (const chunk of chunks) {
    hash.update(chunk);
    length += chunk.length;
    if (chunk.length === 0) yield { blob: chunk, remainingBytes: 0n };
    else if (last.length > 0) yield { blob: last, remainingBytes: 0n };
    if (chunk.length > 0) last = chunk;
  }
  const zeros = new Uint8Array((ALIGNED_BYTES - (length % ALIGNED_BYTES)) % ALIGNED_BYTES);
  const rest = Buffer.concat([zeros, hash.update(zeros).digest()]);
  yield { blob: last, remainingBytes: BigInt(rest.length) };
  yield { blob: rest, remainingBytes: 0n };
}
