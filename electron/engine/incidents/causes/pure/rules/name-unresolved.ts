/** A node could not look up its own host's name, or that of a peer. */
import type { Cause } from '../cause.ts';
import { alarmed, endings, readLog } from '../endings.ts';
import { ifLinksAreKnown } from '../links.ts';

const ending = { cause: 'nameUnresolved', mend: readLog } as const;

export const nameUnresolved: Cause = {
  find: (facts) => [
    ...endings(facts, ending),
    ...alarmed(facts, { ...ending, says: () => 'could not resolve a host name' }),
  ],
  against: (facts) => ifLinksAreKnown(facts, "No node reported that a peer's name does not resolve."),
};
