/**
 * Runs the steps of all long reads round-robin, for at most a millisecond in each iteration of the event loop. So
 * heartbeats and small calls wait no longer for a thousand lists than for one.
 */
import type { WorkSteps } from '../../../kv/steps.ts';
import { FairQueue, NO_CLIENT } from './fair-queue.ts';

/**
 * Bounds of a time slice for reads. Within them, a slice lasts as long as the node's other work took since the last
 * slice, because a put needs four or five event loop iterations and waits for a slice in each.
 */
const MIN_SLICE_MS = 0.1;
const MAX_SLICE_MS = 1;

const waiting = new FairQueue<() => void>();
let isSliceDue = false;
let askedAtMs = 0;

/** `step` must not throw. Steps are scheduled round-robin by their `owner`. */
export function scheduleWorkStep(step: () => void, owner = NO_CLIENT): void {
  waiting.push(owner, step);
  if (!isSliceDue) scheduleSlice();
}

function scheduleSlice(): void {
  isSliceDue = true;
  askedAtMs = performance.now();
  setImmediate(runSlice);
}

function runSlice(): void {
  const nowMs = performance.now();
  const untilMs = nowMs + Math.min(Math.max(nowMs - askedAtMs, MIN_SLICE_MS), MAX_SLICE_MS);
  for (let step = waiting.shift(); step; step = waiting.shift()) {
    step();
    if (performance.now() >= untilMs) break;
  }
  isSliceDue = false;
  if (waiting.size > 0) scheduleSlice();
}

/** Runs the first step now and the others later. */
export function runStepsDeferred<Result>(steps: WorkSteps<Result>, owner = NO_CLIENT): Result | Promise<Result> {
  const first = steps.next();
  if (first.done) return first.value;
  return new Promise((resolve, reject) => {
    const next = () => {
      try {
        const step = steps.next();
        if (step.done) resolve(step.value);
        else scheduleWorkStep(next, owner);
      } catch (error) {
        reject(error);
      }
    };
    scheduleWorkStep(next, owner);
  });
}
