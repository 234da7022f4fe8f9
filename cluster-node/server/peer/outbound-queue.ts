/**
 * Frames queued for one peer, bounded in bytes. Paxos tolerates loss, so past the bound old frames are dropped,
 * heartbeats first.
 */
import type { RequestId } from '../../shared/contract/cluster/peer.ts';

export const MAX_PEER_QUEUE_BYTES = 8 * 1024 * 1024;
/**
 * A frame this large does not count towards the limit, or it would fill the queue and be dropped whenever another frame
 * arrives. Only one such frame is queued.
 */
const HUGE_BYTES = MAX_PEER_QUEUE_BYTES / 2;

interface QueuedFrame {
  readonly bytes: Buffer;
  readonly isEssential: boolean;
  /** The request that the frame forwards. */
  readonly request?: RequestId | undefined;
}

export class OutboundPeerQueue {
  #frames: QueuedFrame[] = [];
  #bytes = 0;
  /** The total since the start. */
  droppedFrames = 0;

  get isEmpty(): boolean {
    return this.#frames.length === 0;
  }

  push(frame: QueuedFrame): void {
    if (isHuge(frame) && this.#frames.some(isHuge)) {
      this.droppedFrames += 1;
      return;
    }
    this.#frames.push(frame);
    this.#bytes += countedBytes(frame);
    if (this.#bytes > MAX_PEER_QUEUE_BYTES) this.#shrink();
  }

  /** The oldest frames up to `maxBytes`, or a single larger one. Those of abandoned requests are dropped. */
  take(maxBytes: number, isAbandoned?: (request: RequestId) => boolean): Buffer[] {
    const taken: Buffer[] = [];
    let bytes = 0;
    let removed = 0;
    for (const frame of this.#frames) {
      if (taken.length > 0 && bytes + frame.bytes.length > maxBytes) break;
      removed += 1;
      this.#bytes -= countedBytes(frame);
      if (frame.request !== undefined && isAbandoned?.(frame.request)) continue;
      taken.push(frame.bytes);
      bytes += frame.bytes.length;
    }
    this.#frames.splice(0, removed);
    return taken;
  }

  clear(): void {
    this.#frames = [];
    this.#bytes = 0;
  }

  /** Shrinks to half the limit, so that a full queue is not scanned for every message. */
  #shrink(): void {
    const kept = this.#frames.filter((frame) => frame.isEssential);
    let bytes = kept.reduce((total, frame) => total + countedBytes(frame), 0);
    let first = 0;
    for (; bytes > MAX_PEER_QUEUE_BYTES / 2 && first < kept.length - 1; first++)
      bytes -= countedBytes(kept[first] as QueuedFrame);
    this.droppedFrames += this.#frames.length - (kept.length - first);
    this.#frames = kept.slice(first);
    this.#bytes = bytes;
  }
}

function isHuge({ bytes }: QueuedFrame): boolean {
  return bytes.length > HUGE_BYTES;
}

function countedBytes(frame: QueuedFrame): number {
  return isHuge(frame) ? 0 : frame.bytes.length;
}
