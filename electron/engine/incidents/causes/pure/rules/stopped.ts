/** The node shut down gracefully on request. */
import { advice } from '../../../../state/failures/pure/advice.ts';
import type { Cause } from '../cause.ts';
import { endings, hasFailed } from '../endings.ts';

const STOPPING = [
  'nodeStop',
  'nodeRestart',
  'clusterRestart',
  'certificatesRotate',
  'membersChange',
  'clusterCreate',
  'clusterRestore',
];

export const stopped: Cause = {
  find: (facts) =>
    endings(facts, {
      cause: 'stopped',
      acts: STOPPING,
      mend: ({ name }) =>
        advice(`If the stop was not planned, read the log of ${name}.`, { kind: 'showLog', node: name }),
    }),
  isFoundAsAnother: hasFailed,
  against: () => 'No node recorded a clean shutdown.',
};
