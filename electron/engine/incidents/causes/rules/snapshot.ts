/** Nodes wrote a snapshot. All do so at the same slot, so no single host is to blame. */
import { episodesOf, lengthOf, periodOf } from '../../../../shared/periods.ts';
import { type Cause, inJournal } from '../cause.ts';
import { SLOW_COMMIT_MS } from '../effect.ts';
import { ifExitsAreKnown } from '../endings.ts';
import { eventsOf } from '../facts.ts';
import { duration, namesOf } from '../words.ts';

/** A snapshot is recorded when it ends, so commits that were slow this recently may be due to one that still runs. */
const RUNNING_MS = 15_000;

export const snapshot: Cause = {
  isRoutine: true,
  find: (facts) =>
    episodesOf(facts.nodes.flatMap((node) => eventsOf(node, 'snapshotTaken').map((event) => ({ ...event, node })))).map(
      (episode) => ({
        ...periodOf(episode),
        nodes: [],
        text: `${namesOf(episode.parts.map(({ node }) => node))} wrote a snapshot`,
        time: facts.at(episode.fromUnixMs),
        evidence: episode.parts.map((event) =>
          inJournal(event, event.node, `${event.node.name} ${event.text} in ${duration(lengthOf(event))}.`),
        ),
      }),
    ),
  against: (facts) =>
    facts.samples.some(
      ({ atUnixMs, commitP99Ms }) =>
        facts.nowUnixMs - atUnixMs < RUNNING_MS && (commitP99Ms ?? 0) >= SLOW_COMMIT_MS.atLeast,
    )
      ? null
      : ifExitsAreKnown(facts, 'No node finished a snapshot.'),
};
