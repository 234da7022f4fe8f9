/**
 * Gathers the events of one stream's watchers that share their keys with many others. A response costs node and client
 * about ten times as much as one more event in it. So after a round of responses the stream pauses, and each watcher
 * then gets all its new events in one response. The first event after a quiet time is sent at once.
 */
import type { BidiStream } from '../../identity/identified-call.ts';
import { type EncodedWatchEvents, WATCH_RESPONSE_OVERHEAD_BYTES } from './watch-events.ts';

/** From this many watchers of the same keys on one node, their events are gathered. */
export const MIN_WATCHERS_TO_BATCH = 32;
/** The pause between rounds, per watcher: about ten times the combined time that node and client spend on one response. */
const REST_MS_PER_WATCHER = 0.15;
const MAX_REST_MS = 50;
const MAX_RESPONSE_BYTES = 64 * 1024;
/** A round of responses continues once the client has read this many bytes. */
const QUEUED_BYTES = 256 * 1024;

/** Large events gain nothing by waiting for others. */
export function shouldBatchEvents(eventsBytes: number, crowd: number): boolean {
  return crowd >= MIN_WATCHERS_TO_BATCH && eventsBytes < MAX_RESPONSE_BYTES;
}

export interface WatchEventRecipient {
  sendEvents(header: Uint8Array, events: Uint8Array): void;
}

interface Held {
  /** The response header of the newest events. */
  header: Uint8Array;
  /** In protobuf, concatenated encodings of a repeated field form one list. */
  readonly events: Uint8Array[];
  /** The bytes charged to the stream's budget. */
  bytes: number;
}

interface WatchEventBufferDeps {
  readonly bidiCall: Pick<BidiStream, 'room' | 'unsentBytes' | 'hasRoomFor'>;
  readonly onRoundEnded: () => void;
}

export class WatchEventBuffer {
  /** The size of the events of all recipients. */
  bytes = 0;
  readonly #deps: WatchEventBufferDeps;
  readonly #held = new Map<WatchEventRecipient, Held>();
  /** The recipients that this round has not served yet, in reverse order. */
  #round: WatchEventRecipient[] = [];
  #state: 'idle' | 'resting' | 'sending' | 'waitingForClient' = 'idle';
  #restMs = 0;
  /** Most recipients of a round get the same events as the previous recipient. */
  #joined: { readonly parts: readonly Uint8Array[]; readonly whole: Uint8Array } | null = null;

  constructor(deps: WatchEventBufferDeps) {
    this.#deps = deps;
  }

  has(recipient: WatchEventRecipient): boolean {
    return this.#held.has(recipient);
  }

  /** `crowd`: how many watchers get these events. Returns false and holds nothing new if there is no room. */
  hold(recipient: WatchEventRecipient, { header, events }: EncodedWatchEvents, crowd: number): boolean {
    const earlier = this.#held.get(recipient);
    const isFull = (earlier?.bytes ?? 0) + events.length > MAX_RESPONSE_BYTES;
    if (isFull && !this.release(recipient)) return false;
    const held = earlier === undefined || isFull ? { header, events: [], bytes: 0 } : earlier;
    const bytes = events.length + (held.bytes === 0 ? WATCH_RESPONSE_OVERHEAD_BYTES : 0);
    if (!this.#deps.bidiCall.room.take(bytes)) return false;
    if (held.bytes === 0) this.#held.set(recipient, held);
    held.header = header;
    held.events.push(events);
    held.bytes += bytes;
    this.bytes += bytes;
    this.#restMs = Math.min(crowd * REST_MS_PER_WATCHER, MAX_REST_MS);
    if (this.#state !== 'idle') return true;
    this.#state = 'resting';
    queueMicrotask(this.#beginRound);
    return true;
  }

  /** Sends the recipient's events now. Returns false if there is no room for that. */
  release(recipient: WatchEventRecipient): boolean {
    const held = this.#held.get(recipient);
    if (held === undefined) return true;
    if (!this.#deps.bidiCall.hasRoomFor(1, held.bytes)) return false;
    this.drop(recipient);
    recipient.sendEvents(held.header, this.#join(held.events));
    return true;
  }

  /** For a recipient that has ended. */
  drop(recipient: WatchEventRecipient): void {
    const bytes = this.#held.get(recipient)?.bytes ?? 0;
    this.#held.delete(recipient);
    this.#deps.bidiCall.room.give(bytes);
    this.bytes -= bytes;
  }

  onDrained(): void {
    if (this.#state === 'waitingForClient') this.#send();
  }

  #join(parts: readonly Uint8Array[]): Uint8Array {
    const last = this.#joined;
    if (last?.parts.length === parts.length && parts.every((part, at) => part === last.parts[at])) return last.whole;
    this.#joined = { parts, whole: parts.length === 1 ? (parts[0] as Uint8Array) : Buffer.concat(parts) };
    return this.#joined.whole;
  }

  readonly #beginRound = (): void => {
    this.#joined = null;
    this.#round = [...this.#held.keys()].reverse();
    if (this.#round.length > 0) return this.#send();
    this.#state = 'idle';
    this.#deps.onRoundEnded();
  };

  #send(): void {
    this.#state = 'sending';
    while (this.#round.length > 0 && this.#deps.bidiCall.unsentBytes < QUEUED_BYTES)
      // A recipient without room waits for the next round.
      this.release(this.#round.pop() as WatchEventRecipient);
    this.#state = this.#round.length > 0 ? 'waitingForClient' : 'resting';
    if (this.#state !== 'resting') return;
    setTimeout(this.#beginRound, this.#restMs).unref();
    this.#deps.onRoundEnded();
  }
}
