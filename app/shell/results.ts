import type { Operation } from '../../electron/contract/model/model.ts';

/** How many operations have ended after that time and have not succeeded. */
export function countFailuresAfter(operations: readonly Operation[], unixMs: number): number {
  return operations.filter(({ state, endedAtUnixMs }) => (endedAtUnixMs ?? 0) > unixMs && state !== 'succeeded').length;
}
