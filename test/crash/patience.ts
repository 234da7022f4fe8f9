import { until } from '../fixtures/until.ts';

/** `SYNOD_CRASH_SECONDS=600 npm test -- test/crash` makes each loop of faults last ten minutes. */
export const longRunMs = Number(process.env.SYNOD_CRASH_SECONDS ?? 0) * 1000;

/** The rounds of a loop of faults: this many, however busy the machine is, and more in a long run. */
export function* faultRounds(count: number): Generator<number> {
  const endMs = performance.now() + longRunMs;
  for (let round = 1; round <= count || performance.now() < endMs; round++) yield round;
}

/** `SYNOD_CRASH_SEED` draws other victims and moments; without it they are always the same. */
export const crashSeed = Number(process.env.SYNOD_CRASH_SEED ?? 1);

/** For what takes a moment on an idle machine: how long it may take on a busy one. */
export const PATIENCE_MS = 40_000;

/** Like `until`, with that patience. */
export function eventually<T>(
  what: string,
  ask: () => Promise<T | null | undefined | false> | T | null | undefined | false,
) {
  return until(what, ask, PATIENCE_MS);
}
