import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { SettingsFields, settingsChangeOf, type TypedSettings } from '../../../actions/settings-fields.tsx';
import { calls } from '../../../state/calls.ts';
import { Button } from '../../../ui/button.tsx';
import { Dialog } from '../../../ui/dialog.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';

/** Changes the desired settings. The plan then shows the changes on each host. */
export function SettingsDialog({ cluster, onClose }: { cluster: ClusterView; onClose: () => void }) {
  const { clusterId, heartbeatMs, electionTimeoutMs } = cluster;
  const [typed, setTyped] = useState<TypedSettings>({});
  const saving = useMutation(calls.clusters.configure.mutationOptions({ onSuccess: onClose }));
  const settings = settingsChangeOf(typed);
  const save = () => {
    if (settings !== null) saving.mutate({ clusterId, heartbeatMs, electionTimeoutMs, settings });
  };
  return (
    <Dialog
      open
      onClose={onClose}
      title={`Settings of ${cluster.name}`}
      description="This changes no host yet. The plan will show the changes; applying it restarts the nodes one by one, unless only names change."
      footer={
        <>
          <Button onClick={onClose}>Cancel</Button>
          <Button needsEngine look="primary" disabled={settings === null} onClick={save}>
            Save
          </Button>
        </>
      }
    >
      <div className="grid gap-3">
        <FailureNote failure={saving.error} />
        <SettingsFields before={cluster.settings ?? {}} typed={typed} onChange={setTyped} />
      </div>
    </Dialog>
  );
}
