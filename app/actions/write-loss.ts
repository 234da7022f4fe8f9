import { formatDuration } from '../../cluster-node/contract/wording.ts';
import type { Consequence } from '../../electron/contract/actions.ts';

export interface WriteLoss {
  /** "all writes", or "writes for 1.8 s" if they resume by themselves. */
  readonly what: string;
  /** false: it depends on nodes that do not answer. */
  readonly isCertain: boolean;
}

/** Which writes an action would stop. null: none, or they have stopped already. */
export function writeLossOf({ before, after, expectedUnavailabilityMs: ms }: Consequence): WriteLoss | null {
  if (before.writable === false || after.writable === true) return null;
  return { what: ms === null ? 'all writes' : `writes for ${formatDuration(ms)}`, isCertain: after.writable === false };
}
