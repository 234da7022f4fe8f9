/** What simulated operators accept. */
import type { Accepted, Risk } from '../../../electron/contract/changes/risks.ts';

export type AcceptedRisk = Accepted['risks'][number];

/** What `--yes` accepts, with `--confirm` for each of these names. */
export function yes(...names: readonly string[]): AcceptedRisk[] {
  const deletions = names.map((subject) => ({ kind: 'deletion', subject }) as const);
  return [{ kind: 'interruption' }, { kind: 'consequence' }, ...deletions];
}

/** The writes of an interrupted attempt whose nodes cannot be read. It covers no write that a recovery can read. */
export const UNSEEN_COMMIT: AcceptedRisk = { kind: 'loss', subject: 'attempt' };

/** What `--accept-loss` accepts in a recovery. */
export const RECOVERY_LOSSES: readonly AcceptedRisk[] = [
  { kind: 'loss' },
  { kind: 'loss', subject: 'memory' },
  UNSEEN_COMMIT,
];

export const stopsWrites = ({ kind }: Risk) => kind === 'interruption' || kind === 'outage';
