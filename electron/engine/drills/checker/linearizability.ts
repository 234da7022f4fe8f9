/**
 * Checks linearizability: is there an order of these operations, each at some moment between its call and its return,
 * in which a single copy of the data would have given the same answers? Uses the search by Wing & Gong ("Testing and
 * verifying concurrent objects", 1993) and remembers tried configurations like Lowe ("Testing for linearizability",
 * 2017). Each partition (key) is checked separately.
 *
 * The search (search.ts) builds an order from the beginning. Three rules keep it small without changing the verdict:
 * - A read that fits now and does not change the state is placed immediately.
 * - An operation with an unknown result is tried after all others, and only if the next operation would have a
 *   different result without it.
 * - A configuration (placed operations and state) that led nowhere is not tried again.
 *
 * Pure and synchronous, without a clock: the same history gives the same verdict after the same number of steps.
 */
import type { Model, Operation } from './history.ts';
import { Search } from './search.ts';
import { lineOf, unexplainable } from './unexplainable.ts';

export type Verdict =
  | { readonly kind: 'ok'; readonly steps: number }
  | {
      readonly kind: 'violation';
      /**
       * A small set of operations that no order explains, even if the results of all others are unknown. Sorted by
       * call.
       */
      readonly window: readonly string[];
      /** The same operations, each with its request and answer as text. */
      readonly calls: readonly (Operation<unknown, unknown> & { readonly text: string })[];
      readonly steps: number;
    }
  /** The search was given up without a result. */
  | { readonly kind: 'unknown'; readonly why: string; readonly steps: number };

/** Takes some seconds on one core. */
const DEFAULT_MAX_STEPS = 50_000_000;

/**
 * Checks the operations of one partition. `maxSteps` limits the effort: it is about the number of calls to the model.
 */
export function checkLinearizable<State extends object, Input, Output>(
  model: Model<State, Input, Output>,
  history: readonly Operation<Input, Output>[],
  maxSteps = DEFAULT_MAX_STEPS,
): Verdict {
  const { verdict, steps } = new Search(model, history, maxSteps).run();
  if (verdict === 'ok') return { kind: 'ok', steps };
  if (verdict === 'unknown') return { kind: 'unknown', why: `no result within ${maxSteps} steps`, steps };
  const fewest = unexplainable(model, history, 2 * steps + 1_000_000);
  const calls = fewest.map((op) => Object.assign({ text: model.describe(op.input, op.returned?.output) }, op));
  return { kind: 'violation', window: fewest.map((op) => lineOf(model, op)), calls, steps };
}
