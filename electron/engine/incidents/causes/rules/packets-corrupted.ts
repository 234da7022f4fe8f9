/** TLS found that bytes between two nodes had changed on the way, which TCP's checksum had let pass. */
import { asSentence } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { CORRUPTION } from '../../../../../cluster-node/shared/judgement/causes/diagnosis.ts';
import { episodesOf, periodOf, widened } from '../../../../shared/periods.ts';
import { type Cause, inJournal } from '../cause.ts';
import { flawsOf, ifLinksAreKnown, placeOf, signOfFlaw } from '../links.ts';

/** Each time, the connection ends, and it takes a moment until the next one carries messages. */
const RECONNECT_MS = 1000;

export const packetsCorrupted: Cause = {
  losesRequests: true,
  find: (facts) => {
    const found = flawsOf(facts).flatMap((one) =>
      one.flaw === 'corrupted' ? { ...one, ...widened(one, RECONNECT_MS) } : [],
    );
    return episodesOf(found, CORRUPTION.maxGapMs - 2 * RECONNECT_MS)
      .filter(({ parts }) => parts.length >= CORRUPTION.minFindings)
      .map((episode) => {
        const { nodes, words } = placeOf(episode.parts);
        const told = new Map(episode.parts.map((flaw) => [`${flaw.receiver.name} ${flaw.text}`, flaw]));
        return {
          ...periodOf(episode),
          nodes,
          text: `${words} corrupted packets`,
          remark: 'TLS refused them, so no data was damaged',
          evidence: [...told].map(([text, flaw]) => inJournal(flaw, flaw.receiver, asSentence(text))),
        };
      });
  },
  sign: (facts) => signOfFlaw(facts, (flaw) => flaw === 'corrupted'),
  against: (facts) => ifLinksAreKnown(facts, 'TLS did not repeatedly detect corrupted data between nodes.'),
};
