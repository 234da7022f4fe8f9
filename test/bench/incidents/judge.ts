/** Compares an explanation with what was really done. */
import type { Explanation } from '../../../electron/contract/causes.ts';

export interface Truth {
  readonly cause: string;
  /** Empty: it is no host's fault. */
  readonly nodeIds: readonly string[];
}

/**
 * `wrongBlame`: any of the listed causes names a node that nothing was done to. `explained`: each true cause is listed with
 * exactly its node. `unknown`: one is missing.
 */
export function judge({ causes }: Explanation, truths: readonly Truth[]): 'explained' | 'wrongBlame' | 'unknown' {
  const troubled = new Set(truths.flatMap(({ nodeIds }) => nodeIds));
  if (causes.some(({ nodeIds }) => nodeIds.some((nodeId) => !troubled.has(nodeId)))) return 'wrongBlame';
  const isNamed = (truth: Truth) =>
    causes.some(({ cause, nodeIds }) => cause === truth.cause && nodeIds.join() === truth.nodeIds.join());
  return truths.every(isNamed) ? 'explained' : 'unknown';
}
