/**
 * Helpers for the causes that refuse clients: refused calls and handshakes, and client ports that cannot be reached.
 */
import {
  type CallOutcome,
  callOutcomes,
  type HandshakeRefusal,
  handshakeRefusals,
  type ApiUsage,
} from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import {
  PROBE_PATH_BROKEN_AFTER_MS,
  type ProbePathState,
} from '../../../../cluster-node/shared/contract/clients/probes.ts';
import {
  lastingFailureOf,
  probePathStateOf,
  rejectionReasonOf,
} from '../../../../cluster-node/shared/contract/clients/serving.ts';
import { trafficRankings, type ClientTraffic } from '../../../../cluster-node/shared/contract/clients/traffic.ts';
import type { CauseName } from '../../../../cluster-node/shared/judgement/causes/catalog.ts';
import {
  type RequestRefusalDescription,
  requestRefusalDescriptions,
} from '../../../../cluster-node/shared/judgement/causes/refusals.ts';
import {
  arePersistent,
  CLIENT_RETRY_GAP_MS,
  MAX_TYPOS,
  MIN_REPEATED_FAILURES,
  PERSISTENT_FAILURES,
  PORT_SCAN_MS,
} from '../../../../cluster-node/shared/judgement/detectors/lasting-failures.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { episodesOf, itemsDuring, periodMs, periodsOverlap, toPeriod, widenPeriod } from '../../../shared/periods.ts';
import { total } from '../../../shared/statistics.ts';
import { isTrafficFromBacklog } from './backlog.ts';
import { type CauseRule, type DetectedCause, chartEvidence, nodeSeriesKeys } from './cause.ts';
import { dominantTrafficSource, trafficInPeriod } from './culprits.ts';
import { hasServiceDropped } from './experience.ts';
import { type IndexedIncidentFacts, type NodeIncidentFacts, type TimedSample } from './facts.ts';
import {
  admittedCalls,
  clientDemandOf,
  adviceForDominantMethod,
  HEAVY_CLIENT_BYTES_PER_SECOND,
  mainLoadSource,
  requestRate,
  type LoadSource,
  loadSourceOfRise,
  withUnlistedClients,
} from './load-source.ts';
import { lockoutsOf } from './recorded-failures.ts';
import { occurrenceCountText } from './words.ts';

/** A refused client that sends fewer requests per second may be the victim of another. */
const FLOOD_RATE = 50;
/** If a node served clients in at most this share of its samples, it counts as having refused all clients. */
const SERVED_RATIO = 0.25;
/** A count of refusals is given with a method or a prefix only if that has this share of them. */
const NEARLY_ALL_RATIO = 0.9;

/** Whoever is refused like this has shown no certificate. */
const ANONYMOUS: ReadonlySet<string> = new Set<HandshakeRefusal>(['protocol', 'aborted', 'noCertificate']);

const isHandshake = (kind: CountedRefusal): kind is HandshakeRefusal => kind in handshakeRefusals;

/** The refusals that samples count. */
type CountedRefusal = CallOutcome | HandshakeRefusal | 'oversizedTransaction';
const isCounted = (kind: string) =>
  kind in callOutcomes || kind in handshakeRefusals || kind === 'oversizedTransaction';

function refusalsFor(cause: CauseName) {
  const all = Object.entries(requestRefusalDescriptions) as [CountedRefusal, RequestRefusalDescription][];
  return all.filter(([kind, refusal]) => refusal.cause === cause && isCounted(kind));
}

function refusedIn(sample: TimedSample, kind: CountedRefusal): number | null {
  if (kind === 'oversizedTransaction') return sample.oversizedTransactions;
  if (kind === 'rejected') return (sample.rejectedCalls ?? 0) - (sample.oversizedTransactions ?? 0);
  return isHandshake(kind) ? sample[`${kind}Handshakes`] : sample[`${kind}Calls`];
}

export const findRefusedClients: CauseRule['find'] = (facts, cause) =>
  refusalsFor(cause).flatMap(([kind, refusal]) => findRefusals(facts, kind, refusal));

/** `what` names what was refused. */
export function signOfRefusals({ samples }: IndexedIncidentFacts, cause: CauseName, what: string): string | null {
  const count = total(refusalsFor(cause), ([kind, { isCommon }]) =>
    isCommon || kind === 'protocol' ? 0 : total(samples, (sample) => refusedIn(sample, kind)),
  );
  return count > 0 ? `the nodes refused ${what} ${occurrenceCountText(count)}` : null;
}

/**
 * `isLasting`: a node found that a client kept failing, so the status said so too. That verdict also bridges the pauses
 * of a client that backs off.
 */
function refusalEpisodes({ nodes }: IndexedIncidentFacts, kind: CountedRefusal) {
  const failure = kind === 'oversizedTransaction' ? 'rejected' : kind;
  const hasVerdict = ({ lockout }: TimedSample) => failure !== 'revoked' && lastingFailureOf(lockout) === failure;
  const countIn = (sample: TimedSample) => refusedIn(sample, kind);
  const marked = nodes.flatMap(({ samples }) => samples.filter((sample) => countIn(sample) || hasVerdict(sample)));
  return episodesOf(marked, CLIENT_RETRY_GAP_MS).flatMap(({ parts }) =>
    episodesOf(parts.filter(countIn), Infinity).map((episode) =>
      Object.assign(episode, { count: total(episode.parts, countIn), isLasting: parts.some(hasVerdict) }),
    ),
  );
}

function findRefusals(
  facts: IndexedIncidentFacts,
  kind: CountedRefusal,
  refusal: RequestRefusalDescription,
): DetectedCause[] {
  const { demand, flood, isCommon, symptomOf } = refusal;
  const outcome = kind === 'oversizedTransaction' ? 'rejected' : kind;
  const isCall = !isHandshake(outcome);
  const counted = isCall ? callOutcomes[outcome].text : handshakeRefusals[outcome].text;
  const countIn = (sample: TimedSample) => refusedIn(sample, kind);
  const countOf = (row: ApiUsage & Partial<Client>) =>
    (isCall ? row.calls[outcome] : row.refusedHandshakes?.[outcome]) ?? 0;
  return refusalEpisodes(facts, kind).flatMap(({ count, isLasting, ...episode }) => {
    if (!isLasting && count < (demand?.resource === 'requests' ? MIN_REPEATED_FAILURES : PERSISTENT_FAILURES.count))
      return [];
    // Clients also hang up when they time out or exit, so only a node's verdict shows more than that.
    if (!isLasting && kind === 'aborted') return [];
    if (!isLasting && kind === 'denied' && count <= MAX_TYPOS) return [];
    const traffic = trafficInPeriod(facts.nodes, episode);
    const reason =
      kind === 'rejected' ? rejectionReasonIn(episode.parts, (traffic.compactedCalls ?? 0) / count) : undefined;
    const { why, step, brief } = (reason && requestRefusalDescriptions[reason]) ?? refusal;
    const { who: mostRefused, what } = dominantTrafficSource(traffic, countOf, NEARLY_ALL_RATIO);
    const isVictim = kind === 'overloaded' && isTrafficFromBacklog(facts, episode);
    const flooder = isCall && !isVictim ? refusedFlooder(facts, episode, outcome) : null;
    const who = flooder?.name ?? (isCall ? null : lockedOutName(facts, episode, { kind, mostRefused })) ?? mostRefused;
    const failingMs = total(episode.parts, periodMs);
    const isSteady = arePersistent(count, failingMs) && failingMs >= periodMs(episode) / 2;
    if (isCommon && !isLasting && (who === null || !isSteady)) return [];
    const isEveryone = !wereOthersServed(facts, episode);
    const mayBeStranger = ANONYMOUS.has(kind) && !hasServiceDropped(facts, episode);
    if (kind === 'protocol' && !isLasting && mayBeStranger && periodMs(episode) < PORT_SCAN_MS) return [];
    const fix = adviceForDominantMethod(traffic, countOf) ?? flood?.fix;
    const evidence = facts.nodes.flatMap((node) => {
      const own = total(itemsDuring(node.samples, episode), countIn);
      const series = nodeSeriesKeys([node], isCall ? 'failedCallsPerSecond' : 'refusedHandshakesPerSecond');
      return own === 0
        ? []
        : chartEvidence(episode, series, `${node.name} counted "${counted}" ${occurrenceCountText(own)}.`);
    });
    const happened = kind === 'aborted' ? 'aborted a handshake' : `${who === null ? 'were' : 'was'} refused`;
    return {
      ...toPeriod(episode),
      nodes: [],
      evidence,
      symptomOf,
      text: `${who ?? 'clients'} ${happened} ${occurrenceCountText(count)}${what}`,
      remark: why,
      ...(brief && { briefs: [brief] }),
      harm:
        isEveryone && !mayBeStranger
          ? { text: 'No client was served', reach: 'everyone' }
          : {
              text: `Some ${isCall ? 'requests' : 'connections'} failed`,
              reach: isLasting ? 'clients' : 'requests',
              ...(mayBeStranger && { mayBeStranger }),
            },
      details: flooder && (fix || flood) ? { demand: clientDemandOf(flooder, episode, fix) } : { demand, step },
    };
  });
}

/** Refused handshakes are counted by address. The nodes' verdicts name the certificate, if only one was refused there. */
function lockedOutName(
  { nodes }: IndexedIncidentFacts,
  period: Period,
  { kind, mostRefused }: { readonly kind: CountedRefusal; readonly mostRefused: string | null },
): string | null {
  const [only = null, ...more] = new Set(
    nodes
      .flatMap(lockoutsOf)
      .filter((one) => one.failure === kind && one.names?.address === mostRefused && periodsOverlap(one, period))
      .map(({ client }) => client),
  );
  return more.length === 0 ? only : null;
}

/** Nodes record the reason only for a client that keeps failing, but count all requests for a compacted revision. */
function rejectionReasonIn(samples: readonly TimedSample[], compactedRatio: number) {
  const reasons = samples.flatMap(({ rejection }) => rejectionReasonOf(rejection) ?? []);
  return compactedRatio > 0.5 ? 'compacted' : reasons.findLast((reason) => reason !== 'oversizedTransaction');
}

/** The application that was refused most, if its own flood of requests caused the refusals. */
function refusedFlooder({ nodes }: IndexedIncidentFacts, period: Period, outcome: CallOutcome): LoadSource | null {
  const { clients, methods } = withUnlistedClients(trafficInPeriod(nodes, period));
  const refused = ({ calls }: Client) => calls[outcome] ?? 0;
  const rate = (rows: readonly Client[], by: (row: Client) => number) => (total(rows, by) * 1000) / periodMs(period);
  const busiest = mainLoadSource(clients, admittedCalls, total(methods, admittedCalls));
  if (busiest === null || requestRate(busiest, period) < FLOOD_RATE) return null;
  if (total(busiest.rows, refused) <= total(clients, refused) / 2) return null;
  const hasRisen = loadSourceOfRise(nodes, period, admittedCalls)?.name === busiest.name;
  if (outcome !== 'overloaded') return hasRisen || rate(busiest.rows, refused) >= FLOOD_RATE ? busiest : null;
  const ownBytes = rate(busiest.rows, trafficRankings.bytes);
  const areOthersHeavier =
    rate(clients, trafficRankings.bytes) - ownBytes > Math.max(ownBytes, HEAVY_CLIENT_BYTES_PER_SECOND);
  return hasRisen && !areOthersHeavier ? busiest : null;
}

type Client = ClientTraffic['clients'][number];

function wereOthersServed({ nodes }: IndexedIncidentFacts, period: Period): boolean {
  // The first and the last second have calls from before and after.
  const inner = widenPeriod(period, -1000);
  return (
    inner.toUnixMs <= inner.fromUnixMs ||
    nodes.some((node) => {
      const samples = itemsDuring(node.samples, inner);
      return samples.filter(({ servedClients }) => servedClients).length > samples.length * SERVED_RATIO;
    })
  );
}

/** `isAll`: at every node. */
export const cannotConnectHarm = (isAll: boolean): NonNullable<DetectedCause['harm']> =>
  isAll
    ? { text: 'Clients could not connect', reach: 'everyone' }
    : { text: 'Some clients could not connect', reach: 'node' };

/** What one node's probes said of a client port in one sample. */
export type ClientPortProbePeriod = Period & { readonly state: ProbePathState; readonly by: NodeIncidentFacts };

export function clientPortProbesOf({ nodes }: IndexedIncidentFacts, node: NodeIncidentFacts): ClientPortProbePeriod[] {
  const own = node.samples.map((sample) => ({ ...toPeriod(sample), probe: sample.ownProbe, by: node.nodeId }));
  return [...node.reports, ...own].flatMap(({ probe, by: nodeId, fromUnixMs, toUnixMs }) => {
    const by = nodes.find((one) => one.nodeId === nodeId);
    return probe && by ? { fromUnixMs, toUnixMs, state: probePathStateOf(probe), by } : [];
  });
}

/** A path counts as broken only after it has failed for a while. */
export const extendToFirstProbeFailure = (period: Period): Period => ({
  fromUnixMs: period.fromUnixMs - PROBE_PATH_BROKEN_AFTER_MS,
  toUnixMs: period.toUnixMs,
});
