import { useMutation } from '@tanstack/react-query';
import { Download } from 'lucide-react';
import { useState } from 'react';
import { passphraseSchema } from '../../../../electron/contract/adoption.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { calls } from '../../../state/calls.ts';
import { Button } from '../../../ui/button.tsx';
import { Dialog } from '../../../ui/dialog.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { TextField } from '../../../ui/field.tsx';
import { saveFile } from '../../../ui/save-file.ts';

interface Exported {
  readonly sealed: string;
  readonly authority: string;
}

/** Exports the key of the cluster's certificate authority. The passphrase is deleted from the form when it is sent. */
export function ExportKeysDialog({ cluster, onClose }: { cluster: ClusterView; onClose: () => void }) {
  const [passphrase, setPassphrase] = useState('');
  const [again, setAgain] = useState('');

  const [isDownloaded, setDownloaded] = useState(false);
  const { clusterId } = cluster;
  const sealing = useMutation(calls.clusters.exportKeys.mutationOptions());
  // A page cannot see whether a download was cancelled or has failed.
  const noting = useMutation(calls.clusters.noteKeysSaved.mutationOptions({ onSuccess: onClose }));
  const exported = sealing.data ?? null;
  const problem = passphrase === '' ? null : (passphraseSchema.safeParse(passphrase).error?.issues[0]?.message ?? null);
  const againProblem = again !== '' && !passphrase.startsWith(again) ? 'the passphrases differ' : null;
  const ready = passphrase !== '' && problem === null && passphrase === again;
  const seal = () => {
    sealing.mutate({ clusterId, passphrase });
    setPassphrase('');
    setAgain('');
  };
  const download = ({ sealed }: Exported) => {
    saveFile(`${cluster.name}.keys`, sealed, 'application/octet-stream');
    setDownloaded(true);
  };
  return (
    <Dialog
      open
      onClose={onClose}
      title={`Export the keys of ${cluster.name}`}
      description="For another console, or in case this computer is lost. With the key of the certificate authority it can change and add nodes, and sign records. The file also has the key of the cluster's intermediate, if there is one."
      footer={
        <>
          <Button onClick={onClose}>{exported === null ? 'Cancel' : 'Close'}</Button>
          {exported === null ? (
            <Button needsEngine look="primary" type="submit" form="export-keys" disabled={!ready}>
              {' '}
              Export{' '}
            </Button>
          ) : (
            <Button look={isDownloaded ? undefined : 'primary'} onClick={() => download(exported)}>
              <Download aria-hidden className="size-4" /> Save {cluster.name}.keys
            </Button>
          )}
          {exported !== null && isDownloaded && (
            <Button
              needsEngine
              look="primary"
              onClick={() => noting.mutate({ clusterId, authority: exported.authority })}
            >
              I have the file
            </Button>
          )}
        </>
      }
    >
      <FailureNote failure={sealing.error ?? noting.error} className="mb-3" />
      {exported === null ? (
        <form
          id="export-keys"
          className="grid grid-cols-2 gap-3"
          onSubmit={(event) => {
            event.preventDefault();
            if (ready) seal();
          }}
        >
          <TextField
            label="Passphrase for the file"
            type="password"
            autoComplete="new-password"
            hint="at least 12 characters; the file is encrypted with it"
            problem={problem}
            value={passphrase}
            onChange={(event) => setPassphrase(event.target.value)}
          />
          <TextField
            label="Repeat the passphrase"
            type="password"
            autoComplete="new-password"
            problem={againProblem}
            value={again}
            onChange={(event) => setAgain(event.target.value)}
          />
        </form>
      ) : (
        <div className="grid gap-2" data-testid="exported">
          <p>
            Save the encrypted file and keep it away from this computer. Another console imports it with the passphrase.
          </p>
          <p className="text-dim">
            Fingerprint of the certificate authority. Compare it on the other console before taking over the cluster:
          </p>
          <p className="rounded-md bg-bg px-3 py-2 font-mono text-xs break-all">{exported.authority}</p>
        </div>
      )}
    </Dialog>
  );
}
