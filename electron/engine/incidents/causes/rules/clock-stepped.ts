/** A node's wall clock jumped. The protocol runs on monotonic clocks, so this shifts the times in its log and delays nothing. */
import { endingAt } from '../../../../shared/periods.ts';
import { type Cause, inJournal } from '../cause.ts';
import { eventsOf, wasAway } from '../facts.ts';
import { signOfFlaw } from '../links.ts';
import { duration } from '../words.ts';

export const clockStepped: Cause = {
  explainsNothing: true,
  find: (facts) =>
    facts.nodes.flatMap((node) =>
      eventsOf(node, 'clockStepped').map(({ atUnixMs, ms = 0, text }) => {
        const moment = endingAt(atUnixMs, 0);
        return {
          ...moment,
          nodes: [node],
          text: `${node.name}'s clock on ${node.hostName} jumped ${ms < 0 ? 'back' : 'ahead'} by ${duration(Math.abs(ms))}`,
          evidence: [inJournal(moment, node, `${node.name} ${text}.`)],
        };
      }),
    ),
  sign: (facts) =>
    signOfFlaw(facts, (flaw) => flaw === 'notYetValid' || flaw === 'peerClockBehind' || flaw === 'expired'),
  against: (facts) =>
    // A node cannot see a step between two of its runs.
    facts.nodes.some((node) => wasAway(node, facts))
      ? null
      : 'No node saw its wall clock jump relative to its monotonic clock.',
};
