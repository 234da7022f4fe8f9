/**
 * Runs requests on a scratch cluster after a node has started. V8 compiles only code that runs often, so a lightly loaded
 * node would otherwise interpret its request path for hours. The warm-up uses only spare CPU time, and gives up if
 * there is none.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { WarmUpCluster } from './scratch-cluster.ts';
import { sendWarmUpRequests } from './scratch-requests.ts';

/** Counted from the node's start. */
const WINDOW_MS = { from: 5000, until: 28_000 };
/** The share of a core that the whole process may use, including real requests and V8's compiler threads. */
const MAX_CPU_RATIO = 0.2;
const STEP_PAUSE_MS = 10;
/** The warm-up continues only after the host has had spare capacity for this long. */
const QUIET_MS = 3000;
const BUSY_PAUSE_MS = 500;
/** CPU time above that share. The maximum limits how long a past burst of real work delays the next step. */
const CPU_DEBT_MS = { tolerated: 5, max: 200 };

export interface JitWarmUpConditions {
  /** A real request is in progress. */
  readonly isServing: () => boolean;
  /** The node is in service, and its host has CPU time and memory to spare. */
  readonly hasCapacity: () => boolean;
}

const processClock = {
  nowMs: () => performance.now(),
  cpuMs: () => {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1000;
  },
  sleep: (ms: number): Promise<void> => sleep(ms, undefined, { ref: false }),
};

export class JitWarmUp {
  /** Kept after the end, because V8 discards compiled code when an object that it refers to is collected. */
  scratch: WarmUpCluster | null = null;
  readonly #conditions: JitWarmUpConditions;
  readonly #clock: typeof processClock;

  constructor(conditions: JitWarmUpConditions, clock = processClock) {
    this.#conditions = conditions;
    this.#clock = clock;
  }

  async run(): Promise<{ readonly steps: number; readonly isComplete: boolean }> {
    let requests: AsyncGenerator<void> | undefined;
    let steps = 0;
    try {
      for await (const _ of this.#permits()) {
        requests ??= sendWarmUpRequests((this.scratch = new WarmUpCluster()));
        if ((await requests.next()).done) return { steps, isComplete: true };
        steps += 1;
      }
      return { steps, isComplete: false };
    } finally {
      await this.scratch?.close();
    }
  }

  /** Yields whenever a step may run, until the window ends. */
  async *#permits(): AsyncGenerator<void> {
    const { nowMs, cpuMs, sleep: pause } = this.#clock;
    const { isServing, hasCapacity } = this.#conditions;
    const endMs = nowMs() + WINDOW_MS.until;
    let resumeAtMs = nowMs() + WINDOW_MS.from;
    let before = { atMs: nowMs(), cpuMs: cpuMs() };
    let debtMs = 0;
    while (nowMs() < endMs) {
      const now = { atMs: nowMs(), cpuMs: cpuMs() };
      const excessMs = now.cpuMs - before.cpuMs - (now.atMs - before.atMs) * MAX_CPU_RATIO;
      debtMs = Math.min(CPU_DEBT_MS.max, Math.max(0, debtMs) + excessMs);
      before = now;
      if (!hasCapacity()) resumeAtMs = Math.max(resumeAtMs, now.atMs + QUIET_MS);
      const isBusy = now.atMs < resumeAtMs;
      if (!isBusy && debtMs <= CPU_DEBT_MS.tolerated && !isServing()) yield;
      await pause(isBusy ? BUSY_PAUSE_MS : Math.max(STEP_PAUSE_MS, debtMs / MAX_CPU_RATIO));
    }
  }
}
