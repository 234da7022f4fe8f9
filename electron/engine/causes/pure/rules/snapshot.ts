/** Nodes wrote a snapshot. All do so at the same slot, so no single host is to blame. */

import { listed } from '../../../../../cluster-node/contract/wording.ts';
import { type Cause, inJournal } from '../cause.ts';
import { eventsOf } from '../facts.ts';
import { episodesOf, lengthOf, periodOf } from '../periods.ts';
import { duration } from '../words.ts';

export const snapshot: Cause = {
  title: 'Snapshot',
  find: (facts) =>
    episodesOf(facts.nodes.flatMap((node) => eventsOf(node, 'snapshotTaken').map((event) => ({ ...event, node })))).map(
      (episode) => ({
        ...periodOf(episode),
        nodes: [],
        text: `${listed([...new Set(episode.parts.map(({ node }) => node.name))].sort())} wrote a snapshot ${facts.when(episode)}`,
        evidence: episode.parts.map((event) =>
          inJournal(event, event.node, `${event.node.name} ${event.text} in ${duration(lengthOf(event))}.`),
        ),
      }),
    ),
  against: () => 'No node finished a snapshot.',
};
