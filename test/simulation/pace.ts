/**
 * Models the time that bytes take on a link, on a disk and in an event loop. The figures are small, so that the few
 * hundred bytes of a simulated value weigh as much as megabytes do in the product.
 */
import type { Random } from '../../cluster-node/shared/basics/random.ts';
import type { PaxosEntry, PeerMessage } from '../../cluster-node/shared/contract/cluster/peer.ts';

export interface Pace {
  readonly linkBytesPerMs: number;
  readonly diskBytesPerMs: number;
  readonly loopBytesPerMs: number;
  /** Queue limit of one link. Beyond it the oldest messages are dropped, as in the product (outbound-queue.ts). */
  readonly queueBytes: number;
}

const MESSAGE_BYTES = 60;
const ENTRY_BYTES = 24;
/** As in the product: 8 MiB for batches of 1 MiB. */
const QUEUED_BATCHES = 8;
const MIN_QUEUE_BYTES = 16_384;
/**
 * How often one value may cross a link and be processed before a cluster recovers: it is reported to two candidates,
 * proposed again, and fetched by a node that missed that.
 */
const CROSSINGS = 4;

export function drawPace(random: Random, maxBatchBytes: number): Pace | null {
  const pace = {
    linkBytesPerMs: random.pick([100, 400, 2000]),
    diskBytesPerMs: random.pick([100, 400, 2000]),
    loopBytesPerMs: random.pick([400, 2000]),
    queueBytes: Math.max(MIN_QUEUE_BYTES, QUEUED_BATCHES * maxBatchBytes),
  };
  return random.chance(0.4) ? pace : null;
}

export function bytesOf(message: PeerMessage): number {
  if (message.kind === 'forward') return MESSAGE_BYTES + message.value.length;
  return MESSAGE_BYTES + ('entries' in message ? entriesBytes(message.entries) : 0);
}

export function entriesBytes(entries: readonly PaxosEntry[]): number {
  return entries.reduce((total, { value }) => total + ENTRY_BYTES + value.length, 0);
}

/**
 * The extra time that a cluster may need for `slots` values of `valueBytes` each, and for the data already queued on
 * its links.
 */
export function sizesMs(pace: Pace | null, { slots, valueBytes }: { slots: number; valueBytes: number }): number {
  if (pace === null) return 0;
  const { linkBytesPerMs, diskBytesPerMs, loopBytesPerMs, queueBytes } = pace;
  const bytes = slots * (ENTRY_BYTES + valueBytes);
  return (CROSSINGS * bytes + queueBytes) * (1 / linkBytesPerMs + 1 / diskBytesPerMs + 1 / loopBytesPerMs);
}
