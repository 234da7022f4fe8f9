/** The company's intermediates that this console keeps: the list, a request for a new one, and an import. */
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import type { CaCsrRequest } from '../../../electron/contract/changes/cas.ts';
import { CertificateFilesField } from '../../dialogs/cas/certificate-files-field.tsx';
import { ChangeDialog } from '../../dialogs/change-dialog.tsx';
import { nameFieldProblem } from '../../dialogs/field-problems.ts';
import { engineCalls, refreshQueries } from '../../state/calls.ts';
import { Button } from '../../ui/button.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { SelectField, TextField } from '../../ui/field.tsx';
import { saveFile } from '../../ui/save-file.ts';
import { SegmentedControl } from '../../ui/segmented.tsx';
import { useForm } from '../../ui/use-form.ts';
import { formatDate } from '../../words/format.ts';

const blank = {
  way: 'import',
  name: '',
  files: [] as string[],
  passphrase: '',
  subject: '',
  keyType: 'ec' as CaCsrRequest['keyType'],
};

export function CaListDialog({ onClose }: { onClose: () => void }) {
  const { data, error } = useQuery(engineCalls.cas.list.queryOptions());
  const form = useForm(blank, ({ name }, reject) => reject('name', nameFieldProblem(name)) ?? (name || null));
  const { way, name, files, passphrase, subject, keyType } = form.trimmed;
  const [removed, setRemoved] = useState<string | null>(null);
  const add = async () => {
    form.set({ passphrase: '' });
    if (way === 'import') await engineCalls.cas.add.call({ name, files, passphrase: passphrase || null });
    else {
      const { request } = await engineCalls.cas.request.call({ name, subject: subject || null, keyType });
      saveFile(`${name}.csr`, request, 'application/pkcs10');
    }
    refreshQueries(engineCalls.cas.list);
  };
  if (removed !== null)
    return (
      <ChangeDialog
        key={removed}
        onClose={() => {
          setRemoved(null);
          form.set({ files: [] });
        }}
        title={`Remove ${removed}`}
        description="Clusters that use this CA keep working, because each has its own copy of the CA."
        verb="Remove"
        variant="danger"
        terms={{ confirm: { name: removed, that: 'its key will be deleted' } }}
        order={{ name: removed }}
        run={(order) => engineCalls.cas.remove.call(order).then(() => refreshQueries(engineCalls.cas.list))}
      />
    );
  return (
    <ChangeDialog
      onClose={onClose}
      title="Company CAs"
      description="Add an intermediate CA from your company to sign the certificates that nodes present to clients. Clients then need to trust only the company's root CA. Select the intermediate CA when you create a cluster or replace its certificates."
      verb={way === 'import' ? 'Import' : 'Save the request'}
      terms={{ closeLabel: 'Close', obstacle: way === 'import' && files.length === 0 && 'Choose the files of the CA.' }}
      order={form.order}
      run={add}
      result={{ isDone: () => false }}
    >
      <FailureNote failure={error} />
      {data?.length === 0 && <p className="text-dim">No intermediate CA has been added yet.</p>}
      <ul data-testid="kept-cas" className="empty:hidden">
        {data?.map(({ name, signed }) => (
          <li key={name} className="flex items-center gap-3 border-line py-2 not-first:border-t">
            <div className="min-w-0 flex-1">
              <h3 className="font-medium">{name}</h3>
              <p className="text-xs text-dim [overflow-wrap:anywhere]">
                {signed === null
                  ? "Not signed yet. Send the signing request to your company's CA, then import the signed certificate under this name."
                  : `${signed.subject}, root CA ${signed.root}, valid until ${formatDate(signed.untilUnixMs)}`}
              </p>
            </div>
            <Button size="sm" onClick={() => setRemoved(name)}>
              Remove…
            </Button>
          </li>
        ))}
      </ul>
      <div className="flex items-end gap-3 border-t border-line pt-3">
        <TextField label="Name" placeholder="corp-2027" {...form.field('name')} className="flex-1" />
        <SegmentedControl
          label="How to add it"
          value={way}
          onChange={(next) => next !== way && form.set({ way: next, files: [] })}
          options={[
            { value: 'import', label: 'From files' },
            { value: 'request', label: 'From a request' },
          ]}
        />
      </div>
      {way === 'import' ? (
        <>
          <CertificateFilesField
            multiple
            label="Files"
            hint="Select the CA's certificate, its chain up to the root, and its private key, in any order. Omit the key if you created the signing request here. The files can be PEM, DER, PKCS #7 or Vault's JSON."
            onChange={form.choice('files').onChange}
          />
          <TextField
            label="Passphrase of the key, if it has one"
            type="password"
            hint="After the import, the private key is stored unencrypted on the computer where Synod runs."
            {...form.field('passphrase')}
          />
        </>
      ) : (
        <>
          <TextField
            label="Subject"
            placeholder={`CN=Synod ${name || 'NAME'}`}
            hint="For example, O=Example, CN=Orders CA. Send the saved certificate signing request (CSR) to your company's CA, and ask for an intermediate CA certificate. The private key is not part of the request: it is stored on the computer where Synod runs."
            {...form.field('subject')}
          />
          <SelectField
            label="Key"
            {...form.field('keyType')}
            options={[
              { value: 'ec', label: 'EC, P-256' },
              { value: 'rsa', label: 'RSA, 3072 bits' },
            ]}
          />
        </>
      )}
    </ChangeDialog>
  );
}
