import { useState } from 'react';
import { decodeText } from '../../../electron/contract/basics/text-file.ts';
import { ChangeDialog } from '../../dialogs/change-dialog.tsx';
import { engineCalls } from '../../state/calls.ts';
import { TextField } from '../../ui/field.tsx';
import { useForm } from '../../ui/use-form.ts';

const MAX_BYTES = 100_000;

/** Imports keys that another console exported. The passphrase is deleted from the form when it is sent. */
export function ImportCaKeyDialog({ onClose }: { onClose: () => void }) {
  const form = useForm({ sealed: '', passphrase: '' }, (values) =>
    values.sealed && values.passphrase ? values : null,
  );
  const [problem, setProblem] = useState<string | null>(null);
  const choose = async (file: File | undefined) => {
    form.set({ sealed: '' });
    const isRight = file !== undefined && file.size > 0 && file.size <= MAX_BYTES;
    setProblem(file === undefined || isRight ? null : 'this file is not an exported CA key');
    if (isRight) form.set({ sealed: decodeText(new Uint8Array(await file.arrayBuffer())) });
  };
  return (
    <ChangeDialog
      onClose={onClose}
      size="sm"
      title="Import keys"
      description="Imports a cluster's CA key that another console exported. To manage the cluster here, also choose “Adopt a cluster from its hosts” in the Fleet page's menu, before or after the import."
      verb="Import"
      terms={{ runsOnEnter: true }}
      order={form.order}
      run={(order) => {
        form.set({ passphrase: '' });
        return engineCalls.clusters.importKeys.call(order);
      }}
      result={{
        render: (imported) => (
          <div className="grid gap-2" data-testid="imported">
            <p>This console now has the CA key of {imported.name}. The CA fingerprint is:</p>
            <p className="rounded-md bg-bg px-3 py-2 font-mono text-xs break-all">{imported.authority}</p>
          </div>
        ),
      }}
    >
      <TextField
        label="File"
        type="file"
        problem={problem}
        onChange={(event) => void choose(event.target.files?.[0])}
      />
      <TextField label="Passphrase" type="password" {...form.field('passphrase')} />
    </ChangeDialog>
  );
}
