/** Models the cost of data size for one node: how much its disk writes at once, and how long its event loop works. */
import type { DurablePaxosRecord, PaxosCoreEffect, PaxosCoreInput } from '../../cluster-node/paxos/interface.ts';
import { bytesOf, entriesBytes } from './pace.ts';
import type { Mix } from './swarm.ts';

/** The loop is blocked once its work adds up to this long; less is not worth an event. */
const WORK_MS = 1;

export class Effort {
  /** Bytes of each record that waits for the disk. */
  #records: number[] = [];
  #workMs = 0;
  readonly #mix: Mix;

  constructor(mix: Mix) {
    this.#mix = mix;
  }

  onPersist(record: DurablePaxosRecord): void {
    this.#records.push(record.kind === 'accepted' ? entriesBytes([record.entry]) : 0);
  }

  /** As many records as the product writes at once. */
  takeBatch(): { readonly count: number; readonly bytes: number } {
    const { pace, maxBatchBytes } = this.#mix;
    let bytes = 0;
    let count = 0;
    for (const size of this.#records) {
      if (count > 0 && pace !== null && bytes + size > maxBatchBytes) break;
      bytes += size;
      count += 1;
    }
    this.#records.splice(0, count);
    return { count, bytes };
  }

  /** Milliseconds that the loop spends on this input and its effects, during which everything else waits. */
  workMs(input: PaxosCoreInput, effects: readonly PaxosCoreEffect[]): number {
    const { pace } = this.#mix;
    if (pace === null) return 0;
    let bytes = input.kind === 'message' ? bytesOf(input.message) : 0;
    for (const effect of effects) if (effect.kind === 'send') bytes += bytesOf(effect.message);
    this.#workMs += bytes / pace.loopBytesPerMs;
    const due = this.#workMs < WORK_MS ? 0 : this.#workMs;
    this.#workMs -= due;
    return due;
  }

  /** The process died. */
  clear(): void {
    this.#records = [];
    this.#workMs = 0;
  }
}
