/** Nodes crash again soon after each start. */
import { faultOnNodes, PROCESS_ENDED } from './on-nodes.ts';

export const crashLoop = faultOnNodes<'crashLoop'>({
  verb: 'Keep crashing',
  figures: ({ upMs }) => `up for ${upMs} ms`,
  does: 'gets SIGKILL, and again after each start',
  warnings: ({ upMs }) => [`A node works for ${upMs} ms after each start. This estimate treats it as down.`],
  proof: PROCESS_ENDED,
});
