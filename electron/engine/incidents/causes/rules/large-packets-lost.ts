/** A link stalled at its first large message, and new connections at their handshake, while small packets passed. */
import type { Period } from '../../../../contract/basics/period.ts';
import { periodsOverlap, toPeriod } from '../../../../shared/periods.ts';
import { type CauseRule, journalEvidence } from '../cause.ts';
import type { IndexedIncidentFacts } from '../facts.ts';
import {
  linkProblemsOf,
  hasLinkCuts,
  textIfLinksKnown,
  linkInterruptions,
  commonNodesOfLinkEpisodes,
  signOfLinkInterruption,
} from '../links.ts';
import { clientPortProbesOf } from '../refusals.ts';

export const largePacketsLostRule: CauseRule = {
  losesRequests: true,
  find: (facts) =>
    linkInterruptions(facts)
      .filter(({ stuck }) => stuck.length > 0)
      .map((group) => {
        const probed = unanswered(facts, group);
        const [byLinks, withProbes] = [
          commonNodesOfLinkEpisodes(group.parts),
          commonNodesOfLinkEpisodes([...group.parts, ...probed]),
        ];
        const { nodes, words } = withProbes.nodes.length < byLinks.nodes.length ? withProbes : byLinks;
        const reported = new Map(group.stuck.map((flaw) => [`${flaw.receiver.name} ${flaw.text}.`, flaw]));
        return {
          ...toPeriod(group),
          nodes,
          text: `${words} lost large packets`,
          remark: 'small packets got through, which suggests an MTU that is too large for the path',
          evidence: [...reported].map(([text, flaw]) => journalEvidence(flaw, flaw.receiver, text)),
        };
      }),
  isFoundAsAnother: (facts) =>
    hasLinkCuts(facts) ||
    linkProblemsOf(facts).some((one) => one.flaw === 'largePackets' && periodsOverlap(one, facts)),
  against: (facts) =>
    // A stall leaves this cause possible: only a new handshake tests the path, and a short stall triggers no handshake.
    signOfLinkInterruption(facts) === null
      ? textIfLinksKnown(facts, 'No node recorded a stalled link to a running peer.')
      : null,
};

/** A link between two followers may never carry a large message, but their probes of each other's client port do. */
function unanswered(facts: IndexedIncidentFacts, period: Period) {
  return facts.nodes.flatMap((sender) => {
    const failed = clientPortProbesOf(facts, sender).filter(
      (probe) => probe.state === 'unanswered' && periodsOverlap(probe, period),
    );
    return [...new Set(failed.map(({ by }) => by))].map((receiver) => ({ sender, receiver, ...toPeriod(period) }));
  });
}
