/**
 * Runs the steps of all long reads in turn, for at most a millisecond in each turn of the event loop. So heartbeats and
 * small calls wait no longer for a thousand lists than for one.
 */
import type { Steps } from '../../kv/steps.ts';
import { FairQueue, NO_CLIENT } from './fair-queue.ts';

/**
 * A put needs four or five turns of the event loop, and waits in each. So reads get only as long as the node's other work
 * took since their last turn, within these limits.
 */
const MIN_TURN_MS = 0.1;
const MAX_TURN_MS = 1;

const waiting = new FairQueue<() => void>();
let isTurnDue = false;
let askedAtMs = 0;

/** `step` must not throw. Its `owner` takes turns with the other clients. */
export function later(step: () => void, owner = NO_CLIENT): void {
  waiting.push(owner, step);
  if (!isTurnDue) askForTurn();
}

function askForTurn(): void {
  isTurnDue = true;
  askedAtMs = performance.now();
  setImmediate(takeTurn);
}

function takeTurn(): void {
  const nowMs = performance.now();
  const untilMs = nowMs + Math.min(Math.max(nowMs - askedAtMs, MIN_TURN_MS), MAX_TURN_MS);
  for (let step = waiting.shift(); step; step = waiting.shift()) {
    step();
    if (performance.now() >= untilMs) break;
  }
  isTurnDue = false;
  if (waiting.size > 0) askForTurn();
}

/** Runs the first step now and the others later. */
export function runSteps<Result>(steps: Steps<Result>, owner = NO_CLIENT): Result | Promise<Result> {
  const first = steps.next();
  if (first.done) return first.value;
  return new Promise((resolve, reject) => {
    const next = () => {
      try {
        const step = steps.next();
        if (step.done) resolve(step.value);
        else later(next, owner);
      } catch (error) {
        reject(error);
      }
    };
    later(next, owner);
  });
}
