/** A node could not use a file that Synod has installed: its key, certificates, configuration or program. */
import { advice } from '../../../../state/failures/pure/advice.ts';
import type { Cause } from '../cause.ts';
import { alarmed, endings, ifExitsAreKnown, showLog } from '../endings.ts';
import type { NodeFacts } from '../facts.ts';

const cause = 'filesUnusable';
const mend = (node: NodeFacts) =>
  advice(`The log of ${node.name} names the file. Check the plan for differences, then apply it.`, showLog(node), {
    kind: 'showPlan',
  });

export const filesUnusable: Cause = {
  find: (facts) => [
    ...endings(facts, { cause, mend }),
    ...alarmed(facts, { cause, mend, says: () => 'could not load its key or certificate file' }),
  ],
  against: (facts) => ifExitsAreKnown(facts, 'No node failed to load its key, certificates or configuration.'),
};
