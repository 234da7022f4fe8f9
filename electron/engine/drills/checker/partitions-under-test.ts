import type { ConsistencyModel, HistoryOperation } from './history.ts';
import { checkLinearizable, type LinearizabilityVerdict } from './linearizability.ts';

/**
 * Checks each partition separately, because their operations are independent. Returns the worst verdict with its
 * partition.
 */
export function checkPartitions<State extends object, Input, Output>(
  model: ConsistencyModel<State, Input, Output>,
  history: readonly HistoryOperation<Input, Output>[],
  { partitionOf, maxSteps }: { readonly partitionOf: (input: Input) => string; readonly maxSteps?: number },
): LinearizabilityVerdict {
  let steps = 0;
  let unknown: LinearizabilityVerdict | null = null;
  for (const [partition, operations] of Map.groupBy(history, ({ input }) => partitionOf(input))) {
    const verdict = checkLinearizable(model, operations, maxSteps);
    steps += verdict.steps;
    if (verdict.kind === 'violation') return { ...verdict, window: [`${partition}:`, ...verdict.window], steps };
    if (verdict.kind === 'unknown') unknown = { ...verdict, why: `${partition}: ${verdict.why}` };
  }
  return unknown === null ? { kind: 'ok', steps } : { ...unknown, steps };
}
