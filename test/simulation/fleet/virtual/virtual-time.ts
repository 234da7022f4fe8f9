/**
 * Runs asynchronous code on the scheduler of a seed. While it is installed, timers, clocks and random numbers come from
 * the seed, and file access and WebCrypto happen one after the other as its events. So the engine needs no seam for them.
 *
 * It replaces globals: only one may be installed in a thread, and nothing else should run there meanwhile.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { VirtualTimeScheduler } from '../../../../cluster-node/programs/simulator/scheduler.ts';
import { replaceCrypto } from './crypto.ts';
import { replaceFiles } from './files.ts';
import { functionOf, redirect } from './redirect.ts';
import type { Runtime } from './runtime.ts';
import { replaceTimers } from './timers.ts';

const realImmediate = functionOf(globalThis, 'setImmediate');
/** Node settles promises between two immediates, and queueing many at once saves turns of its event loop. */
const EVENTS_PER_TURN = 64;
const WORK_MS = 0.02;
const RANDOM_STREAM = 900;

const current = new AsyncLocalStorage<VirtualProcess | undefined>();

/** Owns the timers and the file access of the code that it runs, across `await`. Those of a killed one never end. */
export class VirtualProcess {
  isAlive = true;

  run<T>(work: () => T): T {
    return current.run(this, work);
  }

  kill(): void {
    this.isAlive = false;
  }
}

/** undefined: the caller is part of the world. */
export function currentProcess(): VirtualProcess | undefined {
  return current.getStore();
}

/** Runs `work` as part of no process, so that its timers outlive the caller. */
export function inWorld<T>(work: () => T): T {
  return current.run(undefined, work);
}

let installed: Runtime | null = null;

export function currentRuntime(): Runtime {
  if (installed === null) throw new Error('no seed runs');
  return installed;
}

/** Returns a function that gives the running seed's own value. */
export function ofEachSeed<T>(create: (runtime: Runtime) => T): () => T {
  let last: { readonly runtime: Runtime; readonly value: T } | undefined;
  return () => {
    const runtime = currentRuntime();
    if (last?.runtime !== runtime) last = { runtime, value: create(runtime) };
    return last.value;
  };
}

const OUTSIDE = new VirtualProcess();

export class VirtualTime {
  readonly scheduler: VirtualTimeScheduler;
  readonly #undo: (() => void)[] = [];
  /** Real work that the last event has begun. Time stands still until it has ended. */
  #working: Promise<void> | null = null;

  constructor(scheduler: VirtualTimeScheduler) {
    this.scheduler = scheduler;
    const runtime: Runtime = {
      nowMs: () => scheduler.nowMs,
      random: scheduler.stream(RANDOM_STREAM),
      after: (delayMs, run) => this.#after(delayMs, run),
      inTurn: (work) => this.#inTurn(work),
      outside: (work) => this.#inTurn(() => OUTSIDE.run(work)),
      isOutside: () => current.getStore() === OUTSIDE,
      isInProcess: () => current.getStore() !== undefined,
      replace: (target, replacements) =>
        this.#undo.push(...Object.entries(replacements).map(([name, to]) => redirect(target, name, to))),
      atEnd: (undo) => this.#undo.push(undo),
    };
    installed = runtime;
    runtime.atEnd(() => (installed = null));
    replaceTimers(runtime);
    replaceFiles(runtime);
    replaceCrypto(runtime);
  }

  /** Gives the thread its real timers back. */
  restore(): void {
    for (const undo of this.#undo.splice(0).reverse()) undo();
  }

  /** Like the scheduler's, but promises settle after each event. Rejects with what an event throws. */
  async runUntil(endMs: number, isDone: () => boolean = () => false): Promise<boolean> {
    for (;;) {
      const isOver = await inWorld(() => this.#turn(endMs, isDone));
      if (isOver) return isDone();
      await this.#working;
      this.#working = null;
    }
  }

  /** Lets time pass until `work` has ended, and returns its result. Throws if it takes longer than `withinMs`. */
  async finish<T>(work: Promise<T>, withinMs = 3_600_000): Promise<T> {
    let hasEnded = false;
    const end = () => {
      hasEnded = true;
    };
    work.then(end, end);
    if (await this.runUntil(this.scheduler.nowMs + withinMs, () => hasEnded)) return work;
    throw new Error(`not finished within ${withinMs} virtual ms`);
  }

  /** Runs some events. Resolves with true if nothing is left to wait for. */
  #turn(endMs: number, isDone: () => boolean): Promise<boolean> {
    const { scheduler } = this;
    const { promise, resolve, reject } = Promise.withResolvers<boolean>();
    let isOver = false;
    const step = () => {
      if (isOver || this.#working !== null) return;
      try {
        const { events } = scheduler;
        isOver = isDone() || !scheduler.runUntil(endMs, () => scheduler.events > events);
      } catch (error) {
        isOver = true;
        reject(error);
      }
    };
    for (let at = 0; at < EVENTS_PER_TURN; at++) realImmediate(step);
    realImmediate(() => resolve(isOver));
    return promise;
  }

  #after(delayMs: number, run: () => void): void {
    const owner = current.getStore();
    this.scheduler.after(delayMs, owner === undefined ? run : () => owner.isAlive && owner.run(run));
  }

  #inTurn<T>(work: () => T | Promise<T>): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    this.#after(WORK_MS, () => {
      try {
        const result = work();
        if (result instanceof Promise) this.#working = result.then(resolve, reject);
        else resolve(result);
      } catch (error) {
        reject(error);
      }
    });
    return promise;
  }
}
