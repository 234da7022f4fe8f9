/** The shape of the probe's load. The simulator's clients follow it too. */
import type { Random } from '../../../../cluster-node/basics/random.ts';

export const WRITERS = 4;
export const KEYS = 4;
export const CALL_TIMEOUT_MS = 1500;
/** A writer picks one of these at random. A swap is two calls: it reads first. */
export const WRITER_CALLS = ['get', 'put', 'put', 'cas'] as const;

const THINK_MS = 120;
/** Drills with a longer budget call less often, because all calls stay in memory until the end. */
const MAX_ROUNDS = 4000;

/** A writer's pause between two calls. */
export function thinkMs(budgetMs: number, random: Random): number {
  return Math.max(THINK_MS, budgetMs / MAX_ROUNDS) * random.between(0.5, 1.5);
}
