/** A node fetched a snapshot, or worked through slots that the others had decided long before. */
import { itemsDuring, periodEndingAt, episodesOf, toPeriod } from '../../../../shared/periods.ts';
import { type CauseRule, chartEvidence, journalEvidence, nodeSeriesKeys } from '../cause.ts';
import {
  describeWorstValue,
  eventsOf,
  type IndexedIncidentFacts,
  type NodeIncidentFacts,
  type TimedSample,
} from '../facts.ts';

const BEHIND_MS = 2000;

export const catchUpRule: CauseRule = {
  needsFineSamples: true,
  find: (facts) =>
    facts.nodes.flatMap((node) => {
      const fetched = eventsOf(node, 'snapshotFetched');
      return episodesOf([...fetched, ...gaining(facts, node)]).map((episode) => ({
        ...toPeriod(episode),
        nodes: [node],
        text: `${node.name} caught up with the other nodes`,
        evidence: [
          chartEvidence(
            episode,
            nodeSeriesKeys(facts.nodes, 'appliedUpTo'),
            `${node.name} was behind the other nodes.`,
          ),
          ...itemsDuring(fetched, episode).map((event) => journalEvidence(event, node, `${node.name} ${event.text}.`)),
        ],
      }));
    }),
  against: (facts) =>
    describeWorstValue(
      facts,
      ({ appliedUpTo }) => appliedUpTo,
      () => 'No node recorded fetching a snapshot from a peer, or catching up with its peers.',
    ),
};

/**
 * Samples in which the node applied slots but was still behind the slot that another node had reached `BEHIND_MS`
 * earlier.
 */
function gaining(facts: IndexedIncidentFacts, { samples }: NodeIncidentFacts): TimedSample[] {
  return samples.filter(({ appliedUpTo, hasQuorum, atUnixMs, spanMs }, at) => {
    // A node that has just started applies its own log, even if nobody talks to it.
    if (hasQuorum === 0) return false;
    if (appliedUpTo === null || appliedUpTo <= (samples[at - 1]?.appliedUpTo ?? appliedUpTo)) return false;
    const earlier = periodEndingAt(atUnixMs - BEHIND_MS, spanMs);
    return facts.nodes.some((other) =>
      itemsDuring(other.samples, earlier).some(
        (then) => then.atUnixMs <= earlier.toUnixMs && (then.appliedUpTo ?? 0) > appliedUpTo,
      ),
    );
  });
}
