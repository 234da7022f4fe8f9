/** Finds the clients that hold a large part of a resource through their own behaviour. */
import { type Excess, excessesIn, sumHoldings } from '../contract/clients/holdings.ts';
import { SLOW_SYNC_MS } from '../contract/common/conditions.ts';
import type { Situation } from './condition.ts';
import type { NodeEvidence } from './evidence.ts';

/** After a stall of this length, even a well-behaved client may have many pending requests. */
export const BACKLOG_AFTER_MS = 1000;

/** A pause of the node does not count, because a client's costly request may have caused it. */
export function backlogMsOf(waitMs: number, pauseMs: number): number {
  return waitMs - pauseMs >= BACKLOG_AFTER_MS ? waitMs - pauseMs : 0;
}

/** What requests may wait for at a node. The status measures it live, and explanations read it from flight records. */
export interface Waits {
  readonly medianSyncMs: number;
  readonly isSyncStalled: boolean;
  readonly areCommitsStalled: boolean;
}

/** Whether requests accumulate at a node through no fault of their clients. `all` includes that node. */
export function hasBacklog(own: Waits, all: readonly Waits[]): boolean {
  const waitsForDisk = ({ medianSyncMs, isSyncStalled }: Waits) => isSyncStalled || medianSyncMs >= SLOW_SYNC_MS;
  return (
    waitsForDisk(own) ||
    2 * all.filter(waitsForDisk).length >= all.length ||
    all.some(({ areCommitsStalled }) => areCommitsStalled)
  );
}

export function largeHoldersIn({ nodes, quorum }: Situation): Excess[] {
  const waitsAt = ({ slowSyncMs = 0, syncWaitMs = 0, pauseMs = 0, isDiskHanging, report }: NodeEvidence): Waits => ({
    medianSyncMs: slowSyncMs,
    isSyncStalled: isDiskHanging || backlogMsOf(syncWaitMs, pauseMs) > 0,
    areCommitsStalled: quorum.hasQuorum === false || backlogMsOf(report?.serving?.stalledMs ?? 0, pauseMs) > 0,
  });
  const all = nodes.map(waitsAt);
  const holdings = nodes.flatMap((node) => {
    const rows = node.report?.serving?.largeHolders ?? [];
    if (!hasBacklog(waitsAt(node), all)) return rows;
    return rows.map((row) => ({ ...row, excessive: row.excessive?.filter((one) => one !== 'bufferedBytes') }));
  });
  return excessesIn(sumHoldings(holdings));
}
