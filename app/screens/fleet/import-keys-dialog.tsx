import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { decodeText } from '../../../electron/contract/text-file.ts';
import { calls } from '../../state/calls.ts';
import { Button } from '../../ui/button.tsx';
import { Dialog } from '../../ui/dialog.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { TextField } from '../../ui/field.tsx';

const MOST_BYTES = 100_000;

/** Imports keys that another console exported. The passphrase is deleted from the form when it is sent. */
export function ImportKeysDialog({ onClose }: { onClose: () => void }) {
  const [sealed, setSealed] = useState<string | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const [passphrase, setPassphrase] = useState('');
  const { data: imported = null, error, mutate } = useMutation(calls.clusters.importKeys.mutationOptions());
  const choose = async (file: File | undefined) => {
    setSealed(null);
    const isRight = file !== undefined && file.size > 0 && file.size <= MOST_BYTES;
    setProblem(file === undefined || isRight ? null : 'this is not a file of exported keys');
    if (isRight) setSealed(decodeText(new Uint8Array(await file.arrayBuffer())));
  };
  const open = () => {
    mutate({ sealed: sealed ?? '', passphrase });
    setPassphrase('');
  };
  return (
    <Dialog
      open
      onClose={onClose}
      size="sm"
      title="Import keys"
      description="Imports the key of a cluster's certificate authority that another console exported. The cluster can be taken over before or after."
      footer={
        <>
          <Button onClick={onClose}>{imported === null ? 'Cancel' : 'Close'}</Button>
          {imported === null && (
            <Button
              needsEngine
              look="primary"
              type="submit"
              form="import-keys"
              disabled={sealed === null || passphrase === ''}
            >
              Import
            </Button>
          )}
        </>
      }
    >
      <FailureNote failure={error} className="mb-3" />
      {imported !== null ? (
        <div className="grid gap-2" data-testid="imported">
          <p>This console now has the key of {imported.name}. Fingerprint of its certificate authority:</p>
          <p className="rounded-md bg-bg px-3 py-2 font-mono text-xs break-all">{imported.authority}</p>
        </div>
      ) : (
        <form
          id="import-keys"
          className="grid gap-3"
          onSubmit={(event) => {
            event.preventDefault();
            if (sealed !== null && passphrase !== '') open();
          }}
        >
          <TextField
            label="File"
            type="file"
            problem={problem}
            onChange={(event) => void choose(event.target.files?.[0])}
          />
          <TextField
            label="Passphrase"
            type="password"
            value={passphrase}
            onChange={(event) => setPassphrase(event.target.value)}
          />
        </form>
      )}
    </Dialog>
  );
}
