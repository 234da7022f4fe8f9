/** Each write of the log takes longer, as on a throttled volume. */
import { faultOnNodes, WRITE_MET } from './on-nodes.ts';

/** A put may wait for two writes of the log, and `etcdctl` gives up after 5 s. */
const TOO_LATE_MS = 2000;

export const slowDisk = faultOnNodes<'slowDisk'>({
  verb: 'Slow down the disk of',
  figures: ({ delayMs }) => `${delayMs} ms per write`,
  does: 'delays each write of its log',
  votesTooLate: ({ delayMs }) => delayMs >= TOO_LATE_MS,
  warnings: ({ delayMs }, { hitsLeader, isInEveryQuorum }) => [
    ...(isInEveryQuorum ? [`Every quorum needs a slow disk, so each write takes at least ${delayMs} ms.`] : []),
    ...(hitsLeader ? ["A leader hands over by itself if its disk is much slower than another voter's."] : []),
  ],
  proof: WRITE_MET,
});
