/** A client kept a lock while others waited for it. */
import { clientName } from '../../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { conflictKey } from '../../../../../cluster-node/shared/contract/clients/traffic.ts';
import { type Cause, inChart, nodeSeries, weights } from '../cause.ts';
import { conflictsIn, MAX_GAP_MS } from '../conflicts.ts';
import { clientEventsIn, countOf, ifNone, mainParty } from '../experience.ts';
import { episodesOf, lengthOf, periodOf } from '../periods.ts';
import { total } from '../statistics.ts';
import { times } from '../words.ts';

const MIN_WAITS = 2;
/** Longer than two recording intervals, which a short hold can straddle. */
const MIN_HELD_MS = 12_000;
const STANDBY_MS = 120_000;

export const lockHeld: Cause = {
  explainsNothing: true,
  find: (facts) =>
    [...Map.groupBy(conflictsIn(facts, 'heldLock'), conflictKey).values()]
      .flatMap((sameHold) => episodesOf(sameHold, MAX_GAP_MS))
      .flatMap((episode) => {
        const [holder] = episode.parts;
        const waits = total(episode.parts, countOf);
        if (!holder || waits < MIN_WAITS || lengthOf(episode) < MIN_HELD_MS) return [];
        const client = clientName(holder);
        const events = clientEventsIn(facts, episode, 'abandonedLockWaits', 'lockWaitSeconds', 'busyLocks').filter(
          ({ prefix }) => prefix === holder.prefix,
        );
        // Earlier releases record a holder only when a request gives up.
        const abandoned =
          holder.prefix === undefined
            ? waits
            : total(events, (one) => (one.kind === 'abandonedLockWaits' ? one.count : 0));
        // The records cannot distinguish a standby from a patient client behind a stuck lock, so no harm is claimed.
        const mayBeStandby = abandoned === 0 && episode.fromUnixMs < facts.fromUnixMs - STANDBY_MS;
        const waited = `${mainParty(events).who} ${abandoned > 0 ? `gave up waiting for the lock ${times(abandoned)}` : 'waited for the lock'}`;
        // The release is not recorded, so the hold counts as ongoing until the next wait is overdue.
        const isOngoing = facts.nowUnixMs - episode.toUnixMs < MIN_HELD_MS + lengthOf(episode) / (waits - 1);
        return {
          ...periodOf(episode),
          ...(isOngoing && { toUnixMs: facts.nowUnixMs }),
          nodes: [],
          text: `the client ${client} kept the lock${holder.prefix ? ` under "${holder.prefix}"` : ''} that it requested at revision ${holder.revision}`,
          remark: mayBeStandby ? `${waited}, which is normal only for a standby` : waited,
          ...(!mayBeStandby && {
            harm: { text: 'Some clients could not acquire a lock', weight: weights.someClients },
          }),
          evidence: [inChart(episode, nodeSeries(facts.nodes, 'leases'), `In this time, ${waited}.`)],
          details: { who: client },
        };
      }),
  sign: ({ samples }) =>
    samples.some((one) => one.lockWaitSeconds || one.busyLocks) ? 'a client waited for a lock' : null,
  // A client that polls a lock of its own design shows only as failed comparisons.
  against: (facts) =>
    ifNone(
      facts,
      ['abandonedLockWaits', 'failedComparisons'],
      'No client waited for a lock, or failed to take one. Elections are not counted.',
    ),
};
