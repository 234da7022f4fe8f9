/** Clients asked for far more than usual, or for costly reads, and commits slowed down meanwhile. */
import { callCountsIn } from '../../../../../cluster-node/shared/contract/calls/recording.ts';
import {
  clientKey,
  clientName,
  clientIdentityOf,
  sumCounts,
} from '../../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { formatResourceUse } from '../../../../../cluster-node/shared/contract/clients/resource-use.ts';
import {
  totalTrafficBytes,
  trafficRankings,
  type ClientTraffic,
} from '../../../../../cluster-node/shared/contract/clients/traffic.ts';
import { pluralize, formatBytes } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { Period } from '../../../../contract/basics/period.ts';
import {
  itemsDuring,
  type Episode,
  periodEndingAt,
  episodesOf,
  periodMs,
  toPeriod,
  widenPeriod,
} from '../../../../shared/periods.ts';
import {
  type ValueGetter,
  highest,
  anomalyThreshold,
  lowest,
  median,
  total,
  lowerQuartile,
} from '../../../../shared/statistics.ts';
import { backlogPredicateFor, isTrafficFromBacklog } from '../backlog.ts';
import { type CauseRule, type DetectedCause, chartEvidence, nodeSeriesKeys } from '../cause.ts';
import { describeMainClient, trafficInPeriod } from '../culprits.ts';
import { commitP99MsOf, typicalValueIn } from '../effect.ts';
import {
  describeWorstValue,
  eventsOf,
  type IndexedIncidentFacts,
  wereCallsCounted,
  longestPauseMs,
  type NodeIncidentFacts,
  type TimedSample,
  samplesIn,
  wasNodeDown,
} from '../facts.ts';
import {
  admittedCalls,
  clientBytes,
  clientDemandOf,
  adviceForDominantMethod,
  HEAVY_CLIENT_BYTES_PER_SECOND,
  mainLoadSource,
  bytesReceived,
  type LoadSource,
  loadSourceOfClient,
  loadSourceOfRise,
} from '../load-source.ts';
import { durationText } from '../words.ts';

const REQUESTS_PER_SECOND = { atLeast: 100, atMost: 20_000 };
const BYTES_PER_SECOND = { atLeast: HEAVY_CLIENT_BYTES_PER_SECOND, atMost: 50e6 };
const SLOWER_RATIO = 2;
const LASTING_MS = 1500;
/** A client may rest between two large reads. */
const REST_MS = 3000;
/** A read is costly if it keeps the node busy for this long at a time. */
const COSTLY_MS = 100;
/** Faster calls are not slow, however fast they usually are. */
const SLOW_CALL_MS = 20;
/** This concurrency at this rate is a flood, even if the records have no quieter period for comparison. */
const FLOOD = { concurrent: 100, perSecond: 500 };
/** Blame a client for its watches only if it has this many. With fewer, a flood of events is due to other clients' writes. */
const MANY_WATCHES = 1000;
/** An event is larger than its write, because it has revisions and may have the previous value. */
const EVENT_TO_WRITE_RATIO = 4;
/** Events grow in proportion to writes, so a writer explains them only if this share of the writes is new. */
const NEW_WRITES_RATIO = 0.5;
/** Opening a watch and closing its stream count as one call each. */
const CALLS_PER_WATCH = 2;

/** All requests, except those that a limit refuses. Where calls were not counted, only reads and writes are known. */
function requests(sample: TimedSample): number {
  const calls = sumCounts(callCountsIn(sample) ?? {}) - (sample.limitedCalls ?? 0);
  return (Math.max(calls, (sample.writes ?? 0) + (sample.reads ?? 0)) * 1000) / sample.spanMs;
}

/** Many requests wait, and neither for the disk nor for the network. */
function isFlooded(sample: TimedSample): boolean {
  const tookMs = sample.callP50Ms ?? 0;
  const ioMs = Math.max(sample.fsyncP50Ms ?? 0, ...sample.peers.map(({ roundTripMs }) => roundTripMs ?? 0));
  const rate = requests(sample);
  return rate >= FLOOD.perSecond && (rate * tookMs) / 1000 >= FLOOD.concurrent && tookMs > 5 * ioMs;
}

export const clientsLoadRule: CauseRule = {
  needsFineSamples: true,
  find: (facts) => {
    // Summed over the cluster: clients that move from one node to another do not add load.
    const usually = (figure: ValueGetter<TimedSample>) =>
      total(facts.nodes, ({ samples }) => lowerQuartile(samples, figure));
    const mostRequests = anomalyThreshold(usually(requests), REQUESTS_PER_SECOND);
    const mostBytes = anomalyThreshold(usually(clientBytes), BYTES_PER_SECOND);
    const slowMs = (typicalValueIn(facts, commitP99MsOf) ?? 0) * SLOWER_RATIO;
    const usualCallMs = highest(facts.nodes, ({ samples }) =>
      lowerQuartile(samples, ({ callP99Ms }) => callP99Ms ?? 0),
    );
    const slowCallMs = Math.max(SLOW_CALL_MS, (usualCallMs ?? 0) * SLOWER_RATIO);
    const busy = facts.nodes.flatMap((node) => {
      const isCostly = costlyReads(node);
      return node.samples.filter(
        (sample) =>
          requests(sample) >= mostRequests || clientBytes(sample) >= mostBytes || isFlooded(sample) || isCostly(sample),
      );
    });
    // Heavy readers may write nothing, and the writers may call another node.
    const isSlower = (sample: TimedSample) =>
      (sample.longestPauseMs ?? 0) >= COSTLY_MS ||
      (sample.callP99Ms ?? 0) > slowCallMs ||
      isFlooded(sample) ||
      samplesIn(facts, sample).some((one) => (commitP99MsOf(one) ?? 0) > slowMs);
    const waves = episodesOf(busy, REST_MS)
      .filter(
        ({ parts }) =>
          total(parts, periodMs) >= LASTING_MS || parts.some((one) => clientBytes(one) >= BYTES_PER_SECOND.atMost),
      )
      .filter(({ parts }) => parts.filter(isSlower).length > parts.length / 2)
      .filter((episode) => !isTrafficFromBacklog(facts, episode))
      .map((episode) => ({ ...episode, fromUnixMs: arrivalOf(facts, episode) }));
    return episodesOf(waves, 0).flatMap((group) => {
      const episode = { ...group, parts: group.parts.flatMap(({ parts }) => parts) };
      const isByCount = (median(episode.parts, requests) ?? 0) >= mostRequests || episode.parts.some(isFlooded);
      const isByBytes = (median(episode.parts, clientBytes) ?? 0) >= mostBytes;
      // While a node mostly waits for a CPU, any read takes long.
      const isStarved = total(episode.parts, ({ cpuWaitMs, cpuRunMs }) => (cpuWaitMs ?? 0) - (cpuRunMs ?? 0)) > 0;
      if (isStarved && !isByCount && !isByBytes) return [];
      return load(facts, episode, { isByCount, isByBytes, usualRequests: usually(requests) });
    });
  },
  against: (facts) =>
    // Under steady heavy load, the records cannot show how fast the cluster would be without it.
    wereCallsCounted(facts) &&
    facts.nodes.every(({ samples }) => (lowerQuartile(samples, requests) ?? 0) < 2 * FLOOD.perSecond)
      ? describeWorstValue(facts, requests, (rate) => {
          const most = `${Math.round(rate)} requests of all kinds and ${formatBytes(highest(facts.samples, clientBytes) ?? 0)} per second`;
          return `A node handled at most ${most}.`;
        })
      : null,
};

/**
 * Requests are counted when they finish. If a client's requests were queued behind its own responses, its load began
 * when they arrived, which can be many seconds earlier.
 */
function arrivalOf(facts: IndexedIncidentFacts, episode: Episode<TimedSample>): number {
  const arrivals = episode.parts.map(({ fromUnixMs, callP99Ms }) => fromUnixMs - (callP99Ms ?? 0));
  const queued = { fromUnixMs: lowest(arrivals, (at) => at) ?? episode.fromUnixMs, toUnixMs: episode.fromUnixMs };
  if (periodMs(queued) < LASTING_MS) return episode.fromUnixMs;
  const source = mainLoadSource(trafficInPeriod(facts.nodes, episode).clients, trafficRankings.bytes);
  const filledBuffers = trafficInPeriod(facts.nodes, queued).holdings?.some(
    (held) =>
      held.excessive?.includes('bufferedBytes') && source?.rows.some((row) => clientKey(row) === clientKey(held)),
  );
  const wasStalled = (node: NodeIncidentFacts) =>
    longestPauseMs(node, queued) > periodMs(queued) / 2 || backlogPredicateFor(facts, node)(queued);
  return filledBuffers && !facts.nodes.some(wasStalled) ? queued.fromUnixMs : episode.fromUnixMs;
}

/** Finds the samples in which the slowest call was a read, and took as long as the node was busy with one task. */
function costlyReads(node: NodeIncidentFacts): (sample: TimedSample) => boolean {
  const ownWork = episodesOf([...eventsOf(node, 'snapshotTaken'), ...eventsOf(node, 'snapshotFetched')]);
  return (sample) => {
    const pauseMs = sample.longestPauseMs ?? 0;
    const wasBusy = pauseMs >= COSTLY_MS && (sample.cpuRunMs ?? 0) >= pauseMs * 0.8;
    if (!wasBusy || !sample.reads || wasNodeDown(node, sample) || itemsDuring(ownWork, sample).length > 0) return false;
    const [slowest] = trafficInPeriod([node], sample).slowest;
    return slowest?.method === 'KV/Range' && slowest.tookMs >= pauseMs / 2;
  };
}

/** Returns the costliest read, unless two applications had similarly slow reads: one may only have waited behind the other. */
function costliestRead({ slowest }: ClientTraffic): ClientTraffic['slowest'][number] | undefined {
  const reads = slowest.filter(({ method }) => method === 'KV/Range' || method === 'KV/Txn');
  const similar = reads.filter(({ tookMs }) => tookMs >= (reads[0]?.tookMs ?? 0) / 2);
  const applications = new Set(similar.map(({ client }) => clientIdentityOf(client)));
  // A transaction may be a costly read, or a write that only waited.
  return applications.size === 1 ? similar.find(({ method }) => method === 'KV/Range') : undefined;
}

const PAGINATE = 'make it paginate its reads, or use a watch instead of polling';
const SEND_LESS = 'make it send fewer and smaller requests';
const RESUME_WATCHES = 'make it keep its watches open, and resume them from the last revision that it received';

interface Shape {
  readonly isByCount: boolean;
  readonly isByBytes: boolean;
  readonly usualRequests: number;
}

function load(
  facts: IndexedIncidentFacts,
  period: Period,
  { isByCount, isByBytes, usualRequests }: Shape,
): DetectedCause {
  const samples = samplesIn(facts, widenPeriod(period, -1));
  const rate = (figure: ValueGetter<TimedSample>) =>
    total(samples, (sample) => (figure(sample) ?? 0) * sample.spanMs) / periodMs(period);
  const sent = rate(({ sentBytes, spanMs }) => ((sentBytes ?? 0) * 1000) / spanMs);
  const traffic = trafficInPeriod(facts.nodes, period);
  // Watches and standbys multiply what a writer sends.
  const busiest = loadSourceOfRise(facts.nodes, period, trafficRankings.bytes)?.rows ?? [];
  const isByWriter = total(busiest, bytesReceived) > total(busiest, ({ sentBytes }) => sentBytes);
  const isRead = !isByCount && (!isByBytes || (sent > rate(clientBytes) / 2 && !isByWriter));
  const worst = isByBytes ? traffic.largest[0] : costliestRead(traffic);
  const caller =
    worst && `${clientName(worst.client)} with ${worst.method}${worst.prefix ? ` under "${worst.prefix}"` : ''}`;
  const reader = worst ? loadSourceOfClient(worst.client, traffic) : null;
  const did = isByBytes
    ? `${isMostlyEvents(traffic) ? 'caused watch events of' : 'read'} ${formatBytes(sent)} per second`
    : 'sent costly reads';
  const example = worst && {
    ...periodEndingAt(traffic.atUnixMs - worst.agoMs, worst.tookMs),
    text: `One request from ${caller} transferred ${formatBytes(totalTrafficBytes(worst))} and took ${durationText(worst.tookMs)}.`,
  };
  const fix =
    adviceForDominantMethod(traffic, isByCount ? admittedCalls : trafficRankings.bytes) ??
    (isRead ? PAGINATE : SEND_LESS);
  const waiting = highest(samples, ({ pendingRequests }) => pendingRequests) ?? 0;
  return {
    ...toPeriod(period),
    nodes: [],
    text: `clients ${isRead ? did : `sent ${Math.round(rate(requests))} requests and ${formatBytes(rate(clientBytes) - sent)} per second`}`,
    ...(isByCount || isByBytes
      ? blame(facts, period, { traffic, isByCount, fix })
      : {
          remark: caller && `mainly ${caller}`,
          details: { demand: clientDemandOf(reader, period, PAGINATE) },
        }),
    evidence: [
      ...(example && !isByCount && !isMostlyEvents(traffic)
        ? [chartEvidence(example, nodeSeriesKeys(facts.nodes, 'callP99Ms'), example.text)]
        : []),
      chartEvidence(
        period,
        nodeSeriesKeys(facts.nodes, wereCallsCounted(facts) ? 'callsPerSecond' : 'writesPerSecond'),
        `Clients usually send ${Math.round(usualRequests)} requests per second.`,
      ),
      chartEvidence(
        period,
        nodeSeriesKeys(facts.nodes, 'pendingRequests'),
        `Up to ${pluralize(waiting, 'request')} waited at one node.`,
      ),
    ],
  };
}

const isWatch = ({ method }: ClientTraffic['methods'][number]) => method === 'Watch/Watch';

function isMostlyEvents({ methods }: ClientTraffic): boolean {
  return (methods.find(isWatch)?.sentBytes ?? 0) > total(methods, totalTrafficBytes) / 2;
}

/** Events are attributed to the writer, unless a client multiplies them with its watches or replays the history. */
function blame(
  facts: IndexedIncidentFacts,
  period: Period,
  { traffic, isByCount, fix }: { readonly traffic: ClientTraffic; readonly isByCount: boolean; readonly fix: string },
): Pick<DetectedCause, 'remark' | 'details'> {
  const { nodes } = facts;
  const ranking = isByCount ? admittedCalls : trafficRankings.bytes;
  const naming = (source: LoadSource | null, step: string, by = ranking) => ({
    remark: describeMainClient(source?.name ?? null, traffic, by),
    details: { demand: clientDemandOf(source, period, step) },
  });
  const main = loadSourceOfRise(nodes, period, ranking);
  if (!isMostlyEvents(traffic)) return naming(main, fix);
  const held = traffic.holdings?.filter((one) => main?.rows.some((row) => clientKey(row) === clientKey(one)));
  const amount = total(held ?? [], ({ watches }) => watches);
  const maxBytesPerWatch = total(traffic.clients, bytesReceived) * EVENT_TO_WRITE_RATIO;
  const copies = total(main?.rows ?? [], ({ sentBytes }) => sentBytes) / maxBytesPerWatch;
  if (main && amount >= MANY_WATCHES && (isByCount || copies > 1)) {
    const excess = { client: main.name, resource: 'watches', amount } as const;
    return { remark: `mostly ${main.name}, which held ${formatResourceUse(excess)}`, details: { demand: excess } };
  }
  if (isByCount) return naming(main, SEND_LESS);
  if (main && copies > Math.max(1, amount)) {
    // Blame the client only if it keeps reopening its watches. A range delete sends this much data to an open watch too.
    const reopensWatches =
      Math.min(total(main.rows, trafficRankings.calls), total(traffic.methods.filter(isWatch), trafficRankings.calls)) >
      Math.max(1, amount) * CALLS_PER_WATCH;
    return reopensWatches ? naming(main, RESUME_WATCHES) : naming(null, SEND_LESS);
  }
  const allWatches = total(
    nodes,
    ({ samples }) => highest(itemsDuring(samples, period), ({ watchers }) => watchers) ?? 0,
  );
  const areLive = (traffic.methods.find(isWatch)?.sentBytes ?? 0) <= maxBytesPerWatch * Math.max(1, amount, allWatches);
  const writer = areLive ? loadSourceOfRise(nodes, period, bytesReceived, NEW_WRITES_RATIO) : null;
  return naming(writer, SEND_LESS, writer ? bytesReceived : ranking);
}
