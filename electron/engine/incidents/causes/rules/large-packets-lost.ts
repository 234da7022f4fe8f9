/** A link stalled at its first large message, and new connections at their handshake, while small packets passed. */
import type { Period } from '../../../../contract/period.ts';
import { overlap, periodOf } from '../../../../shared/periods.ts';
import { type Cause, inJournal } from '../cause.ts';
import type { IndexedFacts } from '../facts.ts';
import { flawsOf, hasCuts, ifLinksAreKnown, interruptions, placeOf, signOfInterruption } from '../links.ts';
import { probesOf } from '../refusals.ts';

export const largePacketsLost: Cause = {
  losesRequests: true,
  find: (facts) =>
    interruptions(facts)
      .filter(({ stuck }) => stuck.length > 0)
      .map((group) => {
        const probed = unanswered(facts, group);
        const [byLinks, withProbes] = [placeOf(group.parts), placeOf([...group.parts, ...probed])];
        const { nodes, words } = withProbes.nodes.length < byLinks.nodes.length ? withProbes : byLinks;
        const told = new Map(group.stuck.map((flaw) => [`${flaw.receiver.name} ${flaw.text}.`, flaw]));
        return {
          ...periodOf(group),
          nodes,
          text: `${words} lost large packets`,
          remark: 'small packets got through, which suggests an MTU that is too large for the path',
          evidence: [...told].map(([text, flaw]) => inJournal(flaw, flaw.receiver, text)),
        };
      }),
  isFoundAsAnother: (facts) =>
    hasCuts(facts) || flawsOf(facts).some((one) => one.flaw === 'largePackets' && overlap(one, facts)),
  against: (facts) =>
    // Only a new handshake tests the path, and a short stall does not cause one.
    signOfInterruption(facts) === null ? ifLinksAreKnown(facts, 'No link between running nodes stalled.') : null,
};

/** A link between two followers may carry no large message. Their probes of each other's client port do. */
function unanswered(facts: IndexedFacts, period: Period) {
  return facts.nodes.flatMap((sender) => {
    const failed = probesOf(facts, sender).filter((probe) => probe.state === 'unanswered' && overlap(probe, period));
    return [...new Set(failed.map(({ by }) => by))].map((receiver) => ({ sender, receiver, ...periodOf(period) }));
  });
}
