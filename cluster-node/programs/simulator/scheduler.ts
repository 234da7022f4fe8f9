/**
 * Virtual time and seeded randomness. Each concern draws from its own random stream, so that leaving one fault out of a
 * history disturbs the rest as little as possible.
 */
import { Random } from '../../shared/basics/random.ts';

export class VirtualTimeScheduler {
  nowMs = 0;
  /** Events that have run. */
  events = 0;
  readonly #seed: number;
  readonly #heap = new EventHeap();

  constructor(seed: number) {
    this.#seed = seed;
  }

  /** The random stream for one concern: the same number gives the same draws, whatever others draw. */
  stream(concern: number): Random {
    return new Random(Math.imul(this.#seed, 0x9e3779b1) ^ Math.imul(concern, 0x85ebca6b));
  }

  after(delayMs: number, run: () => void): void {
    this.#heap.schedule(this.nowMs + delayMs, run);
  }

  /** Runs until virtual time `endMs`, or until `isDone` (asked after each event); returns whether it was done. */
  runUntil(endMs: number, isDone: () => boolean): boolean {
    while (!isDone()) {
      const event = this.#heap.pop();
      if (event === undefined || event.atMs > endMs) {
        if (event) this.#heap.schedule(event.atMs, event.run);
        this.nowMs = endMs;
        return isDone();
      }
      this.nowMs = event.atMs;
      this.events += 1;
      event.run();
    }
    return true;
  }
}

/** What happens next in virtual time; events with the same time happen in the order in which they were scheduled. */
interface Event {
  readonly atMs: number;
  readonly order: number;
  readonly run: () => void;
}

export class EventHeap {
  #events: Event[] = [];
  #scheduled = 0;

  schedule(atMs: number, run: () => void): void {
    const events = this.#events;
    const event = { atMs, order: this.#scheduled++, run };
    let at = events.length;
    events.push(event);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (!isBefore(event, events[parent] as Event)) break;
      events[at] = events[parent] as Event;
      at = parent;
    }
    events[at] = event;
  }

  /** Removes and returns the earliest event; undefined when there is none. */
  pop(): Event | undefined {
    const events = this.#events;
    const earliest = events[0];
    const moved = events.pop();
    if (moved === undefined || earliest === moved) return earliest;
    let at = 0;
    for (let child = 1; child < events.length; child = 2 * at + 1) {
      if (child + 1 < events.length && isBefore(events[child + 1] as Event, events[child] as Event)) child += 1;
      if (!isBefore(events[child] as Event, moved)) break;
      events[at] = events[child] as Event;
      at = child;
    }
    events[at] = moved;
    return earliest;
  }
}

function isBefore(a: Event, b: Event): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}
