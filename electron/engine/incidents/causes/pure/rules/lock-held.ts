/** A client kept a lock while others gave up waiting for it. */
import { clientName } from '../../../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { conflictKey } from '../../../../../../cluster-node/shared/contract/clients/traffic.ts';
import { advice } from '../../../../state/failures/pure/advice.ts';
import { type Cause, inChart, nodeSeries, weights } from '../cause.ts';
import { areConflictsRecorded, conflictsIn, MAX_GAP_MS } from '../conflicts.ts';
import { episodesOf, lengthOf, periodOf } from '../periods.ts';
import { total } from '../statistics.ts';
import { times } from '../words.ts';

const MIN_ABANDONED_WAITS = 2;
/** Longer than two recording intervals, which a short hold can straddle. */
const MIN_HELD_MS = 12_000;

export const lockHeld: Cause = {
  explainsNothing: true,
  find: (facts) =>
    [...Map.groupBy(conflictsIn(facts, 'heldLock'), conflictKey).values()]
      .flatMap((sameHold) => episodesOf(sameHold, MAX_GAP_MS))
      .flatMap((episode) => {
        const [holder] = episode.parts;
        const waits = total(episode.parts, ({ count }) => count);
        if (!holder || waits < MIN_ABANDONED_WAITS || lengthOf(episode) < MIN_HELD_MS) return [];
        const client = clientName(holder);
        const gaveUp = `gave up waiting for the lock ${times(waits)}`;
        // The release is not recorded, so the hold counts as ongoing until the next abandoned wait is overdue.
        const isOngoing = facts.nowUnixMs - episode.toUnixMs < MIN_HELD_MS + lengthOf(episode) / (waits - 1);
        return {
          ...periodOf(episode),
          ...(isOngoing && { toUnixMs: facts.nowUnixMs }),
          nodes: [],
          text: `the client ${client} kept the lock that it requested at revision ${holder.revision}`,
          remark: `other clients ${gaveUp}`,
          harm: { text: 'Some clients could not acquire a lock', weight: weights.oneClient },
          evidence: [inChart(episode, nodeSeries(facts.nodes, 'leases'), `Clients ${gaveUp}.`)],
          advice: advice(
            `Check whether ${client} is still making progress. If it hangs, stop it. The lock is released when its lease expires. Revoking its leases releases the lock immediately, but also deletes all other keys that are attached to them.`,
            { kind: 'revokeLeases', client },
          ),
        };
      }),
  sign: (facts) => (conflictsIn(facts, 'heldLock', facts).length > 0 ? 'a client gave up waiting for a lock' : null),
  against: (facts) =>
    areConflictsRecorded(facts)
      ? 'No Lock request gave up waiting for a known holder. Requests that still wait, and locks that a client library implements itself, are not recorded.'
      : null,
};
