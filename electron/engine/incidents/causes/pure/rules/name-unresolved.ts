/** A node could not look up its own host's name, or that of a peer. */
import type { Cause } from '../cause.ts';
import { alarmed, endings, readLog } from '../endings.ts';
import { ifLinksAreKnown } from '../links.ts';

const ending = { cause: 'nameUnresolved', mend: readLog };

export const nameUnresolved: Cause = {
  title: 'Name not resolved',
  brief: (nodes) => `name not resolved on ${nodes}`,
  find: (facts) => [
    ...endings(facts, ending),
    ...alarmed(facts, { ...ending, says: () => 'could not resolve a host name' }),
  ],
  against: (facts) => ifLinksAreKnown(facts, "No node reported that a peer's name does not resolve."),
};
