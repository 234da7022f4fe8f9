import type { EventEmitter } from 'node:events';

/** Events from the log's disk. The node subscribes when it is constructed; code that writes earlier awaits its own writes. */
export type DiskEvents = EventEmitter<{
  /** All records up to this sequence number are on disk; the write took `tookMs`. */
  durable: [upTo: number, tookMs: number];
  /** True: nothing becomes durable, for lack of space or of descriptors. False: writing goes on. */
  stalled: [isStalled: boolean, error: unknown];
}>;
