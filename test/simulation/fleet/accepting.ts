/** What simulated operators accept. */
import type { Accepted, Risk } from '../../../electron/contract/changes/risks.ts';
import { settingNames } from '../../../electron/contract/model/settings.ts';

export type AcceptedRisk = Accepted['risks'][number];

export const CONSEQUENCES = [undefined, ...settingNames].map((subject) => ({ kind: 'consequence', subject }) as const);

/** What `--yes` accepts, with `--confirm` for each of these names. */
export function yes(...names: readonly string[]): AcceptedRisk[] {
  const deletions = names.map((subject) => ({ kind: 'deletion', subject }) as const);
  return [{ kind: 'interruption' }, ...CONSEQUENCES, ...deletions];
}

/** What `--accept-loss` accepts in a recovery. */
export const RECOVERY_LOSSES: readonly AcceptedRisk[] = [{ kind: 'loss' }, { kind: 'loss', subject: 'memory' }];

export const stopsWrites = ({ kind }: Risk) => kind === 'interruption' || kind === 'outage';
