/** Nodes crash and come back by themselves after a while. */
import { faultOnNodes, PROCESS_ENDED } from './on-nodes.ts';

export const kill = faultOnNodes<'kill'>({
  verb: 'Kill',
  does: 'gets SIGKILL and stays down',
  warnings: () => [],
  proof: PROCESS_ENDED,
});
