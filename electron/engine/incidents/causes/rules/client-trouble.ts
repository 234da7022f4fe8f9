/** Problems that only clients feel, while every node is healthy. Each is a lasting rise in what the nodes count for clients. */
import { clientIdentityOf } from '../../../../../cluster-node/shared/contract/clients/client-calls.ts';
import type { ClientEventKind } from '../../../../../cluster-node/shared/contract/clients/client-events.ts';
import { peerSilenceLimitMs } from '../../../../../cluster-node/shared/judgement/detectors/links.ts';
import type { Period } from '../../../../contract/basics/period.ts';
import {
  itemsDuring,
  mergePeriods,
  periodEndingAt,
  periodMs,
  toPeriod,
  overlapMs,
  widenPeriod,
} from '../../../../shared/periods.ts';
import { type ValueGetter, highest, median, total } from '../../../../shared/statistics.ts';
import { type CauseRule, type DetectedCause, chartEvidence, nodeSeriesKeys } from '../cause.ts';
import { clientConflictsIn } from '../conflicts.ts';
import { trafficInPeriod } from '../culprits.ts';
import { adviceOnDeletion, adviceOnMassDeletion, describeDeletion, massDeletionsIn } from '../deletions.ts';
import {
  clientEventsIn,
  eventCountOf,
  textIfNoClientEvents,
  baselinePeriodBefore,
  dominantClient,
  totalRateIn,
  risingEpisodes,
} from '../experience.ts';
import type { IndexedIncidentFacts, TimedSample } from '../facts.ts';
import { durationText, occurrenceCountText } from '../words.ts';

const NOISE_MS = 100;
/** A client that waits this long has not given up early. */
const PATIENT_MS = 1000;
/** Readers miss a key within this time of its deletion. */
const NOTICE_MS = 5000;
/** A periodic compare-and-swap that loses, as between Kubernetes' compactors, stays below this rate per second. */
const MIN_CONFLICT_RATE = 2;
const MIN_LOSS_RATE = 1;
const MIN_ABANDONED = 2;
const SLOWED_RATIO = 0.75;

/** `ownCount`: the part of `count` that belongs to `who`. */
type Rise = ReturnType<typeof risingEpisodes>[number] &
  ReturnType<typeof dominantClient> & { readonly ownCount: number };

interface Trouble {
  /** A rise in any of these counters triggers the rule. */
  readonly kinds: readonly (ClientEventKind | 'tcpRetransmits' | 'tcpOutOfOrder')[];
  /** What the kinds count, in the plural. */
  readonly counted: string;
  readonly effect: string;
  /** Says what happened. null: the rise is harmless, or has another cause. */
  readonly describe: (
    facts: IndexedIncidentFacts,
    rise: Rise,
  ) => string | Pick<DetectedCause, 'text' | 'remark' | 'advice'> | null;
  readonly symptomOf?: DetectedCause['symptomOf'];
  /** The times in which the counters rise for other reasons. */
  readonly ignoredIn?: (facts: IndexedIncidentFacts) => Period[];
}

/** A slow cluster also makes clients collide, give up and lose leases. */
const SLOW_CLUSTER = [
  'majorityGone',
  'connectionStorm',
  'slowDisk',
  'paused',
  'memoryPressure',
  'linkCut',
  'linkLossy',
  'linkSlow',
  'clientPortBlocked',
  'clientNetwork',
] as const;

function ruleFor({ kinds, counted, effect, describe, symptomOf = [], ignoredIn }: Trouble): CauseRule {
  const countIn = (sample: TimedSample) => total(kinds, (kind) => sample[kind]);
  return {
    explainsNothing: true,
    find: (facts) =>
      kinds
        .flatMap((kind) => {
          const ignored = ignoredIn?.(facts) ?? [];
          return risingEpisodes(facts, (sample) => (itemsDuring(ignored, sample).length > 0 ? 0 : sample[kind]));
        })
        .sort((a, b) => b.count - a.count)
        .flatMap((rise) => {
          const events = clientEventsIn(facts, rise).filter((row) => kinds.some((kind) => kind === row.kind));
          const main = dominantClient(events);
          const ownCount = Math.min(
            rise.count,
            main.othersCount > 0 ? total(events, eventCountOf) - main.othersCount : Infinity,
          );
          const text = describe(facts, { ...rise, ...main, ownCount });
          if (text === null) return [];
          return {
            ...toPeriod(rise),
            nodes: [],
            ...(typeof text === 'string' ? { text } : text),
            harm: { text: effect, reach: 'clients' as const },
            evidence: [
              chartEvidence(
                rise,
                nodeSeriesKeys(facts.nodes, 'callsPerSecond'),
                `The nodes counted ${rise.count} ${counted}.`,
              ),
            ],
            symptomOf: [...SLOW_CLUSTER, ...symptomOf, ...(hasSlowed(facts, rise) ? (['cpuStarved'] as const) : [])],
          };
        })
        // Signals that rise together show one problem.
        .filter((one, at, all) => !all.slice(0, at).some((stronger) => overlapMs(one, stronger) > periodMs(one) / 2)),
    sign: ({ samples }) => (samples.some(countIn) ? `the nodes counted ${total(samples, countIn)} ${counted}` : null),
    against: (facts) => textIfNoClientEvents(facts, kinds, `The nodes counted no ${counted}.`),
  };
}

const typicalIn = ({ nodes }: IndexedIncidentFacts, period: Period, figure: ValueGetter<TimedSample>) =>
  nodes.map(({ samples }) => median(itemsDuring(samples, period), figure) ?? 0);

/**
 * Whether a measured duration grew on some node. A busy host is always somewhat slow, and that explains no new problem.
 */
function hasGrown(facts: IndexedIncidentFacts, rise: Period, ms: ValueGetter<TimedSample>): boolean {
  const worst = (period: Period) => Math.max(...typicalIn(facts, period, ms));
  return worst(rise) > 2 * worst(baselinePeriodBefore(rise)) + NOISE_MS;
}

const hasSlowed = (facts: IndexedIncidentFacts, rise: Period) => hasGrown(facts, rise, ({ callP99Ms }) => callP99Ms);

const signsOfLoss = (one: TimedSample) => (one.tcpRetransmits ?? 0) + (one.tcpOutOfOrder ?? 0);

/** A host retransmits to a peer that is gone, and clients give up during an outage and for a while after it. */
function periodsWithSilentPeer({ nodes, electionTimeoutMs }: IndexedIncidentFacts): Period[] {
  const isSilent = ({ silentMs }: TimedSample['peers'][number]) =>
    (silentMs ?? 0) > peerSilenceLimitMs(electionTimeoutMs);
  const troubled = nodes.flatMap(({ samples, absences }) => [
    ...absences,
    ...samples.filter(({ peers, hasQuorum }) => hasQuorum === 0 || peers.some(isSilent)),
  ]);
  return mergePeriods(troubled.map((one) => widenPeriod(one, NOTICE_MS)));
}

/** The mean of the slowest quarter. Retransmitted requests arrive in bursts, so the overall mean hides a loss. */
function servedWhenSlow(samples: readonly TimedSample[]): number {
  const sorted = samples.flatMap(({ okCalls }) => okCalls ?? []).sort((a, b) => a - b);
  const slowest = sorted.slice(0, Math.ceil(sorted.length / 4));
  return total(slowest, (calls) => calls / slowest.length);
}

/** Counts the kinds of refusal that packet loss cannot cause. */
const refusedCalls = (one: TimedSample) =>
  total([one.unauthenticatedCalls, one.deniedCalls, one.tooLargeCalls, one.limitedCalls], (count) => count);

export const clientCauseRules = {
  /** A short queue at a lock is normal, so only abandoned waits count. */
  lockContended: ruleFor({
    kinds: ['abandonedLockWaits'],
    counted: 'abandoned waits for a lock',
    effect: 'Some clients could not acquire a lock',
    symptomOf: ['lockHeld'],
    describe: (_, { who, under, ownCount }) =>
      `${who} gave up ${occurrenceCountText(ownCount)} in the queue of a lock${under}`,
  }),
  /** The kernel counts retransmissions per host, so this rule also requires healthy peer links and affected clients. */
  clientNetwork: {
    ...ruleFor({
      kinds: ['tcpRetransmits', 'tcpOutOfOrder', 'brokenConnections'],
      counted: 'TCP retransmissions, out-of-order segments or broken client connections',
      effect: 'Some requests were delayed or lost',
      symptomOf: ['clientsLoad', 'clientHoarding', 'packetsCorrupted', 'largePacketsLost'],
      ignoredIn: periodsWithSilentPeer,
      describe: (facts, rise) => {
        const silentMs = ({ peers }: TimedSample) => highest(peers, (peer) => peer.silentMs);
        if (hasGrown(facts, rise, silentMs) || Math.max(...typicalIn(facts, rise, silentMs)) > PATIENT_MS) return null;
        const abandoned =
          totalRateIn(facts, rise, (one) => one.abandonedCalls ?? one.timedOutCalls) * (periodMs(rise) / 1000);
        const served = (period: Period) =>
          total(facts.nodes, ({ samples }) => servedWhenSlow(itemsDuring(samples, period)));
        if (abandoned < MIN_ABANDONED && served(rise) >= SLOWED_RATIO * served(baselinePeriodBefore(rise))) return null;
        const broken = total(rise.parts, (one) => one.brokenConnections);
        if (broken > rise.count / 2) return `connections of ${rise.who} were reset ${occurrenceCountText(broken)}`;
        // A busy host also retransmits a little. New refusals are direct evidence of why clients suffered.
        const newRefusalRate =
          totalRateIn(facts, rise, refusedCalls) - totalRateIn(facts, baselinePeriodBefore(rise), refusedCalls);
        if ((newRefusalRate * periodMs(rise)) / 1000 > Math.max(MIN_ABANDONED, abandoned)) return null;
        return totalRateIn(facts, rise, signsOfLoss) < MIN_LOSS_RATE
          ? null
          : {
              text: 'the hosts retransmitted or reordered more TCP segments than usual',
              remark: 'packets may have been lost between clients and nodes',
            };
      },
    }),
    losesRequests: true,
  },
  keyContended: ruleFor({
    kinds: ['failedComparisons'],
    counted: 'failed comparisons',
    effect: 'Conditional writes kept failing',
    describe: (facts, rise) => {
      const isSame = ({ prefix }: { prefix: string | null }) => rise.prefix === undefined || prefix === rise.prefix;
      const { prefixes, methods } = trafficInPeriod(facts.nodes, rise);
      // Each attempt is one read plus one transaction. The row may be missing from either the method list or the prefix
      // list.
      const transactions = methods.find(({ method }) => method === 'KV/Txn')?.calls.ok ?? Infinity;
      const attempts = Math.min(
        transactions,
        total(prefixes.filter(isSame), ({ calls }) => (calls.ok ?? 0) / 2),
      );
      if (rise.count < Math.max(attempts / 3, (MIN_CONFLICT_RATE * periodMs(rise)) / 1000)) return null;
      return `compare-and-swap transactions of ${rise.who}${rise.under} failed ${occurrenceCountText(rise.ownCount)}`;
    },
  }),
  /** Many leases are meant to expire, so an expiry counts only if the owner tried to use the lease afterwards. */
  leasesExpired: ruleFor({
    kinds: ['expiredLeases'],
    counted: 'expired leases with keys',
    effect: 'Some clients lost their leases',
    symptomOf: ['clientsLoad'],
    describe: (facts, rise) => {
      const owners = new Set(clientEventsIn(facts, rise, 'expiredLeases').map(clientIdentityOf));
      const late = total(
        clientConflictsIn(facts, 'lostLease', rise).filter((row) => owners.has(clientIdentityOf(row))),
        eventCountOf,
      );
      return late < 2 ? null : `${rise.ownCount} leases of ${rise.who}${rise.under} expired before they were renewed`;
    },
  }),
  keysDeleted: ruleFor({
    kinds: ['emptyReads'],
    counted: 'reads that found no key',
    effect: 'Reads found no key',
    describe: (facts, rise) => {
      const onset = widenPeriod(periodEndingAt(rise.fromUnixMs, 0), NOTICE_MS);
      const isRead = ({ prefix }: { prefix: string | null }) =>
        prefix !== null &&
        (rise.prefix === prefix ||
          (!!prefix && !!rise.prefix && (rise.prefix.startsWith(prefix) || prefix.startsWith(rise.prefix))));
      const missed = `${rise.who} found no key ${occurrenceCountText(rise.ownCount)}`;
      const expired = clientEventsIn(facts, onset, 'expiredLeases').filter(isRead);
      if (expired.length > 0)
        return `a lease of ${dominantClient(expired).who} expired with its keys${rise.under}, and ${missed}`;
      // Ignore deletions by the readers themselves, such as a consumer that empties its own queue.
      const readers = new Set(clientEventsIn(facts, rise, 'emptyReads').filter(isRead).map(clientIdentityOf));
      const deleted = clientEventsIn(facts, onset, 'deletedKeys').filter(
        (row) => isRead(row) && !readers.has(clientIdentityOf(row)),
      );
      const mass = massDeletionsIn({ ...facts, ...onset }).find(
        (one) => !rise.prefix || one.prefix === '' || isRead(one),
      );
      if (mass)
        return { text: `${describeDeletion(mass).slice(0, -1)}, and ${missed}`, advice: adviceOnMassDeletion(mass) };
      const [first] = deleted.toSorted((a, b) => a.fromUnixMs - b.fromUnixMs);
      if (first === undefined) return null;
      const { prefix, fromUnixMs: sinceUnixMs } = first;
      const client = clientIdentityOf(first);
      const isOnlyAuthor = client !== '' && deleted.every((row) => clientIdentityOf(row) === client);
      return {
        text: `${dominantClient(deleted).who} deleted keys${rise.under}, and ${missed}`,
        advice: prefix && isOnlyAuthor ? adviceOnDeletion({ prefix, client, sinceUnixMs }) : undefined,
      };
    },
    symptomOf: ['leasesRevoked', 'leasesExpired'],
  }),
  slowWatcher: ruleFor({
    kinds: ['watchLagSeconds'],
    counted: 'seconds in which a watch stream was behind',
    effect: 'Some watches fell behind',
    symptomOf: ['clientsLoad', 'clientHoarding'],
    describe: (_, { who }) => `${who} read watch events more slowly than they were written`,
  }),
  requestsAbandoned: ruleFor({
    kinds: ['abandonedCalls'],
    counted: 'abandoned requests',
    effect: 'Some requests were abandoned',
    symptomOf: ['clientsLoad', 'requestRefused'],
    describe: (facts, rise) => {
      const waitedMs = median(rise.parts, ({ callP99Ms }) => callP99Ms) ?? 0;
      const isPrompt = waitedMs < PATIENT_MS / 2 && !hasSlowed(facts, rise);
      const isNetworkQuiet =
        total(rise.parts, (one) => signsOfLoss(one) + (one.brokenConnections ?? 0)) < rise.count / 2;
      return isPrompt && isNetworkQuiet
        ? `${rise.who} gave up on ${rise.ownCount} requests${rise.under} after at most about ${durationText(waitedMs)}`
        : null;
    },
  }),
} satisfies Record<string, CauseRule>;
