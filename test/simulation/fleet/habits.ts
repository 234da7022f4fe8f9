/**
 * Swarm testing: each seed favours a few commands and mishaps, and leaves others out. With one mixture for all seeds,
 * frequent mishaps would hide what takes a calm moment, or the same two commands in a row.
 */
import type { Random } from '../../../cluster-node/shared/basics/random.ts';
import { narrowed, type Theme } from './commands.ts';

export type Habits = ReturnType<typeof drawHabits>;

/** Numbers without a unit are chances. */
export function drawHabits(theme: Theme, random: Random) {
  return {
    ...narrowed(theme, random),
    disaster: random.pick([theme.disaster, theme.disaster, theme.disaster, 0.8]),
    beside: random.pick([0, theme.beside, theme.beside]),
    fault: random.pick([0, 0.4]),
    late: random.pick([0, 0.3]),
    kill: random.pick([0, 0.9, 0.9]),
    /** See `Mishaps`. 0: a command is killed at one point instead. */
    killsAtNewSteps: random.pick([0, 0, 0.3, 1]),
    /** After a kill, the operator gives another command instead of the same. */
    changesMind: random.pick([0.1, 0.8]),
    /** Clients are idle from the start of a command, so that their next write may meet a step of the one after it. */
    idle: random.pick([0, 0, 0.8]),
    /** A long lease outlasts a command's outage. */
    leaseSeconds: random.pick([6, 120]),
  };
}
