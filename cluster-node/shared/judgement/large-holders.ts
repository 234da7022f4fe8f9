/** Finds the clients that hold a large part of a resource through their own behaviour. */
import { type Excess, excessesIn, sumHoldings } from '../contract/clients/holdings.ts';
import type { Situation } from './condition.ts';

/** After a stall of this length, even a well-behaved client may have many pending requests. */
export const BACKLOG_AFTER_MS = 1000;

export function largeHoldersIn({ nodes, quorum }: Situation): Excess[] {
  const slow = nodes.filter(({ isDiskHanging, slowSyncMs }) => isDiskHanging || slowSyncMs !== undefined);
  const isStalled =
    quorum.hasQuorum === false ||
    2 * slow.length >= nodes.length ||
    nodes.some(({ report }) => (report?.serving?.stalledMs ?? 0) >= BACKLOG_AFTER_MS);
  const holdings = nodes.flatMap((node) => {
    const rows = node.report?.serving?.largeHolders ?? [];
    if (!isStalled && !slow.includes(node)) return rows;
    return rows.map((row) => ({ ...row, excessive: row.excessive?.filter((one) => one !== 'bufferedBytes') }));
  });
  return excessesIn(sumHoldings(holdings));
}
