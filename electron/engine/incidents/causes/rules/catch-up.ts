/** A node fetched a snapshot, or worked through slots that the others had decided long before. */
import { during, endingAt, episodesOf, periodOf } from '../../../../shared/periods.ts';
import { type Cause, inChart, inJournal, nodeSeries } from '../cause.ts';
import { atWorst, eventsOf, type IndexedFacts, type NodeFacts, type Sample } from '../facts.ts';

const BEHIND_MS = 2000;

export const catchUp: Cause = {
  needsFineSamples: true,
  find: (facts) =>
    facts.nodes.flatMap((node) => {
      const fetched = eventsOf(node, 'snapshotFetched');
      return episodesOf([...fetched, ...gaining(facts, node)]).map((episode) => ({
        ...periodOf(episode),
        nodes: [node],
        text: `${node.name} caught up with the other nodes`,
        evidence: [
          inChart(episode, nodeSeries(facts.nodes, 'appliedUpTo'), `${node.name} was behind the other nodes.`),
          ...during(fetched, episode).map((event) => inJournal(event, node, `${node.name} ${event.text}.`)),
        ],
      }));
    }),
  against: (facts) =>
    atWorst(
      facts,
      ({ appliedUpTo }) => appliedUpTo,
      () => 'No node fetched a snapshot or worked through a backlog.',
    ),
};

/**
 * Samples in which the node applied slots but was still behind the slot that another node had reached `BEHIND_MS`
 * earlier.
 */
function gaining(facts: IndexedFacts, { samples }: NodeFacts): Sample[] {
  return samples.filter(({ appliedUpTo, hasQuorum, atUnixMs, spanMs }, at) => {
    // A node that has just started applies its own log, even if nobody talks to it.
    if (hasQuorum === 0) return false;
    if (appliedUpTo === null || appliedUpTo <= (samples[at - 1]?.appliedUpTo ?? appliedUpTo)) return false;
    const earlier = endingAt(atUnixMs - BEHIND_MS, spanMs);
    return facts.nodes.some((other) =>
      during(other.samples, earlier).some(
        (then) => then.atUnixMs <= earlier.toUnixMs && (then.appliedUpTo ?? 0) > appliedUpTo,
      ),
    );
  });
}
