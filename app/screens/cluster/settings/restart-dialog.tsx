import { formPreview, RequestDialog } from '../../../dialogs/request-dialog.tsx';
import type { ClusterDialogProps } from '../../../dialogs/requests.ts';
import { RollingRestartNotice } from '../rolling-restart-notice.tsx';

export function RollingRestartDialog({ cluster, onClose }: ClusterDialogProps) {
  const { clusterId, name } = cluster;
  return (
    <RequestDialog
      onClose={onClose}
      title={`Restart the nodes of ${name} one by one`}
      verb="Restart the nodes"
      request={{ kind: 'clusterRestart', clusterId }}
      preview={formPreview}
    >
      <RollingRestartNotice cluster={cluster} />
    </RequestDialog>
  );
}
