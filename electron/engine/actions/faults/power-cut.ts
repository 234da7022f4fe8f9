/** All nodes crash at the same time, and recover from their disks alone. */
import { faultOnNodes, PROCESS_ENDED } from './on-nodes.ts';

export const powerCut = faultOnNodes<'powerCut'>({
  verb: 'Simulate a power cut of',
  does: 'gets SIGKILL together with the others and stays down',
  warnings: () => [
    'Only the processes die. A real power cut also loses unsynced data in the caches of kernel and drive; that cannot be done without root.',
  ],
  proof: PROCESS_ENDED,
});
