/** The owner or the mode of its data kept a node out. Disk and data are well. */
import type { Cause } from '../cause.ts';
import { alarmed, endings, ifExitsAreKnown, readLog } from '../endings.ts';

const ending = { cause: 'accessDenied', mend: readLog } as const;

export const accessDenied: Cause = {
  find: (facts) => [
    ...endings(facts, ending),
    ...alarmed(facts, { ...ending, says: () => 'was denied access to its data' }),
  ],
  against: (facts) => ifExitsAreKnown(facts, 'No node reported being denied access to its data.'),
};
