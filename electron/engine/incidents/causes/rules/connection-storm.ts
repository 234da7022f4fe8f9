/** Many clients connected at the same time, and their handshakes kept the nodes busy. */
import {
  itemsDuring,
  type Episode,
  periodEndingAt,
  episodesOf,
  periodMs,
  toPeriod,
} from '../../../../shared/periods.ts';
import { highest, total, lowerQuartile } from '../../../../shared/statistics.ts';
import { type CauseRule, type DetectedCause, chartEvidence, nodeSeriesKeys } from '../cause.ts';
import { clientEventsIn, dominantClient } from '../experience.ts';
import {
  describeWorstValue,
  eventsOf,
  type IndexedIncidentFacts,
  type NodeIncidentFacts,
  type TimedSample,
} from '../facts.ts';

const MIN_CONNECTIONS = 300;
/** New connections per second at one node. An overloaded node admits few clients. */
const MIN_PER_SECOND = 10;
const RISE_RATIO = 4;
/** The event loops were late for this share of the time. */
const LATE_RATIO = 0.25;
/** Clients back off between attempts. */
const BACK_OFF_MS = 5000;

type Arrivals = TimedSample & { readonly added: number };

export const connectionStormRule: CauseRule = {
  needsFineSamples: true,
  find: (facts) =>
    episodesOf(facts.nodes.flatMap(arrivalsAt), BACK_OFF_MS)
      .filter(({ parts }) => total(parts, ({ added }) => added) >= MIN_CONNECTIONS)
      .filter(({ parts }) => total(parts, ({ lateMs }) => lateMs) >= LATE_RATIO * total(parts, periodMs))
      .map((episode) => storm(facts, episode)),
  against: (facts) =>
    describeWorstValue(
      facts,
      ({ connections }) => connections,
      (count) => `No node recorded more client connections than ${count}.`,
    ),
};

/**
 * The samples in which unusually many clients connected. A connection counts as `added` when accepted, and as opened at
 * its first request. `added` is the net increase, because a client that reconnects for each request counts as load
 * instead.
 */
function arrivalsAt(node: NodeIncidentFacts): Arrivals[] {
  const starts = eventsOf(node, 'runBegan');
  const all = node.samples.map((sample, at) => {
    const previous = node.samples[at - 1] ?? sample;
    const hasRestarted = starts.some(({ toUnixMs }) => toUnixMs > previous.toUnixMs && toUnixMs <= sample.toUnixMs);
    const before = hasRestarted ? 0 : (previous.connections ?? Infinity);
    return { ...sample, added: Math.max(0, (sample.connections ?? 0) - before) };
  });
  const rate = ({ added, openedConnections, spanMs }: Arrivals) =>
    (Math.max(added, openedConnections ?? 0) * 1000) / spanMs;
  const limit = Math.max(MIN_PER_SECOND, RISE_RATIO * (lowerQuartile(all, rate) ?? 0));
  return all.filter((sample) => rate(sample) >= limit);
}

function storm(facts: IndexedIncidentFacts, episode: Episode<Arrivals>): DetectedCause {
  const count = total(episode.parts, ({ added }) => added);
  const { who } = dominantClient(clientEventsIn(facts, episode, 'openedConnections'));
  const earlier = periodEndingAt(episode.fromUnixMs - 1, 60_000);
  const held = total(facts.nodes, ({ samples }) =>
    highest(itemsDuring(samples, earlier), ({ connections }) => connections),
  );
  const peak = total(facts.nodes, ({ samples }) =>
    highest(itemsDuring(samples, episode), ({ connections }) => connections),
  );
  const verb = peak - held < count / 2 ? 'reconnected' : 'connected';
  return {
    ...toPeriod(episode),
    nodes: [],
    text: `${who} ${verb} all at once`,
    remark: `${count} new connections`,
    harm: { text: `Clients waited as many ${verb} at once`, reach: 'clients' },
    evidence: [
      chartEvidence(episode, nodeSeriesKeys(facts.nodes, 'connections'), `The nodes accepted ${count} connections.`),
      chartEvidence(episode, nodeSeriesKeys(facts.nodes, 'eventLoopLagMs'), 'Their event loops were late meanwhile.'),
    ],
  };
}
