/** No write of the log returns, as on a network volume that hangs. */
import { faultOnNodes, WRITE_MET } from './on-nodes.ts';

export const stalledDisk = faultOnNodes<'stalledDisk'>({
  verb: 'Stall the disk of',
  does: 'holds back all writes of its log',
  stopsVotes: true,
  // A leader hands over after twenty heartbeats with a slow disk.
  leaderGapMs: ({ cluster }) => 20 * cluster.heartbeatMs + cluster.electionTimeoutMs,
  warnings: () => ['A node with a stalled disk sends heartbeats, but does not vote.'],
  proof: WRITE_MET,
});
