/** The process or its host had no file descriptor left for the log, or for new connections. */
import { advice } from '../../../../state/failures/pure/advice.ts';
import type { Cause } from '../cause.ts';
import { alarmed, endings, ifExitsAreKnown, showLog } from '../endings.ts';
import type { NodeFacts } from '../facts.ts';
import { cannotConnect } from '../refusals.ts';

const cause = 'outOfDescriptors';
const mend = (node: NodeFacts) =>
  advice(
    `Block any client that leaks connections, or raise the open file limit for ${node.name} (LimitNOFILE, which requires a restart) and for ${node.hostName} (fs.file-max).`,
    showLog(node),
    { kind: 'showClients' },
  );

export const outOfDescriptors: Cause = {
  find: (facts) => [
    ...endings(facts, { cause, mend }),
    ...alarmed(facts, {
      cause,
      mend,
      says: (kind) => (kind === 'descriptorsShort' ? 'was short of file descriptors' : 'ran out of file descriptors'),
    }).map((one) => ({ ...one, harm: cannotConnect(false) })),
  ],
  against: (facts) => ifExitsAreKnown(facts, 'No node exited or raised an alarm for lack of file descriptors.'),
};
