/** A log write fails, after which the node must exit. */
import { faultOnNodes, WRITE_MET } from './on-nodes.ts';

export const failingDisk = faultOnNodes<'failingDisk'>({
  verb: 'Simulate a failing disk on',
  does: 'fails the next write of its log with EIO',
  warnings: () => ['At its next write a node exits, and stays down until the fault ends. Its data is not damaged.'],
  proof: WRITE_MET,
});
