import { expect, it } from 'vitest';
import { nodeIdOf, observedExample } from '../status/observed-example.ts';
import { consequenceOf } from './consequence.ts';

it('names the folders of the system place for a cluster that is installed there', () => {
  const { cluster, ...rest } = observedExample({ voters: 3 });
  const { runs } = consequenceOf(
    { ...rest, cluster: { ...cluster, place: 'system' } },
    { kind: 'clusterDestroy', clusterId: cluster.clusterId, confirmName: cluster.name },
  );
  expect(runs.filter(({ host }) => host === 'host-2').map(({ what }) => what)).toEqual([
    `stop node-2 and delete /etc/synod/nodes/${nodeIdOf(2)} and /var/lib/synod/${nodeIdOf(2)}`,
    'remove the timer that reads the drives for it',
    'remove the programs (runtime, release) in /opt/synod that no other node there uses',
    'check that nothing of it is left',
  ]);
});
