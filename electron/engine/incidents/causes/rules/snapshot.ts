/** Nodes wrote a snapshot. All do so at the same slot, so no single host is to blame. */
import { episodesOf, periodMs, toPeriod } from '../../../../shared/periods.ts';
import { type CauseRule, journalEvidence } from '../cause.ts';
import { SLOW_COMMIT_THRESHOLD_MS } from '../effect.ts';
import { textIfExitsKnown } from '../endings.ts';
import { eventsOf } from '../facts.ts';
import { durationText, nodeNamesOf } from '../words.ts';

/** A snapshot is recorded when it ends, so commits that were slow this recently may be due to one that still runs. */
const RUNNING_MS = 15_000;

export const snapshotCauseRule: CauseRule = {
  isRoutine: true,
  find: (facts) =>
    episodesOf(facts.nodes.flatMap((node) => eventsOf(node, 'snapshotTaken').map((event) => ({ ...event, node })))).map(
      (episode) => ({
        ...toPeriod(episode),
        nodes: [],
        text: `${nodeNamesOf(episode.parts.map(({ node }) => node))} wrote a snapshot`,
        time: facts.at(episode.fromUnixMs),
        evidence: episode.parts.map((event) =>
          journalEvidence(event, event.node, `${event.node.name} ${event.text} in ${durationText(periodMs(event))}.`),
        ),
      }),
    ),
  against: (facts) =>
    facts.samples.some(
      ({ atUnixMs, commitP99Ms }) =>
        facts.nowUnixMs - atUnixMs < RUNNING_MS && (commitP99Ms ?? 0) >= SLOW_COMMIT_THRESHOLD_MS.atLeast,
    )
      ? null
      : textIfExitsKnown(facts, 'No node recorded that it had written a snapshot.'),
};
