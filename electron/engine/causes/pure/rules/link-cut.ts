/** Both nodes were running, and one of them heard nothing from the other. */

import { listed } from '../../../../../cluster-node/contract/wording.ts';
import { type Cause, inJournal } from '../cause.ts';
import { interruptions, longestSilenceMs, placeOf, reportsIn } from '../links.ts';
import { lengthOf, periodOf } from '../periods.ts';
import { duration } from '../words.ts';

const UNREAD_MS = 4000;

export const linkCut: Cause = {
  title: 'Link cut or one-way',
  find: (facts) =>
    interruptions(facts)
      .filter(({ cut }) => cut.length > 0)
      .map(({ cut, ...period }) => {
        const { nodes, words } = placeOf(cut);
        const isOneWay = !cut.some((a) => cut.some((b) => a.sender === b.receiver && a.receiver === b.sender));
        const ways = listed([...new Set(cut.map(({ sender, receiver }) => `from ${sender.name} to ${receiver.name}`))]);
        return {
          ...periodOf(period),
          nodes,
          text: isOneWay
            ? `${words} worked only one way ${facts.when(period)} (nothing arrived ${ways})`
            : `${words} carried no messages ${facts.when(period)}`,
          evidence: cut.map((link) =>
            inJournal(
              link,
              link.receiver,
              `${link.receiver.name} heard nothing from ${link.sender.name} for ${duration(longestSilenceMs(link))} while both were running.`,
            ),
          ),
          // A starved node can leave one of its connections unread for a second or two.
          symptomOf: lengthOf(period) <= UNREAD_MS ? ['cpuStarved'] : [],
        };
      }),
  against: (facts) =>
    reportsIn(facts).length === 0 ? null : 'No link stayed silent while both of its ends were running.',
};
