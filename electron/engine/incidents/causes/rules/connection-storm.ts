/** Many clients connected at the same time, and their handshakes kept the nodes busy. */
import { during, type Episode, endingAt, episodesOf, lengthOf, periodOf } from '../../../../shared/periods.ts';
import { highest, total, usual } from '../../../../shared/statistics.ts';
import { type Cause, type Found, inChart, nodeSeries, weights } from '../cause.ts';
import { clientEventsIn, mainParty } from '../experience.ts';
import { atWorst, eventsOf, type IndexedFacts, type NodeFacts, type Sample } from '../facts.ts';

const MIN_CONNECTIONS = 300;
/** At one node. An overloaded node admits few clients. */
const MIN_PER_SECOND = 10;
const RISE_RATIO = 4;
/** The event loops were late for this share of the time. */
const LATE_RATIO = 0.25;
/** Clients back off between attempts. */
const BACK_OFF_MS = 5000;

type Arrivals = Sample & { readonly added: number };

export const connectionStorm: Cause = {
  needsFineSamples: true,
  find: (facts) =>
    episodesOf(facts.nodes.flatMap(arrivalsAt), BACK_OFF_MS)
      .filter(({ parts }) => total(parts, ({ added }) => added) >= MIN_CONNECTIONS)
      .filter(({ parts }) => total(parts, ({ lateMs }) => lateMs) >= LATE_RATIO * total(parts, lengthOf))
      .map((episode) => storm(facts, episode)),
  against: (facts) =>
    atWorst(
      facts,
      ({ connections }) => connections,
      (count) => `No burst of new connections slowed the nodes down; a node had at most ${count}.`,
    ),
};

/**
 * The samples in which unusually many clients arrived. A connection is `added` when it is accepted, and opened at its first
 * request. Only a rise counts as added, because a client that connects anew for each request is load.
 */
function arrivalsAt(node: NodeFacts): Arrivals[] {
  const starts = eventsOf(node, 'runBegan');
  const all = node.samples.map((sample, at) => {
    const previous = node.samples[at - 1] ?? sample;
    const hasRestarted = starts.some(({ toUnixMs }) => toUnixMs > previous.toUnixMs && toUnixMs <= sample.toUnixMs);
    const before = hasRestarted ? 0 : (previous.connections ?? Infinity);
    return { ...sample, added: Math.max(0, (sample.connections ?? 0) - before) };
  });
  const rate = ({ added, openedConnections, spanMs }: Arrivals) =>
    (Math.max(added, openedConnections ?? 0) * 1000) / spanMs;
  const limit = Math.max(MIN_PER_SECOND, RISE_RATIO * (usual(all, rate) ?? 0));
  return all.filter((sample) => rate(sample) >= limit);
}

function storm(facts: IndexedFacts, episode: Episode<Arrivals>): Found {
  const count = total(episode.parts, ({ added }) => added);
  const { who } = mainParty(clientEventsIn(facts, episode, 'openedConnections'));
  const earlier = endingAt(episode.fromUnixMs - 1, 60_000);
  const held = total(facts.nodes, ({ samples }) => highest(during(samples, earlier), ({ connections }) => connections));
  const peak = total(facts.nodes, ({ samples }) => highest(during(samples, episode), ({ connections }) => connections));
  const verb = peak - held < count / 2 ? 'reconnected' : 'connected';
  return {
    ...periodOf(episode),
    nodes: [],
    text: `${who} ${verb} all at once`,
    remark: `${count} new connections`,
    harm: { text: `Clients waited as many ${verb} at once`, weight: weights.someClients },
    evidence: [
      inChart(episode, nodeSeries(facts.nodes, 'connections'), `The nodes accepted ${count} connections.`),
      inChart(episode, nodeSeries(facts.nodes, 'eventLoopLagMs'), 'Their event loops were late meanwhile.'),
    ],
  };
}
