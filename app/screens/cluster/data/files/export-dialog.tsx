import { useRef, useState } from 'react';
import { pluralizeWithCommas } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { exportKeyChunks } from '../../../../../electron/shared/key-transfer.ts';
import { ChangeDialog } from '../../../../dialogs/change-dialog.tsx';
import type { TargetCluster } from '../../../../dialogs/change/options.ts';
import { engineCalls } from '../../../../state/calls.ts';
import { BusyIndicator } from '../../../../ui/busy.tsx';
import { TextField } from '../../../../ui/field.tsx';
import { saveFile } from '../../../../ui/save-file.ts';
import { MessageList } from '../../../../ui/message-list.tsx';
import { useForm } from '../../../../ui/use-form.ts';
import { formatCount } from '../../../../words/format.ts';
import { useArchiveAccess } from '../archive.tsx';
import { keyInputProblem } from '../key-problem.ts';
import type { ShownKeys } from '../keys-view.tsx';

/** Saves the keys of a prefix as JSON. Nothing is saved unless all of them were read. */
export function ExportKeyValuesDialog(
  props: TargetCluster & { asKnownBy: string | null; shown: ShownKeys | null; onClose: () => void },
) {
  const { clusterId, clusterName: cluster, asKnownBy } = props;
  const form = useForm(
    { prefix: props.shown?.prefix ?? '' },
    ({ prefix }, reject) => reject('prefix', keyInputProblem(prefix)) ?? prefix,
  );
  const revision = props.shown?.revision ?? null;
  const [progress, setProgress] = useState('');
  const archive = useArchiveAccess();
  const isStopped = useRef(false);
  const save = async (prefix: string) => {
    isStopped.current = false;
    setProgress('Reading the first keys…');
    const parts: Blob[] = [];
    let last = { keys: 0, revision: 0 };
    const asked = { clusterId, cluster, asKnownBy, prefix, revision, archive };
    for await (const part of exportKeyChunks((page) => engineCalls.keys.export.call(page), asked)) {
      if (isStopped.current) return null;
      parts.push(new Blob([part.text]));
      setProgress(part.progress);
      last = part;
    }
    const name = `${cluster}-${prefix.slice(0, 60)}-${last.revision}.json`.replace(/[^\w.]+/g, '-');
    saveFile(name, new Blob(parts), 'application/json');
    return `Exported ${pluralizeWithCommas(last.keys, 'key')} at revision ${formatCount(last.revision)} as ${name}.`;
  };
  return (
    <ChangeDialog
      onClose={props.onClose}
      title={`Export keys of ${cluster}${revision === null ? '' : ` at revision ${formatCount(revision)}`}`}
      description="Creates a JSON file with the keys and values at one revision, including binary data. To include history, users and roles, take a backup instead."
      verb="Export"
      testId="export-run"
      terms={{ runsOnEnter: true }}
      order={form.order}
      run={save}
      running={{ progress: <BusyIndicator>{progress}</BusyIndicator>, onStop: () => (isStopped.current = true) }}
      result={{
        isDone: (outcome) => outcome !== null,
        render: (outcome) => <output className="[overflow-wrap:anywhere]">{outcome}</output>,
      }}
    >
      <TextField
        label="Keys that start with"
        placeholder="all keys"
        className="[&>input]:font-mono"
        hint="The file is not encrypted, and values may be secrets."
        {...form.field('prefix')}
      />
      {props.shown?.isFiltered && (
        <MessageList
          tone="warning"
          items={[
            'The export ignores your search and includes every key with the prefix above. To export deleted keys, first set “At revision” to a revision at which they still existed.',
          ]}
        />
      )}
      {asKnownBy !== null && (
        <MessageList tone="warning" items={['The keys are read from one node only, and may be stale.']} />
      )}
    </ChangeDialog>
  );
}
