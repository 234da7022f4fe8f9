/** An operator moved the leadership. */
import { type Cause, inAudit } from '../cause.ts';
import { endingAt, spanOf } from '../periods.ts';

export const failover: Cause = {
  title: 'Failover by an operator',
  find: (scene) =>
    scene.acts
      .filter(({ kind }) => kind === 'failover')
      .map((act) => ({
        ...spanOf(act),
        nodes: [],
        text: `${act.who} asked for another leader ${scene.when(endingAt(act.fromUnixMs, 0))}`,
        evidence: [inAudit(act)],
      })),
  against: () => 'This console asked for no failover.',
};
