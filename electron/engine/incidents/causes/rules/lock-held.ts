/** A client kept a lock while others waited for it. */
import { clientName } from '../../../../../cluster-node/shared/contract/clients/client-calls.ts';
import type { ClientEventKind } from '../../../../../cluster-node/shared/contract/clients/client-events.ts';
import { type ClientConflict, clientConflictKey } from '../../../../../cluster-node/shared/contract/clients/traffic.ts';
import type { Period } from '../../../../contract/basics/period.ts';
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
import type { IndexedIncidentFacts } from '../facts.ts';
import { occurrenceCountText } from '../words.ts';

const MIN_WAITS = 2;
/** Longer than two recording intervals, which a short hold can straddle. */
const MIN_HELD_MS = 12_000;
/** A lock that was released several times within this time before a wait is meant to change hands. */
const TURNOVER_MS = 60_000;
/** Restarting a primary and its standby releases their lock twice. */
const MIN_RELEASES = 3;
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
      'No node recorded a long wait for a lock, or a failed attempt to take one. Elections are not counted.',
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
      // A row without a prefix counts only the requests that gave up.
      const abandoned = prefix === undefined ? waits : total(events('abandonedLockWaits'), eventCountOf);
      const waiter = dominantClient(events('abandonedLockWaits', 'lockWaitSeconds', 'busyLocks')).who;
      const waited = `${waiter} ${abandoned > 0 ? `gave up waiting for the lock ${occurrenceCountText(abandoned)}` : 'waited for the lock'}`;
      // Nodes do not record when a lock is released, so the hold counts as ongoing until the next wait is overdue.
      const isOngoing = facts.nowUnixMs - episode.toUnixMs < MIN_HELD_MS + periodMs(episode) / (waits - 1);
      const isShared = changesHands(facts, holder);
      const isHarmful = abandoned >= MIN_WAITS || isShared || hasQueueGrown(facts, episode);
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
        details: { who, mayBePrimary: !isShared },
      };
    });
}

/** A primary keeps its lock, and its standbys wait from the start. `first`: the first wait. */
function changesHands(facts: IndexedIncidentFacts, first: ClientConflict & Period): boolean {
  const earlier = periodEndingAt(first.fromUnixMs - 1, TURNOVER_MS);
  const isOfLock = ({ prefix }: { prefix: string | null }) => prefix === first.prefix;
  const { methods, prefixes } = trafficInPeriod(facts.nodes, earlier);
  const unlocks = prefixes.some(isOfLock) ? methods.find(({ method }) => method === 'Lock/Unlock')?.calls.ok : 0;
  const deletions = total(clientEventsIn(facts, earlier, 'deletedKeys').filter(isOfLock), eventCountOf);
  return Math.max(unlocks ?? 0, deletions) >= MIN_RELEASES;
}

function hasQueueGrown({ nodes }: IndexedIncidentFacts, hold: Period): boolean {
  const waiters = (period: Period) =>
    Math.round(
      total(nodes, ({ samples }) =>
        highest(itemsDuring(samples, period), (one) => ((one.lockWaitSeconds ?? 0) * 1000) / one.spanMs),
      ),
    );
  return waiters(hold) >= waiters(periodEndingAt(hold.fromUnixMs + MIN_HELD_MS, MIN_HELD_MS)) + MIN_NEW_WAITERS;
}
