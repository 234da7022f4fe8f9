/**
 * Shares processing time fairly among the messages of streaming calls: client by client, and within a client stream by
 * stream. A client that sends without pause is served a little at a time, so that the node has time for everything
 * else.
 */
import type { TaskScheduler, TimeSlicedTask } from '../transport/grpc/call-stages.ts';
type Listener = Pick<TaskScheduler, 'ask'>;

/** A queue of tasks, which run one after another whenever the queue itself gets a time slice. */
export class TimeSliceQueue implements TimeSlicedTask, TaskScheduler {
  readonly #listener: Listener;
  readonly #waiting = new Set<TimeSlicedTask>();

  constructor(listener: Listener) {
    this.#listener = listener;
  }

  ask(talker: TimeSlicedTask): void {
    this.#waiting.add(talker);
    this.#listener.ask(this);
  }

  delete(talker: TimeSlicedTask): void {
    this.#waiting.delete(talker);
  }

  hear(untilMs: number): boolean {
    for (const talker of this.#waiting) {
      this.#waiting.delete(talker);
      if (talker.hear(untilMs)) this.#waiting.add(talker);
      if (performance.now() >= untilMs) break;
    }
    return this.#waiting.size > 0;
  }
}

const SLICE_MS = 1;
/**
 * After processing messages, the node does other work for this many times as long. The pause is capped, since something
 * else may have inflated the measured time.
 */
const REST = 2;
const MAX_REST_MS = 20;

/** Runs one task, with pauses between its time slices. */
export class TaskThrottle implements Listener {
  /** Processing time in this event loop iteration only, so a client that awaits each response causes no pause. */
  #heardMs = 0;
  #isResting = false;

  ask(talker: TimeSlicedTask): void {
    if (!this.#isResting) this.#serve(talker, 1);
  }

  #serve(talker: TimeSlicedTask, slices: number): void {
    const beganMs = performance.now();
    if (this.#heardMs === 0) setImmediate(() => (this.#heardMs = 0));
    for (let served = 0; served < slices; served++) if (!talker.hear(performance.now() + SLICE_MS)) break;
    this.#heardMs += performance.now() - beganMs;
    if (this.#heardMs >= SLICE_MS) this.#rest(talker);
  }

  #rest(talker: TimeSlicedTask): void {
    this.#isResting = true;
    const restMs = Math.min(this.#heardMs * REST, MAX_REST_MS);
    this.#heardMs = 0;
    const dueAtMs = performance.now() + restMs;
    setTimeout(() => {
      this.#isResting = false;
      // Grant extra slices after an overlong pause, or other work, such as handshakes, would starve lease renewals.
      const lateMs = Math.min(performance.now() - dueAtMs, MAX_REST_MS);
      this.#serve(talker, Math.max(1, Math.floor(lateMs / (REST * SLICE_MS))));
    }, restMs);
  }
}
