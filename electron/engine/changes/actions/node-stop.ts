/** Stops a node gracefully. It stays stopped. */

import { memberById } from '../../monitoring/status/cluster-status.ts';
import type { ActionKind, ActionOf } from './action-kind.ts';
import { awaitLeaderChange } from './next-leader.ts';
import { markLeaderStopped, hostStepName, setServiceState, clusterStepName } from './node-service.ts';
import { nodeStopBehaviour } from './stops-node.ts';

export const nodeStopAction: ActionKind<ActionOf<'nodeStop'>> = {
  alias: 'shutdown shut down halt pause',
  already: (status, { nodeId }) => {
    const member = memberById(status, nodeId);
    return member?.service?.state === 'stopped' ? `${member.name} is already stopped` : null;
  },
  ...nodeStopBehaviour('nodeStop', {
    verb: 'stop',
    consequence: (_, { name }, usual) => ({ ...usual, undo: `Start ${name}.` }),
    says: ({ name }) => `stop ${name} and its supervisor; its data is kept`,
    async run(nodes, run, began) {
      run.announce([hostStepName(began, 'Stop'), ...(began.led ? [clusterStepName('Wait for a new leader')] : [])]);
      markLeaderStopped(nodes, began);
      await setServiceState(nodes, run, { began, step: 'Stop', call: 'stop', wanted: 'stopped' });
      const leader = began.led ? await awaitLeaderChange(nodes, run, began) : '';
      return `${began.member.name} is stopped.${leader}`;
    },
  }),
};
