/** Which trial comes next. Every pair of change and state is played once before any is played again. Pure. */
import type { Outcome, Trial } from './trial.ts';

export type Pair = Pick<Trial, 'change' | 'state'>;
export type Result = Trial & Outcome & { readonly seconds: number };

/** Every pair once, in an order in which neighbours differ in both. */
export function pairsOf(changed: readonly string[], bad: readonly string[]): Pair[] {
  return bad.flatMap((_, shift) =>
    changed.map((change, at) => ({ change, state: bad[(at + shift) % bad.length] as string })),
  );
}

/**
 * A pair's first trial is not interrupted, and shows how many steps the change has. The further ones begin in the
 * middle, where most is unfinished. null: all are played.
 */
export function nextTrial(pairs: readonly Pair[], results: readonly Result[], seed: number): Trial | null {
  const open = pairs.flatMap((pair) => {
    const played = results.filter(({ change, state }) => change === pair.change && state === pair.state);
    const whole = played.find(({ steps }) => steps === 0);
    const [steps] = whole === undefined ? [0] : stepsLeft(whole.done.length, played);
    return steps === undefined ? [] : [{ played: played.length, trial: { ...pair, steps, seed: seed + steps } }];
  });
  return open.toSorted((one, other) => one.played - other.played)[0]?.trial ?? null;
}

/** Steps that follow each other quickly may all be done before the console dies. */
function stepsLeft(count: number, played: readonly Result[]): number[] {
  const kills = played.filter(({ steps }) => steps > 0);
  const isCovered = (at: number) => kills.some(({ steps, done }) => steps <= at && at <= Math.max(steps, done.length));
  const fromMiddle = (at: number) => Math.abs(at - (count + 1) / 2);
  return Array.from({ length: count }, (_, at) => at + 1)
    .filter((at) => !isCovered(at))
    .toSorted((one, other) => fromMiddle(one) - fromMiddle(other));
}
