/** A client activated one of etcd's alarms. It is part of the replicated state, so no host is to blame. */
import { episodesOf, toPeriod } from '../../../../shared/periods.ts';
import { type CauseRule, journalEvidence } from '../cause.ts';
import { alarmsFor } from '../endings.ts';
import { textIfCallsCounted } from '../facts.ts';

export const alarmActivatedRule: CauseRule = {
  explainsNothing: true,
  find: (facts) =>
    episodesOf(
      facts.nodes.flatMap((node) => alarmsFor(node, 'alarmActivated').map((alarm) => ({ ...alarm, node }))),
    ).map((episode) => ({
      ...toPeriod(episode),
      nodes: [],
      text: 'an alarm activated by a client was in effect',
      harm: { text: 'Puts were refused', reach: 'everyone' },
      evidence: episode.parts.map((alarm) =>
        journalEvidence(alarm, alarm.node, `${alarm.node.name} refused puts because of the alarm.`),
      ),
    })),
  against: (facts) => textIfCallsCounted(facts, 'No node reported an activated alarm.'),
};
