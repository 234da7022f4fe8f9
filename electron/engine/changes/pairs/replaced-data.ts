/** What a standby holds when its source is restored or recovered, and whether promoting it would lose less. Pure. */
import { formatLag } from '../../../../cluster-node/shared/judgement/standby-conditions.ts';
import type { DataLossReport } from '../../../contract/changes/recovery.ts';
import {
  type ClusterStatus,
  highestRevisionOf,
  isServing,
  standbyReportOf,
} from '../../monitoring/status/cluster-status.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import { type Cell, standbysIn } from './situation.ts';

interface Held {
  readonly revision: number;
  /** The standby has every write that was acknowledged before this time. null: unknown. */
  readonly untilUnixMs: number | null;
}

/** Whether the standby has writes that the change would lose. null: it may have. `held` null: it does not respond. */
type HasMore = (held: Held | null, source: ClusterStatus) => boolean | null;

/** A source that serves has all that its standby has, so its restore is meant to take writes back. */
export const onRestore = (backupRevision: number | undefined) =>
  describeStandbys('restore', (held, source) => {
    if (isServing(source) === true) return false;
    return backupRevision === undefined || held === null ? null : held.revision > backupRevision;
  });

/** `account` undefined: the disks were not read. null: the recovery is refused, or has committed already. */
export const onRecovery = (
  account: Pick<DataLossReport, 'isComplete' | 'acceptedSlots' | 'knownUntilUnixMs'> | null | undefined,
) =>
  describeStandbys('recovery', (held, source) => {
    const kept = highestRevisionOf(source);
    if (account === null || account?.isComplete || (held !== null && held.revision <= kept)) return false;
    if (account === undefined || held === null) return null;
    if (kept > 0 && account.acceptedSlots === 0 && source.members.every(({ alive }) => alive !== false)) return true;
    return (held.untilUnixMs ?? Infinity) > (account.knownUntilUnixMs ?? 0) ? null : false;
  });

function describeStandbys(change: 'restore' | 'recovery', hasMore: HasMore): Cell {
  return (situation) => ({
    warnings: standbysIn(situation).flatMap(({ name, status }) => {
      const fate = `After the ${change}, ${name} stops following and keeps its data until you create it again.`;
      const again = { kind: 'createStandby', cluster: name } as const;
      // Giving up later writes is the purpose of a restore.
      const loss = (text: string): Advice => (change === 'recovery' ? { kind: 'loss', text } : text);
      if (status === undefined) {
        const silent = `The standby ${name} does not respond`;
        if (hasMore(null, situation.status) === false) return advice(`${silent}. ${fate}`, again);
        const text = `${silent}, so it is unknown whether it has writes that the ${change} would lose.`;
        return [loss(text), advice(fate, { kind: 'showStatus', cluster: name }, again)];
      }
      const [revision, lagMs] = [highestRevisionOf(status), standbyReportOf(status)?.lagMs ?? null];
      const holds = `The standby ${name} holds the data up to revision ${revision}${lagMs === null ? '' : `, which is ${formatLag(lagMs)} old`}.`;
      const more = hasMore(
        { revision, untilUnixMs: lagMs === null ? null : status.nowUnixMs - lagMs },
        situation.status,
      );
      if (more === false) return advice(`${holds} ${fate}`, again);
      const text = `${holds} It ${more ? 'has' : 'may have'} writes that the ${change} would lose, so promote it instead.`;
      return [loss(text), advice(fate, { kind: 'promoteStandby', cluster: name })];
    }),
  });
}
