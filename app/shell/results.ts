/** What the tray says of operations. */
import type { Operation } from '../../electron/contract/model.ts';

/** How many operations have ended after that time and have not succeeded. */
export function failuresAfter(operations: readonly Operation[], unixMs: number): number {
  return operations.filter(({ state, endedAtUnixMs }) => (endedAtUnixMs ?? 0) > unixMs && state !== 'succeeded').length;
}

export function sayHow({ kind, state, steps, outcome, failure }: Operation): string {
  // A drill's outcome begins with its verdict.
  if (kind === 'drillRun' && outcome !== null && state !== 'unknown') return outcome;
  const what = outcome ?? failure?.message ?? steps.find((step) => step.state === 'running')?.step;
  return what === undefined ? state : `${state}: ${what.replaceAll('\n', ' · ')}`;
}
