/** Removing a cluster from its hosts, with its data. */
import { pluralize } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { describeEffectOnBackups } from '../../monitoring/status/backups-view.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import type { ActionKind, ActionOf } from './action-kind.ts';
import type { ConsequenceDraft } from './draft.ts';

export const clusterDestroyAction: ActionKind<ActionOf<'clusterDestroy'>> = {
  recordedAs: 'clusterDestroy',
  title: ({ cluster }) => `Destroy ${cluster.name} and its data`,
  words: () => ({ run: 'Destroy', tone: 'danger' }),
  alias: 'delete remove drop uninstall',
  offers: ({ cluster }) => [{ kind: 'clusterDestroy', clusterId: cluster.clusterId, confirmName: '' }],
  endsOrders: true,
  consequence: (status, { confirmName }) => destruction(status, confirmName),
  runs: (port, { cluster }) => port.previewDestruction(cluster.clusterId),
  begin: (port, action) => port.destroyCluster(action),
};

function destruction(status: ClusterStatus, confirmName: string): ConsequenceDraft {
  const { cluster, hosts } = status;
  // A cluster that needs an upgrade has no agents.
  const unreachable = status.members.filter(({ hostId }) =>
    status.upgrade ? hosts.get(hostId)?.failure : !hosts.get(hostId)?.agentConnected,
  );
  const keys = Math.max(0, ...status.members.map((member) => member.observation?.sample?.keys ?? 0));
  return {
    refusals:
      confirmName === cluster.name
        ? []
        : [`Type the cluster's name, ${cluster.name}, to confirm: its data is deleted.`],
    warnings: [
      `The data of ${cluster.name} is deleted on every node${keys > 0 ? ` (${pluralize(keys, 'key')})` : ''}.`,
      ...describeEffectOnBackups(status),
      ...unreachable.map((member) => `${member.name} cannot be reached now: its files stay on its host.`),
    ],
    after: { alive: [], unheard: [], cut: [], impairments: [], leader: null },
  };
}
