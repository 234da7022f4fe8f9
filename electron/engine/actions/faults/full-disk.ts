/** Writes of the log fail for want of space. */
import { faultOnNodes, WRITE_MET } from './on-nodes.ts';

export const fullDisk = faultOnNodes<'fullDisk'>({
  verb: 'Simulate a full disk on',
  does: 'fails each write of its log with ENOSPC',
  stopsVotes: true,
  warnings: () => [
    'From its next write on, a node raises an alarm and votes for nothing. The real disk is not filled.',
  ],
  proof: WRITE_MET,
});
