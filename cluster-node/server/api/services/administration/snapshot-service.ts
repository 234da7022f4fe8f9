/**
 * etcdserverpb.Maintenance/Snapshot: everything that was acknowledged before the call. etcd's clients get etcd's
 * database; Synod's consoles get a snapshot file (storage/snapshot-file.ts). Either is padded with zeros to a multiple
 * of 512 bytes and followed by the SHA-256 of everything before.
 */
import { createHash } from 'node:crypto';
import { etcdErrors } from '../../../../kv/errors.ts';
import { boltFileBytes } from '../../../../kv/etcd-database/bolt-writer.ts';
import { exportEtcdDatabase } from '../../../../kv/etcd-database/export.ts';
import { protobufFieldHeader } from '../../../../kv/pair-encoding.ts';
import { encodeProtobufMessage } from '../../../../shared/basics/encode-message.ts';
import {
  ETCD_SNAPSHOT_METHOD,
  LOCAL_SNAPSHOT_METHOD,
  SYNOD_SNAPSHOT_METHOD,
} from '../../../../shared/contract/cluster/snapshot-preamble.ts';
import * as pb from '../../../../shared/contract/etcd/rpc.ts';
import { type ClientApiBackend, type SnapshotSource, MAX_CALL_TIMEOUT_MS } from '../../backend/backend.ts';
import type { ApiCaller } from '../../identity/caller.ts';
import type { StreamingMethod } from '../../identity/identified-call.ts';
import { rethrowAsGrpcError, throwEtcdError } from '../../transport/grpc/errors.ts';
import type { StreamingResponseSource } from '../../transport/grpc/methods.ts';
import { EtcdResponseHeaders } from '../basics/etcd-ids.ts';
import { waitUntilApplied } from '../basics/wait-until-applied.ts';

/** Maximum number of concurrent snapshots. Each holds memory until it has been read. */
const AT_ONCE = 2;
const ALIGNED_BYTES = 512;
/** Far below the 4 MiB that gRPC libraries accept by default, however large the values are. */
const MAX_BLOB_BYTES = 256 * 1024;
/** The last field of a SnapshotResponse, and room for the fields before it. */
const BLOB_FIELD = 3;
const HEAD_ROOM = 128;
const NOTHING = new Uint8Array(0);

export function snapshotMethods(backend: ClientApiBackend): [string, StreamingMethod][] {
  const headers = new EtcdResponseHeaders(backend);
  let open = 0;
  const send = async (
    barrier: () => Promise<void>,
    sourceOf: () => SnapshotSource,
    answersOf = ownFileAnswers,
  ): Promise<StreamingResponseSource> => {
    if (open >= AT_ONCE) throwEtcdError(etcdErrors.tooManyRequests);
    open++;
    try {
      await barrier();
      await waitUntilApplied(backend, MAX_CALL_TIMEOUT_MS);
      const source = sourceOf();
      const header = headers.at(BigInt(source.revision));
      const answers = answersOf(source.bytes, header);
      return {
        next: () => answers.next().value ?? null,
        otherWork: () => backend.machine.appliedUpTo,
        close: () => {
          source.close();
          open--;
        },
      };
    } catch (error) {
      open--;
      throw error;
    }
  };
  const acknowledged = (caller: ApiCaller) => () =>
    backend.readBarrier(MAX_CALL_TIMEOUT_MS, caller).catch(rethrowAsGrpcError);
  const own = () => backend.snapshot();
  return [
    [ETCD_SNAPSHOT_METHOD, (_, caller) => send(acknowledged(caller), () => databaseOf(backend), databaseAnswers)],
    [SYNOD_SNAPSHOT_METHOD, (_, caller) => send(acknowledged(caller), own)],
    // Skips the read barrier, so that it works in a cluster that has lost its majority permanently.
    [LOCAL_SNAPSHOT_METHOD, () => send(() => Promise.resolve(), own)],
  ];
}

function databaseOf({ machine }: ClientApiBackend): SnapshotSource {
  const content = machine.openContent();
  const { appliedUpTo: slot, revision } = machine;
  return { slot, revision, bytes: exportEtcdDatabase(content), close: () => content.view.close() };
}

type Answers = Generator<Uint8Array, undefined, void>;

/** As in etcd, `remainingBytes` counts down to 0 at the database's last chunk, and the hash follows. */
function* databaseAnswers(chunks: Iterable<Uint8Array>, header: pb.ResponseHeader): Answers {
  const hash = createHash('sha256');
  const memory = Buffer.alloc(HEAD_ROOM + MAX_BLOB_BYTES);
  let leftBytes: number | undefined;
  for (const chunk of chunks) {
    if (chunk.length === 0) yield NOTHING;
    for (let at = 0; at < chunk.length; at += MAX_BLOB_BYTES) {
      const blob = chunk.subarray(at, at + MAX_BLOB_BYTES);
      leftBytes = (leftBytes ?? boltFileBytes(blob)) - blob.length;
      hash.update(blob);
      memory.set(blob, HEAD_ROOM);
      yield answerAround(memory, blob.length, { header, remainingBytes: BigInt(leftBytes) });
    }
  }
  yield encodeProtobufMessage(pb.SnapshotResponse, { header, remainingBytes: 0n, blob: hash.digest() });
}

/** `memory` has the blob at `HEAD_ROOM`. */
function answerAround(memory: Buffer, blobBytes: number, others: Omit<pb.SnapshotResponse, 'blob'>): Uint8Array {
  const fields = encodeProtobufMessage(pb.SnapshotResponse, { ...others, blob: NOTHING });
  const head = Buffer.concat([fields, protobufFieldHeader(BLOB_FIELD, blobBytes)]);
  memory.set(head, HEAD_ROOM - head.length);
  return memory.subarray(HEAD_ROOM - head.length, HEAD_ROOM + blobBytes);
}

/**
 * The size of Synod's file is known only at its end, so `remainingBytes` is 0 until the last chunk, where it is the length
 * of what follows. Consoles rely on that. Each chunk is held back until the next one exists.
 */
function* ownFileAnswers(chunks: Iterable<Uint8Array>, header: pb.ResponseHeader): Answers {
  const hash = createHash('sha256');
  // Reuse one buffer, because new buffers would make the garbage collector scan the whole store repeatedly.
  let memory = Buffer.alloc(HEAD_ROOM);
  let [heldBytes, totalBytes] = [0, 0];
  const heldAnswer = (remainingBytes: bigint) => answerAround(memory, heldBytes, { header, remainingBytes });
  for (const chunk of chunks) {
    yield chunk.length > 0 && heldBytes > 0 ? heldAnswer(0n) : NOTHING;
    if (chunk.length === 0) continue;
    if (HEAD_ROOM + chunk.length > memory.length) memory = Buffer.alloc(HEAD_ROOM + 2 * chunk.length);
    memory.set(chunk, HEAD_ROOM);
    hash.update(chunk);
    heldBytes = chunk.length;
    totalBytes += chunk.length;
  }
  const zeros = new Uint8Array((ALIGNED_BYTES - (totalBytes % ALIGNED_BYTES)) % ALIGNED_BYTES);
  const blob = Buffer.concat([zeros, hash.update(zeros).digest()]);
  yield heldAnswer(BigInt(blob.length));
  yield encodeProtobufMessage(pb.SnapshotResponse, { header, remainingBytes: 0n, blob });
}
