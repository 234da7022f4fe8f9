/** Restarts all nodes one by one, the leader last. There must be no pending changes. */
import type { Change } from '../../changes/change.ts';
import { counted } from '../../status/wording.ts';
import type { StoredCluster, StoredHost } from '../../store/records.ts';
import { checkHosts, notRestarted, reportHostsAway } from './hosts-away.ts';
import { readRecord, refusePending, restartNodes } from './phases.ts';
import { type ProvisioningParts, rowsOn } from './rollout.ts';

interface Facts {
  readonly cluster: StoredCluster;
  readonly hosts: readonly StoredHost[];
}

export const restart: Change<{ clusterId: string }, Facts, ProvisioningParts> = {
  name: 'restart',
  observe: ({ store, hosts }, { clusterId }) => ({
    cluster: store.cluster(clusterId),
    hosts: store.listMembers(clusterId).map(({ hostId }) => hosts.get(hostId)),
  }),
  plan(_, { cluster, hosts }) {
    return {
      kind: 'clusterRestart',
      title: `Restart ${cluster.name}`,
      cluster,
      lock: 'majority',
      steps: [
        readRecord,
        { ...checkHosts('majority'), rows: rowsOn(hosts, 'Connect', 'Check host') },
        { ...refusePending(sayPending), says: 'check that no host has pending changes' },
        {
          ...restartNodes,
          says: 'restart the nodes one after the other, the leader last, and wait until each has caught up',
          rows: rowsOn(hosts, 'Restart node', 'Catch up'),
        },
        reportHostsAway(notRestarted),
      ],
      outcome: () => `All ${counted(hosts.length, 'node')} of ${cluster.name} were restarted.`,
    };
  },
};

function sayPending(hosts: string): { message: string; nextStep: string } {
  return {
    message: `Changes are pending on ${hosts}: a restart would change what runs there. Nothing was restarted.`,
    nextStep: 'Review the plan and apply it. That restarts the nodes that need it.',
  };
}
