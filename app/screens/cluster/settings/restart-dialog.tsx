import { consentToRestarts } from '../../../../electron/contract/changes/consent.ts';
import { ChangeDialog } from '../../../dialogs/change-dialog.tsx';
import type { ClusterDialogProps } from '../../../dialogs/requests.ts';
import { stepsPreviewConfig } from '../../../dialogs/steps-preview.tsx';
import { engineCalls } from '../../../state/calls.ts';
import { RollingRestartNotice } from '../rolling-restart-notice.tsx';

export function RollingRestartDialog({ cluster, onClose }: ClusterDialogProps) {
  const { clusterId, name } = cluster;
  return (
    <ChangeDialog
      onClose={onClose}
      title={`Restart the nodes of ${name} one by one`}
      verb="Restart the nodes"
      asksWhy
      order={{ kind: 'restart' as const, clusterId, consent: consentToRestarts(cluster) }}
      preview={stepsPreviewConfig}
      run={(order, { why }) => engineCalls.clusters.restart.call({ ...order, why })}
    >
      <RollingRestartNotice cluster={cluster} />
    </ChangeDialog>
  );
}
