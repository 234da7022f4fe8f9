/**
 * Shares processing time fairly among the messages of streaming calls: client by client, and within a client stream by
 * stream. A client that sends without pause is served a little at a time, so that the node has time for everything
 * else.
 */
import type { TaskScheduler, TimeSlicedTask } from '../transport/grpc/call-stages.ts';
type ParentScheduler = Pick<TaskScheduler, 'schedule'>;

/** A queue of tasks, which run one after another whenever the queue itself gets a time slice. */
export class TimeSliceQueue implements TimeSlicedTask, TaskScheduler {
  readonly #parent: ParentScheduler;
  readonly #waiting = new Set<TimeSlicedTask>();

  constructor(parent: ParentScheduler) {
    this.#parent = parent;
  }

  schedule(task: TimeSlicedTask): void {
    this.#waiting.add(task);
    this.#parent.schedule(this);
  }

  delete(task: TimeSlicedTask): void {
    this.#waiting.delete(task);
  }

  runSlice(untilMs: number): boolean {
    for (const task of this.#waiting) {
      this.#waiting.delete(task);
      if (task.runSlice(untilMs)) this.#waiting.add(task);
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
export class TaskThrottle implements ParentScheduler {
  /** Processing time in this event loop iteration only, so a client that awaits each response causes no pause. */
  #busyMs = 0;
  #isPaused = false;

  schedule(task: TimeSlicedTask): void {
    if (!this.#isPaused) this.#serve(task, 1);
  }

  #serve(task: TimeSlicedTask, slices: number): void {
    const beganMs = performance.now();
    if (this.#busyMs === 0) setImmediate(() => (this.#busyMs = 0));
    for (let served = 0; served < slices; served++) if (!task.runSlice(performance.now() + SLICE_MS)) break;
    this.#busyMs += performance.now() - beganMs;
    if (this.#busyMs >= SLICE_MS) this.#pause(task);
  }

  #pause(task: TimeSlicedTask): void {
    this.#isPaused = true;
    const restMs = Math.min(this.#busyMs * REST, MAX_REST_MS);
    this.#busyMs = 0;
    const dueAtMs = performance.now() + restMs;
    setTimeout(() => {
      this.#isPaused = false;
      // Grant extra slices after an overlong pause, or other work, such as handshakes, would starve lease renewals.
      const lateMs = Math.min(performance.now() - dueAtMs, MAX_REST_MS);
      this.#serve(task, Math.max(1, Math.floor(lateMs / (REST * SLICE_MS))));
    }, restMs);
  }
}
