import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { passphraseSchema } from '../../../../electron/contract/changes/adoption.ts';
import { ChangeDialog } from '../../../dialogs/change-dialog.tsx';
import type { ClusterDialogProps } from '../../../dialogs/requests.ts';
import { engineCalls } from '../../../state/calls.ts';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { TextField } from '../../../ui/field.tsx';
import { saveFile } from '../../../ui/save-file.ts';
import { useForm } from '../../../ui/use-form.ts';

/** Exports the CA key. The passphrase is deleted from the form when it is sent. */
export function ExportCaKeyDialog({ cluster, onClose }: ClusterDialogProps) {
  const [isDownloaded, setDownloaded] = useState(false);
  const { clusterId } = cluster;
  // The operator confirms that the file was saved, because a page cannot detect a cancelled or failed download.
  const noting = useMutation(engineCalls.clusters.noteKeysSaved.mutationOptions({ onSuccess: onClose }));
  const blank = { passphrase: '', again: '' };
  const form = useForm(blank, ({ passphrase, again }, reject) => {
    if (again !== '' && again !== passphrase) reject('again', 'the passphrases do not match');
    if (passphrase === '') return null;
    reject('passphrase', passphraseSchema.safeParse(passphrase).error?.issues[0]?.message);
    return passphrase === again ? { clusterId, passphrase } : null;
  });
  const download = (sealed: string) => {
    saveFile(`${cluster.name}.keys`, sealed, 'application/octet-stream');
    setDownloaded(true);
  };
  return (
    <ChangeDialog
      onClose={onClose}
      title={`Export the CA key of ${cluster.name}`}
      description="Export the CA key to back it up or to use it on another console. A console with the CA key can change the cluster's settings and members, and issue certificates. If the cluster has an intermediate CA, the exported file also contains that CA's key."
      verb="Export"
      terms={{ runsOnEnter: true }}
      order={form.order}
      run={(order) => {
        form.set(blank);
        return engineCalls.clusters.exportKeys.call(order);
      }}
      result={{
        render: (exported) => (
          <div className="grid gap-2" data-testid="exported">
            <p>
              Save the encrypted file and store it somewhere other than this computer. Another console can import the
              file with the passphrase.
            </p>
            <p className="text-dim">
              When you add the cluster to another console, check that “Adopt a cluster” shows this CA fingerprint:
            </p>
            <p className="rounded-md bg-bg px-3 py-2 font-mono text-xs break-all">{exported.authority}</p>
            <FailureNote failure={noting.error} />
          </div>
        ),
        buttons: ({ sealed, authority }) => [
          {
            label: `Save ${cluster.name}.keys`,
            variant: isDownloaded ? 'plain' : 'primary',
            onClick: () => download(sealed),
          },
          isDownloaded && {
            label: 'I have the file',
            variant: 'primary',
            onClick: () => noting.mutate({ clusterId, authority }),
          },
        ],
      }}
    >
      <div className="grid grid-cols-2 gap-3">
        <TextField
          label="Passphrase for the file"
          type="password"
          autoComplete="new-password"
          hint="at least 12 characters; the file is encrypted with it"
          {...form.field('passphrase')}
        />
        <TextField label="Repeat the passphrase" type="password" autoComplete="new-password" {...form.field('again')} />
      </div>
    </ChangeDialog>
  );
}
