/** A client kept a lock while others waited for it. */
import { clientName } from '../../../../../cluster-node/shared/contract/clients/client-calls.ts';
import type { ClientEventKind } from '../../../../../cluster-node/shared/contract/clients/client-events.ts';
import { type ClientConflict, clientConflictKey } from '../../../../../cluster-node/shared/contract/clients/traffic.ts';
import type { Period } from '../../../../contract/period.ts';
import {
  itemsDuring,
  periodEndingAt,
  episodesOf,
  periodMs,
  periodsOverlap,
  toPeriod,
} from '../../../../shared/periods.ts';
import { highest, total } from '../../../../shared/statistics.ts';
import { type CauseRule, type DetectedCause, chartEvidence, nodeSeriesKeys } from '../cause.ts';
import { clientConflictsIn, MAX_CONFLICT_GAP_MS } from '../conflicts.ts';
import { trafficInPeriod } from '../culprits.ts';
import { clientEventsIn, eventCountOf, textIfNoClientEvents, dominantClient } from '../experience.ts';
import { type IndexedIncidentFacts, samplesIn } from '../facts.ts';
import { occurrenceCountText } from '../words.ts';

const MIN_WAITS = 2;
/** Longer than two recording intervals, which a short hold can straddle. */
const MIN_HELD_MS = 12_000;
/** A lock that was released within this time before a wait is meant to change hands. */
const TURNOVER_MS = 60_000;
/** The number of standbys stays constant, so this many additional waiters indicate a queue. */
const MIN_NEW_WAITERS = 2;

export const lockHeldRule: CauseRule = {
  explainsNothing: true,
  find: (facts) => holdsIn(facts).filter(({ harm }) => harm),
  sign: (facts) => {
    const hold = holdsIn(facts).find((one) => periodsOverlap(one, facts));
    if (hold) return `${hold.text}, and ${hold.remark}, which is normal only for a standby`;
    return facts.samples.some((one) => one.lockWaitSeconds || one.busyLocks) ? 'a client waited for a lock' : null;
  },
  // A client that polls a lock of its own design shows only as failed comparisons.
  against: (facts) =>
    textIfNoClientEvents(
      facts,
      ['abandonedLockWaits', 'failedComparisons'],
      'No client waited for a lock, or failed to take one. Elections are not counted.',
    ),
};

function holdsIn(facts: IndexedIncidentFacts): DetectedCause[] {
  return [...Map.groupBy(clientConflictsIn(facts, 'heldLock'), clientConflictKey).values()]
    .flatMap((sameHold) => episodesOf(sameHold, MAX_CONFLICT_GAP_MS))
    .flatMap((episode) => {
      const [holder] = episode.parts;
      const waits = total(episode.parts, eventCountOf);
      if (!holder || waits < MIN_WAITS || periodMs(episode) < MIN_HELD_MS) return [];
      const { prefix, revision } = holder;
      const who = clientName(holder);
      const events = (...kinds: ClientEventKind[]) =>
        clientEventsIn(facts, episode, ...kinds).filter((one) => one.prefix === prefix);
      // Earlier releases record a holder only when a request gives up.
      const abandoned = prefix === undefined ? waits : total(events('abandonedLockWaits'), eventCountOf);
      const waiter = dominantClient(events('abandonedLockWaits', 'lockWaitSeconds', 'busyLocks')).who;
      const waited = `${waiter} ${abandoned > 0 ? `gave up waiting for the lock ${occurrenceCountText(abandoned)}` : 'waited for the lock'}`;
      // Nodes do not record when a lock is released, so the hold counts as ongoing until the next wait is overdue.
      const isOngoing = facts.nowUnixMs - episode.toUnixMs < MIN_HELD_MS + periodMs(episode) / (waits - 1);
      const isHarmful = abandoned > 0 || !isStandby(facts, holder);
      return {
        ...toPeriod(episode),
        ...(isOngoing && { toUnixMs: facts.nowUnixMs }),
        nodes: [],
        text: `the client ${who} kept the lock${prefix ? ` under "${prefix}"` : ''} that it requested at revision ${revision}`,
        remark: waited,
        ...(isHarmful && {
          harm: { text: 'Some clients could not acquire a lock', reach: 'clients' },
        }),
        evidence: [chartEvidence(episode, nodeSeriesKeys(facts.nodes, 'leases'), `In this time, ${waited}.`)],
        details: { who },
      };
    });
}

/** A standby was already waiting before the period, at a lock that does not change hands. `first`: its first wait. */
function isStandby(facts: IndexedIncidentFacts, first: ClientConflict & Period): boolean {
  const before = { fromUnixMs: first.fromUnixMs, toUnixMs: facts.fromUnixMs };
  const wasWaiting =
    first.fromUnixMs < facts.fromUnixMs &&
    samplesIn(facts, before).some((one) => one.toUnixMs <= facts.fromUnixMs && (one.lockWaitSeconds || one.busyLocks));
  const waiters = (period: Period) =>
    total(facts.nodes, ({ samples }) =>
      highest(itemsDuring(samples, period), (one) => ((one.lockWaitSeconds ?? 0) * 1000) / one.spanMs),
    );
  const earlier = periodEndingAt(first.fromUnixMs - 1, TURNOVER_MS);
  const wasReleased =
    clientEventsIn(facts, earlier, 'deletedKeys').some(({ prefix }) => prefix === first.prefix) ||
    trafficInPeriod(facts.nodes, earlier).methods.some(({ method }) => method === 'Lock/Unlock');
  return wasWaiting && !wasReleased && waiters(facts) < waiters(before) + MIN_NEW_WAITERS;
}
