/** A node's wall clock jumped. The protocol runs on monotonic clocks, so this shifts the times in its log and delays nothing. */
import { periodEndingAt } from '../../../../shared/periods.ts';
import { type CauseRule, journalEvidence } from '../cause.ts';
import { eventsOf, wasNodeDown } from '../facts.ts';
import { signOfLinkProblem } from '../links.ts';
import { durationText } from '../words.ts';

export const clockSteppedRule: CauseRule = {
  explainsNothing: true,
  find: (facts) =>
    facts.nodes.flatMap((node) =>
      eventsOf(node, 'clockStepped').map(({ atUnixMs, ms = 0, text }) => {
        const instant = periodEndingAt(atUnixMs, 0);
        return {
          ...instant,
          nodes: [node],
          text: `${node.name}'s clock on ${node.hostName} jumped ${ms < 0 ? 'back' : 'ahead'} by ${durationText(Math.abs(ms))}`,
          evidence: [journalEvidence(instant, node, `${node.name} ${text}.`)],
        };
      }),
    ),
  sign: (facts) =>
    signOfLinkProblem(facts, (flaw) => flaw === 'notYetValid' || flaw === 'peerClockBehind' || flaw === 'expired'),
  against: (facts) =>
    // A node cannot see a step between two of its runs.
    facts.nodes.some((node) => wasNodeDown(node, facts))
      ? null
      : 'No node saw its wall clock jump relative to its monotonic clock.',
};
