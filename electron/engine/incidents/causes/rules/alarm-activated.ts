/** A client activated one of etcd's alarms. It is part of the replicated state, so no host is to blame. */
import { episodesOf, periodOf } from '../../../../shared/periods.ts';
import { type Cause, inJournal, weights } from '../cause.ts';
import { alarmsFor } from '../endings.ts';
import { ifCounted } from '../facts.ts';

export const alarmActivated: Cause = {
  explainsNothing: true,
  find: (facts) =>
    episodesOf(
      facts.nodes.flatMap((node) => alarmsFor(node, 'alarmActivated').map((alarm) => ({ ...alarm, node }))),
    ).map((episode) => ({
      ...periodOf(episode),
      nodes: [],
      text: 'an alarm activated by a client was in effect',
      harm: { text: 'Puts were refused', weight: weights.allClients },
      evidence: episode.parts.map((alarm) =>
        inJournal(alarm, alarm.node, `${alarm.node.name} refused puts because of the alarm.`),
      ),
    })),
  against: (facts) => ifCounted(facts, 'No node reported an activated alarm.'),
};
