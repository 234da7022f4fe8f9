/** A host got another address while its node ran, so peers and clients no longer found it. */
import { advice } from '../../../../state/failures/pure/advice.ts';
import type { Cause } from '../cause.ts';
import { alarmed, endings, readLog } from '../endings.ts';
import { ifLinksAreKnown } from '../links.ts';

export const addressChanged: Cause = {
  find: (facts) => [
    ...endings(facts, { cause: 'addressChanged', mend: readLog }),
    ...alarmed(facts, {
      cause: 'addressChanged',
      says: () => 'lost its address',
      mend: ({ hostName }) =>
        advice(
          `Restore the previous address of ${hostName}, and make it static. To keep the new address, update the host in the fleet and apply the plan.`,
          { kind: 'checkHosts', hosts: [hostName] },
        ),
    }),
  ],
  against: (facts) => ifLinksAreKnown(facts, 'No node reported that its host lost its address.'),
};
