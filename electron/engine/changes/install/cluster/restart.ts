/** Restarts all nodes one by one, the leader last. There must be no pending changes. */

import { FailureError } from '../../../state/failures/failure.ts';
import { counted } from '../../../state/failures/pure/wording.ts';
import type { StoredCluster, StoredHost } from '../../../state/store/records.ts';
import type { Change } from '../../runner/change.ts';
import { checkHosts, namesOf, notRestarted, reportHostsAway } from './hosts-away.ts';
import { readRecord, restartNodes } from './phases.ts';
import { onAllHosts, type ProvisioningParts, type RolloutStep, rowsOn } from './rollout.ts';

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
      touches: { changes: ['nodes', 'leader'] },
      steps: onAllHosts([
        readRecord,
        { ...checkHosts('majority'), rows: rowsOn(hosts, 'Connect', 'Check host') },
        { ...refusePending, says: 'check that the nodes run, and that no host has pending changes' },
        {
          ...restartNodes,
          says: 'restart the nodes one after the other, the leader last, and wait until each has caught up',
          rows: rowsOn(hosts, 'Restart node', 'Catch up'),
        },
        reportHostsAway(notRestarted),
      ]).steps,
      outcome: () => `All ${counted(hosts.length, 'node')} of ${cluster.name} were restarted.`,
    };
  },
};

/** A restart must not apply a plan on the way. */
const refusePending: RolloutStep = {
  title: 'Refuse pending changes',
  risk: 'none',
  run({ cluster, hosts }) {
    const pending = hosts.filter(({ looked }) => looked.steps.length > 0);
    if (pending.length === 0) return;
    const why = pending.every(({ looked }) => looked.steps.every(({ change }) => change === 'start'))
      ? `${namesOf(pending)} ${pending.length === 1 ? 'does' : 'do'} not run`
      : `Changes are pending on ${pending.map(({ desired }) => desired.host.name).join(', ')}: a restart would change what runs there`;
    throw new FailureError({
      kind: 'pendingChanges',
      message: `${why}. Nothing was restarted.`,
      nextStep: 'Review the plan and apply it. That starts or restarts the nodes that need it.',
      remedies: [{ kind: 'showPlan', cluster: cluster.name }],
    });
  },
};
