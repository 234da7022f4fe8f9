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
import type { ConsistencyModel, HistoryOperation } from './history.ts';
import { LinearizationSearch } from './search.ts';

export type LinearizabilityVerdict =
  | { readonly kind: 'ok'; readonly steps: number }
  | {
      readonly kind: 'violation';
      /**
       * A small set of operations that no order explains, even if the results of all others are unknown. Sorted by
       * call.
       */
      readonly window: readonly string[];
      /** The same operations, each with its request and answer as text. */
      readonly calls: readonly (HistoryOperation<unknown, unknown> & { readonly text: string })[];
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
  model: ConsistencyModel<State, Input, Output>,
  history: readonly HistoryOperation<Input, Output>[],
  maxSteps = DEFAULT_MAX_STEPS,
): LinearizabilityVerdict {
  const { verdict, steps } = new LinearizationSearch(model, history, maxSteps).run();
  if (verdict === 'ok') return { kind: 'ok', steps };
  if (verdict === 'unknown') return { kind: 'unknown', why: `no result within ${maxSteps} steps`, steps };
  const fewest = findCounterexample(model, history, 2 * steps + 1_000_000);
  const calls = fewest.map((op) => Object.assign({ text: model.describe(op.input, op.returned?.output) }, op));
  return { kind: 'violation', window: fewest.map((op) => formatOperation(model, op)), calls, steps };
}

/**
 * Reduces a violation until people can read it. If an operation's result is taken as unknown, more orders are
 * possible. So if there is still a violation with all other results unknown, these few operations alone prove it.
 * Returns the operations that no order explains, sorted by call. `maxSteps` limits the effort of
 * each attempt to omit something; the total is ten times that. Operations that would take longer are kept.
 */
function findCounterexample<State extends object, Input, Output>(
  model: ConsistencyModel<State, Input, Output>,
  history: readonly HistoryOperation<Input, Output>[],
  maxSteps: number,
): HistoryOperation<Input, Output>[] {
  type Op = HistoryOperation<Input, Output>;
  let left = 10 * maxSteps;
  const isViolation = (operations: readonly Op[]) => {
    const { verdict, steps } = new LinearizationSearch(model, operations, Math.min(maxSteps, left)).run();
    left = Math.max(0, left - steps);
    return verdict === 'violation';
  };
  const byReturn = history.filter(({ returned }) => returned !== null).toSorted((a, b) => returnOf(a) - returnOf(b));
  const upTo = (count: number) => withOnly(history, byReturn.slice(0, count));
  // The first wrong answer. Everything before it can be explained.
  const count = firstThat(byReturn.length, (tried) => isViolation(upTo(tried)));
  const answered = byReturn.slice(0, count);
  const kept = fewest(answered, (fewer) => isViolation(withOnly(history, fewer)));
  return kept.toSorted((a, b) => a.calledAt - b.calledAt);
}

/** The history in which the results of all other operations are unknown. */
function withOnly<Input, Output>(
  history: readonly HistoryOperation<Input, Output>[],
  kept: readonly HistoryOperation<Input, Output>[],
): HistoryOperation<Input, Output>[] {
  const known = new Set(kept);
  return history.map((op) => (known.has(op) ? op : { ...op, returned: null }));
}

/** The smallest number from 1 to `last` for which `holds` is true. It must be true for all higher ones. */
function firstThat(last: number, holds: (tried: number) => boolean): number {
  let from = 1;
  let to = last;
  while (from < to) {
    const middle = Math.floor((from + to) / 2);
    if (holds(middle)) to = middle;
    else from = middle + 1;
  }
  return to;
}

/** Omits smaller and smaller parts of `items`, as long as `holds` is true for the rest. */
function fewest<T>(items: readonly T[], holds: (rest: readonly T[]) => boolean): readonly T[] {
  let rest = items;
  for (let size = Math.ceil(rest.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2))
    for (let at = 0; at < rest.length;) {
      const fewer = [...rest.slice(0, at), ...rest.slice(at + size)];
      if (holds(fewer)) rest = fewer;
      else at += size;
    }
  return rest;
}

function formatOperation<State extends object, Input, Output>(
  model: ConsistencyModel<State, Input, Output>,
  { client, calledAt, returned, input }: HistoryOperation<Input, Output>,
): string {
  return `client ${client}, ${calledAt} to ${returned?.at ?? 'the end'}: ${model.describe(input, returned?.output)}`;
}

function returnOf<Input, Output>({ returned }: HistoryOperation<Input, Output>): number {
  return returned?.at ?? Number.POSITIVE_INFINITY;
}
