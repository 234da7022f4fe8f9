/** Stops a node gracefully. It stays stopped. */

import type { ActionKind, ActionOf } from './action-kind.ts';
import { followLeader } from './next-leader.ts';
import { markEnd, onHost, serve, whole } from './node-service.ts';
import { stopsNode } from './stops-node.ts';

export const nodeStop: ActionKind<ActionOf<'nodeStop'>> = {
  alias: 'shutdown shut down halt pause',
  already: ({ members }, { nodeId }) => {
    const member = members.find((one) => one.nodeId === nodeId);
    return member?.service?.state === 'stopped' ? `${member.name} is already stopped` : null;
  },
  ...stopsNode('nodeStop', {
    verb: 'stop',
    consequence: (_, { name }, usual) => ({ ...usual, undo: `Start ${name}.` }),
    says: ({ name }) => `stop ${name} and its supervisor; its data is kept`,
    async run(nodes, run, began) {
      run.announce([onHost(began, 'Stop'), ...(began.led ? [whole('Wait for a new leader')] : [])]);
      markEnd(nodes, began);
      await serve(nodes, run, { began, step: 'Stop', call: 'stop', wanted: 'stopped' });
      const leader = began.led ? await followLeader(nodes, run, began) : '';
      return `${began.member.name} is stopped.${leader}`;
    },
  }),
};
