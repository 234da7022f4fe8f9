/** TLS found that bytes between two nodes had changed in transit, undetected by TCP's checksum. */
import { asSentence } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { LINK_CORRUPTION_THRESHOLDS } from '../../../../../cluster-node/shared/judgement/causes/diagnosis.ts';
import { episodesOf, toPeriod, widenPeriod } from '../../../../shared/periods.ts';
import { type CauseRule, journalEvidence } from '../cause.ts';
import { linkProblemsOf, textIfLinksKnown, commonNodesOfLinkEpisodes, signOfLinkProblem } from '../links.ts';

/** Each corruption ends the connection, and the next connection takes this long to carry messages. */
const RECONNECT_MS = 1000;

export const packetsCorruptedRule: CauseRule = {
  losesRequests: true,
  find: (facts) => {
    const found = linkProblemsOf(facts).flatMap((one) =>
      one.flaw === 'corrupted' ? { ...one, ...widenPeriod(one, RECONNECT_MS) } : [],
    );
    return episodesOf(found, LINK_CORRUPTION_THRESHOLDS.maxGapMs - 2 * RECONNECT_MS)
      .filter(({ parts }) => parts.length >= LINK_CORRUPTION_THRESHOLDS.minFindings)
      .map((episode) => {
        const { nodes, words } = commonNodesOfLinkEpisodes(episode.parts);
        const reported = new Map(episode.parts.map((flaw) => [`${flaw.receiver.name} ${flaw.text}`, flaw]));
        return {
          ...toPeriod(episode),
          nodes,
          text: `${words} corrupted packets`,
          remark: 'TLS refused them, so no data was damaged',
          evidence: [...reported].map(([text, flaw]) => journalEvidence(flaw, flaw.receiver, asSentence(text))),
        };
      });
  },
  sign: (facts) => signOfLinkProblem(facts, (flaw) => flaw === 'corrupted'),
  against: (facts) => textIfLinksKnown(facts, 'TLS did not repeatedly detect corrupted data between nodes.'),
};
