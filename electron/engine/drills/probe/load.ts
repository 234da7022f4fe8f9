/** The shape of the probe's load. The simulator's clients follow it too. */
import type { Random } from '../../../../cluster-node/shared/basics/random.ts';

export const PROBE_WRITER_COUNT = 4;
export const PROBE_KEY_COUNT = 4;
export const PROBE_CALL_TIMEOUT_MS = 1500;
/** Every second round is a put, because a compare-and-swap (a read, then a write) writes nothing if it loses the race. */
const ROUNDS = ['get', 'put', 'cas', 'put'] as const;
const CALLS_PER_ROUND = 1.25;

/** The order is fixed, because a chance run of reads would look like a write gap. */
export const probeOperationOfRound = (round: number): (typeof ROUNDS)[number] => ROUNDS[round % ROUNDS.length] ?? 'put';

/** A writer's pause between two rounds. */
export function randomThinkTimeMs(thinkMs: number, random: Random): number {
  return thinkMs * random.between(0.5, 1.5);
}

/** The mean time between the calls of a writer that is answered at once. */
export const meanCallIntervalMs = (thinkMs: number): number => thinkMs / CALLS_PER_ROUND;
