import { consentToRestarts } from '../../../../electron/contract/consent.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { ChangeDialog } from '../../../actions/change-dialog.tsx';
import { calls } from '../../../state/calls.ts';
import { InTurn } from '../in-turn.tsx';

export function RestartDialog({ cluster, onClose }: { cluster: ClusterView; onClose: () => void }) {
  const { clusterId, name } = cluster;
  return (
    <ChangeDialog
      onClose={onClose}
      title={`Restart the nodes of ${name} one by one`}
      description={<span className="font-mono text-xs">{clusterId}</span>}
      verb="Restart the nodes"
      asksWhy
      order={{ clusterId, consent: consentToRestarts(cluster) }}
      steps={() => ({ kind: 'restart', clusterId })}
      run={(order, { why }) => calls.clusters.restart.call({ ...order, why })}
    >
      <InTurn cluster={cluster} />
    </ChangeDialog>
  );
}
