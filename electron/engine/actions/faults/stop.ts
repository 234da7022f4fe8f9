/** Nodes stop in an orderly way and come back by themselves, as for maintenance. */
import { faultOnNodes, PROCESS_ENDED } from './on-nodes.ts';

export const stop = faultOnNodes<'stop'>({
  verb: 'Stop',
  does: 'gets SIGTERM and stays down',
  warnings: () => [],
  proof: PROCESS_ENDED,
});
