/** Recovered nodes waited for a console to finish the recovery. No host is to blame. */
import { episodesOf, periodsOverlap, toPeriod } from '../../../../shared/periods.ts';
import { type CauseRule, journalEvidence } from '../cause.ts';
import { alarmsFor } from '../endings.ts';
import { textIfCallsCounted } from '../facts.ts';

export const recoveryUnfinishedRule: CauseRule = {
  explainsNothing: true,
  find(facts) {
    const alarms = facts.nodes.flatMap((node) =>
      alarmsFor(node, 'recoveryUnfinished').map((alarm) => ({ ...alarm, node })),
    );
    // A node refuses writes from its start, and raises the alarm only some seconds after the first election.
    const refusals = facts.nodes
      .flatMap(({ samples }) => episodesOf(samples.filter(({ refusesPuts }) => refusesPuts)))
      .filter((refusal) => alarms.some((alarm) => periodsOverlap(alarm, refusal)));
    return episodesOf([...alarms, ...refusals].map(toPeriod)).map((episode) => ({
      ...toPeriod(episode),
      nodes: [],
      text: 'a recovery had not finished',
      harm: { text: 'Writes were refused', reach: 'everyone' },
      evidence: alarms
        .filter((alarm) => periodsOverlap(alarm, episode))
        .map((alarm) => journalEvidence(alarm, alarm.node, `${alarm.node.name} waited for the recovery to end.`)),
    }));
  },
  against: (facts) => textIfCallsCounted(facts, 'No node reported that it waited for a recovery.'),
};
