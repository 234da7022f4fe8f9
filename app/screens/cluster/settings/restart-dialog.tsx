import { useState } from 'react';
import { consentToRestarts } from '../../../../electron/contract/consent.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { WhyField } from '../../../actions/why-field.tsx';
import { WorkDialog } from '../../../actions/work-dialog.tsx';
import { engine } from '../../../state/connection.ts';
import { InTurn } from '../in-turn.tsx';

export function RestartDialog({ cluster, onClose }: { cluster: ClusterView; onClose: () => void }) {
  const [why, setWhy] = useState('');
  const { clusterId, name } = cluster;
  return (
    <WorkDialog
      onClose={onClose}
      title={`Restart the nodes of ${name} one by one`}
      description={<span className="font-mono text-xs">{clusterId}</span>}
      run="Restart the nodes"
      call={() =>
        engine().clusters.restart({ clusterId, why: why.trim() || null, consent: consentToRestarts(cluster) })
      }
    >
      <InTurn cluster={cluster} />
      <p className="text-dim">
        If a host has pending changes, the restart is refused. Apply the plan first; it restarts the affected nodes.
      </p>
      <WhyField value={why} onChange={setWhy} />
    </WorkDialog>
  );
}
