/** Each write of the log takes longer, as on a throttled volume. */
import { faultOnNodes, WRITE_MET } from './on-nodes.ts';

export const slowDisk = faultOnNodes<'slowDisk'>({
  verb: 'Slow down the disk of',
  figures: ({ delayMs }) => `${delayMs} ms a write`,
  does: 'delays each write of its log',
  warnings: ({ delayMs }, { hitsLeader, isInEveryQuorum }) => [
    ...(isInEveryQuorum ? [`Every quorum needs a slow disk, so each write takes at least ${delayMs} ms.`] : []),
    ...(hitsLeader ? ["A leader hands over by itself if its disk is much slower than another voter's."] : []),
  ],
  proof: WRITE_MET,
});
