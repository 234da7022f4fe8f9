/** Kills a node's process with SIGKILL. Its supervisor or systemd restarts it. */

import type { ActionKind, ActionOf } from './action-kind.ts';
import { catchUp } from './catch-up.ts';
import { markEnd, onHost, orUnknown } from './node-service.ts';
import { backMs, backSeconds, nameOf } from './on-node.ts';
import { stopsNode } from './stops-node.ts';

export const nodeKill: ActionKind<ActionOf<'nodeKill'>> = {
  words: (status, { nodeId }) => ({ title: `Kill ${nameOf(status, nodeId)} with SIGKILL` }),
  alias: 'crash sigkill terminate',
  ...stopsNode('nodeKill', {
    verb: 'kill',
    consequence(status, { name, service, fresh }, usual) {
      const dead = fresh && service?.state !== 'unknown' && service?.pid == null;
      const back = `The supervisor of ${name} restarts it automatically. The node will be back in about ${backSeconds(status)} s; until then the cluster tolerates fewer failures.`;
      const refusals = [...usual.refusals, ...(dead ? [`${name} has no process to kill.`] : [])];
      return { ...usual, refusals, warnings: [...usual.warnings, back], quorumBackMs: backMs(status) };
    },
    says: ({ name, service }) => `kill -9 ${service?.pid ?? ''} (${name})`.replace('  ', ' '),
    async run(nodes, run, began) {
      const { hostId, service } = began.member;
      run.announce([onHost(began, 'Kill'), onHost(began, 'Catch up')]);
      let killedPid = service?.pid ?? null;
      await run.step(onHost(began, 'Kill'), async () => {
        markEnd(nodes, began);
        const answer = await orUnknown(() => nodes.agents.call(hostId, 'kill', { nodeId: began.nodeId }));
        if (answer === 'unknown') return { state: 'unknown', detail: 'no response; checking what is running now' };
        killedPid = answer.killedPid;
        return { state: 'succeeded', detail: `process ${answer.killedPid} killed` };
      });
      return catchUp(nodes, run, { began, exceptPid: killedPid, what: 'was killed and restarted' });
    },
  }),
};
