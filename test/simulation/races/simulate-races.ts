/** Plays the races. The seed draws only the delays of messages and disks, and the kind of log. */
import { setInvariantHandler } from '../../../cluster-node/shared/basics/invariant.ts';
import { PAXOS_RULES } from '../../../cluster-node/paxos/rules.ts';
import { Violation } from '../../../cluster-node/programs/simulator/violation.ts';
import { assertLinearizableHistory } from '../../../electron/simulator/history.ts';
import { CORRECT } from '../controls.ts';
import type { StoryOutcome } from '../stories.ts';
import { type Race, RACES } from './races.ts';
import { Stage } from './stage.ts';

/** With a control, only its own race is played, and the node's assertions are ignored. */
export function simulateRaces(seed: number, control?: Race): StoryOutcome {
  const previous = control && setInvariantHandler(() => undefined);
  try {
    for (const { weakened, mix, play } of control ? [control] : Object.values(RACES)) {
      const stage = new Stage(
        seed,
        {
          ...CORRECT,
          ...control?.runtime,
          rules: { ...PAXOS_RULES, ...weakened, ...control?.broken },
        },
        mix,
      );
      play(stage);
      assertLinearizableHistory(stage.world.history);
    }
    return { seed, seen: {}, violation: null };
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    return { seed, seen: {}, violation: { invariant: error.invariant, detail: error.message } };
  } finally {
    if (previous) setInvariantHandler(previous);
  }
}
