/** Encodes the events of a batch of changes, once for all watchers that get the batch with the same options. */
import type { KeyChange } from '../../../../kv/key-change.ts';
import { WatchEventEncoder } from '../../../../kv/pair-encoding.ts';
import type { VersionStore } from '../../../../kv/versions.ts';
import { encodeProtobufMessage } from '../../../../shared/basics/encode-message.ts';
import { Event_EventType as EventType } from '../../../../shared/contract/etcd/kv.ts';
import { WatchResponse } from '../../../../shared/contract/etcd/rpc.ts';
import type { EtcdResponseHeaders } from '../basics/etcd-ids.ts';

/** Largest response for clients that ask for fragments; the same limit as etcd's. */
const MAX_FRAGMENT_BYTES = 2 * 1024 * 1024;
/** Upper bound on a response besides its events. */
export const WATCH_RESPONSE_OVERHEAD_BYTES = 128;

export const emptyWatchResponse = WatchResponse.create();

export interface WatchEventOptions {
  readonly prevKv: boolean;
  readonly fragment: boolean;
  readonly leavesOut: readonly EventType[];
}

/** A response without the watcher's ID, which goes between the header and the events. */
export interface EncodedWatchEvents {
  readonly header: Uint8Array;
  readonly events: Uint8Array;
}

interface Changes {
  readonly changes: readonly KeyChange[];
  readonly versions: VersionStore;
  readonly headers: EtcdResponseHeaders;
}

class EventBatch {
  /** The size of the events, and an upper bound on the number of responses. */
  readonly bytes: number;
  readonly responses: number;
  readonly #encode: () => EncodedWatchEvents[];
  #encoded: EncodedWatchEvents[] | null = null;

  constructor({ changes, versions, headers }: Changes, { prevKv, fragment, leavesOut }: WatchEventOptions) {
    const encoder = new WatchEventEncoder(versions, prevKv);
    const events = changes.filter(
      ({ ref }) => !leavesOut.includes(versions.isDeletion(ref) ? EventType.DELETE : EventType.PUT),
    );
    this.bytes = encoder.bytesOf(events);
    this.responses = fragment ? 1 + Math.ceil((2 * this.bytes) / MAX_FRAGMENT_BYTES) : 1;
    this.#encode = () => {
      const parts = events.length === 0 ? [] : fragment ? splitIntoFragments(events, encoder) : [events];
      const header = encodeProtobufMessage(WatchResponse, {
        ...emptyWatchResponse,
        header: headers.at(BigInt(changes.at(-1)?.revision ?? 0)),
      });
      return parts.map((part, at) => ({
        header,
        events: encoder.encode(part, at < parts.length - 1),
      }));
    };
  }

  get encoded(): readonly EncodedWatchEvents[] {
    return (this.#encoded ??= this.#encode());
  }
}

/** Watchers get the same changes one after the other, so only the last list is remembered. */
export class WatchEventBatchCache {
  #changes: readonly KeyChange[] | null = null;
  readonly #byOptions = new Map<number, EventBatch>();
  readonly #headers: EtcdResponseHeaders;

  constructor(headers: EtcdResponseHeaders) {
    this.#headers = headers;
  }

  of(changes: readonly KeyChange[], versions: VersionStore, options: WatchEventOptions): EventBatch {
    if (this.#changes !== changes) {
      if (this.#changes === null) queueMicrotask(() => this.#forget(null));
      this.#forget(changes);
    }
    const optionsId = idOfOptions(options);
    const known = this.#byOptions.get(optionsId);
    if (known !== undefined) return known;
    const batch = new EventBatch({ changes, versions, headers: this.#headers }, options);
    this.#byOptions.set(optionsId, batch);
    return batch;
  }

  #forget(next: readonly KeyChange[] | null): void {
    this.#changes = next;
    this.#byOptions.clear();
  }
}

/** One bit for each option and each type of event. */
function idOfOptions({ prevKv, fragment, leavesOut }: WatchEventOptions): number {
  let id = (prevKv ? 1 : 0) | (fragment ? 2 : 0);
  for (const type of leavesOut) id |= 4 << type;
  return id;
}

/** Splits events into fragments within the size limit; a single event may exceed it. */
function splitIntoFragments(events: readonly KeyChange[], encoder: WatchEventEncoder): KeyChange[][] {
  const parts: KeyChange[][] = [[]];
  let bytes = 0;
  for (const event of events) {
    const length = encoder.bytesOf([event]);
    if (bytes > 0 && WATCH_RESPONSE_OVERHEAD_BYTES + bytes + length > MAX_FRAGMENT_BYTES) {
      parts.push([]);
      bytes = 0;
    }
    parts.at(-1)?.push(event);
    bytes += length;
  }
  return parts;
}
