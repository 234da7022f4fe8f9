import { useState } from 'react';
import type { ClusterView, Failure } from '../../../../electron/contract/model.ts';
import { SettingsFields, settingsChangeOf, type TypedSettings } from '../../../actions/settings-fields.tsx';
import { failureOf } from '../../../live/failure.ts';
import { engine } from '../../../state/connection.ts';
import { Button } from '../../../ui/button.tsx';
import { Dialog } from '../../../ui/dialog.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';

/** Changes the desired settings. The plan then shows the changes on each host. */
export function SettingsDialog({ cluster, onClose }: { cluster: ClusterView; onClose: () => void }) {
  const { clusterId, heartbeatMs, electionTimeoutMs } = cluster;
  const [typed, setTyped] = useState<TypedSettings>({});
  const [failure, setFailure] = useState<Failure | null>(null);
  const settings = settingsChangeOf(typed);
  const save = async () => {
    if (settings === null) return;
    setFailure(null);
    try {
      await engine().clusters.configure({ clusterId, heartbeatMs, electionTimeoutMs, settings });
      onClose();
    } catch (error) {
      setFailure(failureOf(error));
    }
  };
  return (
    <Dialog
      open
      onClose={onClose}
      title={`Settings of ${cluster.name}`}
      description="This changes no host yet. The plan will show the changes; applying it restarts the nodes one by one."
      footer={
        <>
          <Button onClick={onClose}>Cancel</Button>
          <Button needsEngine look="primary" disabled={settings === null} onClick={() => void save()}>
            Save
          </Button>
        </>
      }
    >
      <div className="grid gap-3">
        {failure !== null && <FailureNote failure={failure} />}
        <SettingsFields before={cluster.settings ?? {}} typed={typed} onChange={setTyped} />
      </div>
    </Dialog>
  );
}
