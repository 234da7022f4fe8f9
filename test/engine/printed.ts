import { hintsFor } from '../../electron/cli/hints.ts';
import type { Failure } from '../../electron/contract/model.ts';

/** The commands that the command line prints below a failure, plan, preview, outcome or cluster. */
export function printed(said: Pick<Failure, 'remedies'> | null | undefined): string {
  return hintsFor(said ?? {}, []).join('\n');
}
