/** A node gets little processor time, as under a tight CPU quota. */
import { percent } from './lease-words.ts';
import { faultOnNodes } from './on-nodes.ts';

export const starvedCpu = faultOnNodes<'starvedCpu'>({
  verb: 'Starve the CPU of',
  figures: ({ cpuRatio }) => `${percent(cpuRatio)} left`,
  does: 'stops its main thread for a part of each 100 ms',
  warnings: (_, { hitsLeader, isInEveryQuorum }) => [
    hitsLeader || isInEveryQuorum
      ? 'All writes take longer, and under load the leader may change.'
      : 'Clients of a starved node wait longer, and under load it falls behind.',
  ],
  proof: { withinMs: 3000, seen: 'the main thread is throttled', unseen: 'the main thread was not throttled yet' },
});
