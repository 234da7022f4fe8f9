import { expect, it } from 'vitest';
import { DiskCluster } from '../programs/simulator/under-test/disk-cluster.ts';
import { ELECTION_TIMEOUT_MS } from '../programs/simulator/under-test/stepped-cluster.ts';

it('a follower that hears the leader but cannot send to any node refuses a read', () => {
  const cluster = new DiskCluster([1, 2, 3]);
  cluster.run(1500);
  const mute = cluster.leader() === 1 ? 2 : 1;
  for (const member of [1, 2, 3]) cluster.cut.add(`${mute}-${member}`);
  cluster.read(mute, 1);
  cluster.run(6 * ELECTION_TIMEOUT_MS);
  expect(cluster.effectsOf(mute, 'refuse')).toMatchObject([{ reason: 'noLeader' }]);
});
