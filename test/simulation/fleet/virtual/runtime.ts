import type { Random } from '../../../../cluster-node/shared/basics/random.ts';

/** What the replacements of Node's timers, files and cryptography are made with. */
export interface Runtime {
  readonly nowMs: () => number;
  readonly random: Random;
  /** Runs `run` later in the calling process, unless that is killed by then. */
  readonly after: (delayMs: number, run: () => void) => void;
  /** Does real work as an event of its own. No other event runs until the work has ended. */
  readonly inTurn: <T>(work: () => T | Promise<T>) => Promise<T>;
  /** Like `inTurn`, but the work draws nothing from the seed, so it makes no difference whether a cache answers. */
  readonly outside: <T>(work: () => Promise<T>) => Promise<T>;
  readonly isOutside: () => boolean;
  /** false: the caller is the simulator, or whatever runs it. */
  readonly isInProcess: () => boolean;
  /** Sets properties of `target` until the simulation ends. */
  readonly replace: (target: object, replacements: Readonly<Record<string, unknown>>) => void;
  readonly atEnd: (undo: () => void) => void;
}
