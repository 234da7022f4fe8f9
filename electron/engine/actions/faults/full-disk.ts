/** Log writes fail because the disk is full. */
import { faultOnNodes, WRITE_MET } from './on-nodes.ts';

export const fullDisk = faultOnNodes<'fullDisk'>({
  verb: 'Simulate a full disk on',
  does: 'fails each write of its log with ENOSPC',
  stopsVotes: true,
  warnings: () => ['At its next write, a node raises an alarm and stops voting. The real disk is not filled.'],
  proof: WRITE_MET,
});
