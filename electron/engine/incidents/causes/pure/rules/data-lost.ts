/** Files of a node's data folder were deleted, damaged or exchanged. */
import { advice } from '../../../../state/failures/pure/advice.ts';
import type { Cause } from '../cause.ts';
import { alarmed, endings, ifExitsAreKnown, showLog } from '../endings.ts';
import { isCurrent, type NodeFacts } from '../facts.ts';

const cause = 'dataLost';

const replace = (node: NodeFacts) =>
  advice(
    `Check the end of the log of ${node.name} to see what is wrong with its data. If the data cannot be repaired, replace the node. If too few nodes remain for a quorum, recover the cluster instead.`,
    showLog(node),
    { kind: 'readRunbook', runbook: 'disk-or-host-dead' },
  );
const protect = (node: NodeFacts) =>
  advice(
    `Find the program on ${node.hostName} that changes the data directory, such as a clean-up job.`,
    showLog(node),
  );

export const dataLost: Cause = {
  find: (facts) => [
    ...endings(facts, { cause, mend: replace }),
    ...alarmed(facts, { cause, mend: protect, says: () => 'had lost files from its data directory' }),
  ],
  against: (facts) =>
    isCurrent(facts) ? ifExitsAreKnown(facts, 'No node reported a missing file or refused its data.') : null,
};
