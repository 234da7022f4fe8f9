/** A cluster file: its text to open, change and save; then its plan; then the progress of the apply. */
import { skipToken, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { MAX_CLUSTER_FILE_CHARACTERS } from '../../../electron/contract/cluster-file-format.ts';
import type { GivenFile } from '../../../electron/contract/cluster-files.ts';
import type { ClusterView } from '../../../electron/contract/model.ts';
import { decodeText } from '../../../electron/contract/text-file.ts';
import { calls } from '../../state/calls.ts';
import { Button } from '../../ui/button.tsx';
import { Dialog } from '../../ui/dialog.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { AreaField, TextField } from '../../ui/field.tsx';
import { saveFile } from '../../ui/save-file.ts';
import { FilePlanDialog } from './file-plan-dialog.tsx';

const EXAMPLE = 'name: orders\nhosts: [db1, db2, db3]\nsettings:\n  quota: 2GiB';

/** `cluster`: its file is shown at first. null: the dialog begins empty. */
export function ClusterFileDialog({ cluster, onClose }: { cluster: ClusterView | null; onClose: () => void }) {
  const written = useQuery(
    calls.clusterFiles.write.queryOptions({ input: cluster === null ? skipToken : { clusterId: cluster.clusterId } }),
  );
  const [changed, setChanged] = useState<GivenFile | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const [isPlanned, setPlanned] = useState(false);
  const file = changed ?? { text: written.data?.text ?? '', source: `${cluster?.name ?? 'cluster'}.yaml` };
  const open = async (chosen: File | undefined) => {
    if (chosen === undefined) return;
    // No encoding takes more than four bytes for a character.
    const bytes = new Uint8Array(await chosen.slice(0, 4 * MAX_CLUSTER_FILE_CHARACTERS + 8).arrayBuffer());
    const text = decodeText(bytes);
    const fits = text.length <= MAX_CLUSTER_FILE_CHARACTERS;
    setProblem(fits ? null : `A cluster file must not exceed ${MAX_CLUSTER_FILE_CHARACTERS / 1000} kB.`);
    if (fits) setChanged({ text, source: chosen.name });
  };
  if (isPlanned) return <FilePlanDialog file={file} onBack={() => setPlanned(false)} onClose={onClose} />;
  const isEmpty = file.text.trim() === '';
  return (
    <Dialog
      open
      onClose={onClose}
      size="lg"
      title={cluster === null ? 'Open a cluster file' : `The file of ${cluster.name}`}
      description="It describes hosts, addresses, labels and settings, and holds no secrets. The plan shows the way there."
      footer={
        <>
          <Button className="mr-auto" disabled={isEmpty} onClick={() => saveFile(file.source, file.text, 'text/yaml')}>
            Save as a file
          </Button>
          <Button onClick={onClose}>Close</Button>
          <Button needsEngine look="primary" disabled={isEmpty} onClick={() => setPlanned(true)}>
            Show the plan
          </Button>
        </>
      }
    >
      <div className="grid gap-3">
        <FailureNote failure={written.error} />
        <TextField
          label="Open a file"
          type="file"
          problem={problem}
          onChange={(event) => void open(event.target.files?.[0])}
        />
        <AreaField
          label="Cluster file"
          hint="Paths in it are on the engine's computer, and begin with / or ~."
          className="[&_textarea]:h-[44vh]"
          placeholder={cluster === null ? EXAMPLE : ''}
          maxLength={MAX_CLUSTER_FILE_CHARACTERS}
          value={file.text}
          onChange={(event) => setChanged({ ...file, text: event.target.value })}
        />
      </div>
    </Dialog>
  );
}
