import { expect, it } from 'vitest';
import type { StoredCluster, StoredHost, StoredMember } from '../../state/store/records.ts';
import { attachHostAgent } from './host-agent.ts';

it.for([
  [['0.10.0', '0.8.0', '0.1.0'], '0.10.0'],
  [['0.8.0', '0.9.0 incomplete'], '0.8.0'],
  [['0.7.0', '0.9.0 incomplete'], '0.9.0'],
  [['0.7.0'], undefined],
] as const)('a host with clusters of the releases %j runs the monitoring agent of %s', ([clusters, release]) => {
  const store = {
    getHost: (hostId: string) => ({ hostId, name: 'db1' }) as StoredHost,
    listMembersOnHost: () => clusters.map((clusterId) => ({ clusterId }) as StoredMember),
    getCluster(clusterId: string) {
      const [releaseVersion, lifecycle = 'provisioned'] = clusterId.split(' ');
      return { releaseVersion, lifecycle, runtimeVersion: 'node', place: 'home' } as StoredCluster;
    },
  };
  const commands: string[] = [];
  attachHostAgent({ store, agents: { attach: ({ command }) => void commands.push(command) } }, 'h-00000001');
  expect(commands.map((command) => /releases\/(.+)\//.exec(command)?.[1])).toEqual(release ? [release] : []);
});
