/** Gets a snapshot file from a peer, over a connection of its own, resuming where an earlier attempt was cut off. */
import { startConnectTimeout } from '../../shared/basics/name-lookup.ts';
import { formatDuration } from '../../shared/contract/common/wording.ts';
import type { Slot } from '../../shared/contract/cluster/ballot.ts';
import type { MemberAddress } from '../../shared/contract/cluster/node-config.ts';
import { connectTls } from '../net/current-tls.ts';
import { AsyncFrameReader } from './arriving-frames.ts';
import { decodePeerFrame, encodePeerFrame, type HelloFrame } from './codec.ts';
import { checkNodeIdentity, type PeerTls } from './identity.ts';
import { releaseAlpnOptions } from './release.ts';
import { helloMismatch } from './outbound-link.ts';
import { decodeSnapshotFrame, encodeSnapshotFrame, type SnapshotOffer } from './snapshot-frames.ts';

/** After this long without data the attempt ends; the received part is kept for the next attempt. */
const SILENCE_MS = 10_000;
/** If a peer stays below this rate, the others are tried first. */
const MIN_BYTES_PER_MS = 64;
const PATIENCE_MS = 15_000;
/** A slow transfer from the last available peer is abandoned after this long, because a faster peer may be back by then. */
const LAST_RESORT_MS = 300_000;
const TLS_RECORD_BYTES = 16 * 1024;

/** Receives the bytes. Calls never overlap. */
export interface SnapshotSink {
  /** Prepares for this file; returns how many of its bytes are already here. */
  begin(offer: Pick<SnapshotOffer, 'slot' | 'sha256' | 'fileBytes'>): Promise<number>;
  /** The parts are valid until this resolves. */
  append(parts: readonly Uint8Array[]): Promise<void>;
  /** All bytes have arrived: verifies and keeps the snapshot. If it is damaged, discards it and throws. */
  finish(): Promise<void>;
  /** The attempt ended early; the received part is kept for the next attempt. */
  leave(): Promise<void>;
}

export class SnapshotFetchError extends Error {
  override readonly name = 'SnapshotFetchError';
}

interface ConnectionOptions {
  readonly peer: MemberAddress;
  readonly hello: HelloFrame;
  readonly tls: PeerTls;
  readonly signal: AbortSignal;
}

/** Resolves with the slot of the snapshot that is now kept. Rejects with SnapshotFetchError. */
export async function fetchSnapshot(
  options: ConnectionOptions & {
    readonly minSlot: Slot;
    /** Null: the peer's newest. */
    readonly maxSlot: Slot | null;
    /** No faster peer is available. */
    readonly isLastResort?: boolean;
    readonly sink: SnapshotSink;
  },
): Promise<Slot> {
  const { peer, sink, minSlot, maxSlot } = options;
  const { socket, bodies, close } = connect(options);
  try {
    greet(await bodies.next(), options);
    socket.write(encodeSnapshotFrame({ kind: 'request', minSlot, maxSlot }));
    const offer = decodeSnapshotFrame(await bodies.next());
    if (offer.kind === 'none') throw new Error(offer.reason);
    if (offer.kind !== 'offer' || offer.slot < minSlot || offer.slot > (maxSlot ?? offer.slot))
      throw new Error(`an unexpected ${offer.kind} came`);
    await receive(offer);
    return offer.slot;
  } catch (cause) {
    const { name, address, peerPort } = peer;
    const reason = (cause as Error).message;
    throw new SnapshotFetchError(`no snapshot from ${name} (${address}:${peerPort}): ${reason}`, { cause });
  } finally {
    close();
  }

  async function receive(offer: SnapshotOffer): Promise<void> {
    const offset = await sink.begin(offer);
    try {
      socket.write(encodeSnapshotFrame({ kind: 'take', offset }));
      const beganMs = performance.now();
      for (let received = offset; received < offer.fileBytes;) {
        const tookMs = performance.now() - beganMs;
        if (
          tookMs > (options.isLastResort ? LAST_RESORT_MS : PATIENCE_MS) &&
          received - offset < tookMs * MIN_BYTES_PER_MS
        )
          throw new Error(`only ${received - offset} bytes came in ${formatDuration(tookMs)}`);
        // Each write costs an event loop iteration, so write everything that has arrived.
        const parts: Uint8Array[] = [];
        do {
          const chunk = decodeSnapshotFrame(await bodies.next());
          if (chunk.kind !== 'chunk' || chunk.offset !== received) throw new Error('the chunks are out of order');
          parts.push(chunk.bytes);
          received += chunk.bytes.length;
        } while (bodies.hasNext && received < offer.fileBytes);
        await sink.append(parts);
        bodies.release();
      }
    } catch (error) {
      await sink.leave();
      throw error;
    }
    await sink.finish();
  }
}

function connect({ peer, hello, tls, signal }: ConnectionOptions) {
  const buffer = Buffer.allocUnsafeSlow(TLS_RECORD_BYTES);
  const callback = (bytes: number): boolean => {
    bodies.push(buffer.subarray(0, bytes));
    return true;
  };
  const reading = { onread: { buffer, callback } };
  const socket = connectTls(tls, {
    host: peer.address,
    port: peer.peerPort,
    ...releaseAlpnOptions,
    ...reading,
    minVersion: 'TLSv1.3',
    checkServerIdentity: checkNodeIdentity(peer.nodeId),
  });
  const giveUp = () => socket.destroy(new Error('given up'));
  signal.addEventListener('abort', giveUp, { once: true });
  const onSilence = () => socket.destroy(new Error(`silent for ${formatDuration(SILENCE_MS)}`));
  const connecting = startConnectTimeout(socket, SILENCE_MS, onSilence);
  socket.once('close', connecting.stop).once('connect', () => {
    connecting.stop();
    socket.setTimeout(SILENCE_MS, onSilence);
  });
  socket.once('secureConnect', () => socket.write(encodePeerFrame({ ...hello, purpose: 'snapshot' })));
  const bodies = new AsyncFrameReader(socket);
  const close = () => {
    signal.removeEventListener('abort', giveUp);
    socket.on('error', () => undefined).destroy();
  };
  return { socket, bodies, close };
}

function greet(body: Buffer, { peer, hello }: { readonly peer: MemberAddress; readonly hello: HelloFrame }): void {
  const frame = decodePeerFrame(body);
  if (frame.kind === 'refused') throw new Error(`refused by the peer: ${frame.reason}`);
  if (frame.kind !== 'hello') throw new Error(`an unexpected ${frame.kind} came`);
  const mismatch = helloMismatch(frame, { ...hello, nodeId: peer.nodeId, memberSlot: peer.memberSlot });
  if (mismatch !== null) throw new Error(mismatch);
}
