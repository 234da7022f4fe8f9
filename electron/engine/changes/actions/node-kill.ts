/** Kills a node's process with SIGKILL. Its supervisor or systemd restarts it. */

import type { ActionKind, ActionOf } from './action-kind.ts';
import { waitForNodeCatchUp } from './catch-up.ts';
import { markLeaderStopped, hostStepName, resultOrUnknown } from './node-service.ts';
import { estimatedRestartMs, estimatedRestartSeconds, memberNameOf } from './on-node.ts';
import { nodeStopBehaviour } from './stops-node.ts';

export const nodeKillAction: ActionKind<ActionOf<'nodeKill'>> = {
  words: (status, { nodeId }) => ({ title: `Kill ${memberNameOf(status, nodeId)} with SIGKILL` }),
  alias: 'crash sigkill terminate',
  ...nodeStopBehaviour('nodeKill', {
    verb: 'kill',
    consequence(status, { name, service, fresh }, usual) {
      const dead = fresh && service?.state !== 'unknown' && service?.pid == null;
      const back = `The supervisor of ${name} restarts it automatically. The node will be back in about ${estimatedRestartSeconds(status)} s.`;
      const refusals = [...usual.refusals, ...(dead ? [`${name} has no process to kill.`] : [])];
      return { ...usual, refusals, warnings: [...usual.warnings, back], quorumBackMs: estimatedRestartMs(status) };
    },
    says: ({ name, service }) => `kill -9 ${service?.pid ?? ''} (${name})`.replace('  ', ' '),
    async run(nodes, run, began) {
      const { hostId, service } = began.member;
      run.announce([hostStepName(began, 'Kill'), hostStepName(began, 'Catch up')]);
      let killedPid = service?.pid ?? null;
      await run.step(hostStepName(began, 'Kill'), async () => {
        markLeaderStopped(nodes, began);
        const answer = await resultOrUnknown(() => nodes.agents.call(hostId, 'kill', { nodeId: began.nodeId }));
        if (answer === 'unknown') return { state: 'unknown', detail: 'no response; checking what is running now' };
        killedPid = answer.killedPid;
        return { state: 'succeeded', detail: `process ${answer.killedPid} killed` };
      });
      return waitForNodeCatchUp(nodes, run, { began, exceptPid: killedPid, what: 'was killed and restarted' });
    },
  }),
};
