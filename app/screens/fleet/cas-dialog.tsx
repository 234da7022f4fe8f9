/** The company's intermediates that this console keeps: the list, a request for a new one, and an import. */
import { useMutation, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import type { CaRequest, KeptCa } from '../../../electron/contract/cas.ts';
import { CertificateFilesField } from '../../actions/cas/certificate-files-field.tsx';
import { nameProblem } from '../../actions/field-problems.ts';
import { calls } from '../../state/calls.ts';
import { Button } from '../../ui/button.tsx';
import { Dialog } from '../../ui/dialog.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { SelectField, TextField } from '../../ui/field.tsx';
import { saveFile } from '../../ui/save-file.ts';
import { Segmented } from '../../ui/segmented.tsx';
import { formatDate } from '../../words/format.ts';

export function CasDialog({ onClose }: { onClose: () => void }) {
  const { data, error, refetch } = useQuery(calls.cas.list.queryOptions());
  const [way, setWay] = useState<'import' | 'request'>('import');
  const [name, setName] = useState('');
  const form = { name: nameProblem(name) === null ? name : '', onDone: () => void refetch() };
  return (
    <Dialog
      open
      onClose={onClose}
      title="Company CAs"
      description="An intermediate of your company signs the certificates that nodes show to clients, so clients need only the company's root. Choose it when you create a cluster, or replace its certificates."
      footer={<Button onClick={onClose}>Close</Button>}
    >
      <div className="grid grid-cols-[minmax(0,1fr)] gap-3">
        <FailureNote failure={error} />
        {data?.length === 0 && <p className="text-dim">This console keeps no intermediate yet.</p>}
        <ul data-testid="kept-cas" className="empty:hidden">
          {data?.map((one) => (
            <Kept key={one.name} {...one} onDone={form.onDone} />
          ))}
        </ul>
        <div className="flex items-end gap-3 border-t border-line pt-3">
          <TextField
            label="Name"
            placeholder="corp-2027"
            problem={nameProblem(name)}
            value={name}
            onChange={(event) => setName(event.target.value)}
            className="flex-1"
          />
          <Segmented
            label="How to add it"
            value={way}
            onChange={setWay}
            options={[
              { value: 'import', label: 'From files' },
              { value: 'request', label: 'From a request' },
            ]}
          />
        </div>
        {way === 'import' ? <Import {...form} /> : <Request {...form} />}
      </div>
    </Dialog>
  );
}

function Kept({ name, signed, onDone }: KeptCa & { onDone: () => void }) {
  const [typed, setTyped] = useState<string | null>(null);
  const removing = useMutation(calls.cas.remove.mutationOptions({ onSuccess: onDone }));
  return (
    <li className="grid gap-2 border-line py-2 not-first:border-t">
      <div className="flex items-center gap-3">
        <div className="min-w-0 flex-1">
          <h3 className="font-medium">{name}</h3>
          <p className="text-xs text-dim [overflow-wrap:anywhere]">
            {signed === null
              ? 'Its request waits for an answer. Import that under the same name.'
              : `${signed.subject}, under ${signed.root}, until ${formatDate(signed.untilUnixMs)}`}
          </p>
        </div>
        <Button size="sm" onClick={() => setTyped(typed === null ? '' : null)}>
          {typed === null ? 'Remove…' : 'Keep'}
        </Button>
      </div>
      {typed !== null && (
        <div className="flex items-end gap-3">
          <TextField
            label={`Type ${name} to delete its key. Clusters under it keep their copy.`}
            value={typed}
            onChange={(event) => setTyped(event.target.value)}
            className="flex-1"
          />
          <Button needsEngine look="danger" disabled={typed !== name} onClick={() => removing.mutate({ name })}>
            Remove
          </Button>
        </div>
      )}
      <FailureNote failure={removing.error} />
    </li>
  );
}

/** `name` is empty while it is not valid. */
interface FormProps {
  readonly name: string;
  readonly onDone: () => void;
}

/** The passphrase is deleted from the form when it is sent. */
function Import({ name, onDone }: FormProps) {
  const [files, setFiles] = useState<string[]>([]);
  const [passphrase, setPassphrase] = useState('');
  const adding = useMutation(calls.cas.add.mutationOptions({ onSuccess: onDone }));
  const add = () => {
    adding.mutate({ name, files, passphrase: passphrase || null });
    setPassphrase('');
  };
  return (
    <>
      <CertificateFilesField
        multiple
        label="Files"
        hint="Its certificate, all above it up to the root, and its key unless you saved a request. PEM, DER, PKCS #7 or Vault's JSON, in any order."
        onChange={setFiles}
      />
      <TextField
        label="Passphrase of the key, if it has one"
        type="password"
        hint="The key is kept in the state folder, unencrypted."
        value={passphrase}
        onChange={(event) => setPassphrase(event.target.value)}
      />
      <FailureNote failure={adding.error} />
      <Button
        needsEngine
        look="primary"
        className="justify-self-end"
        disabled={name === '' || files.length === 0 || adding.isPending}
        onClick={add}
      >
        Import
      </Button>
    </>
  );
}

function Request({ name, onDone }: FormProps) {
  const [subject, setSubject] = useState('');
  const [keyType, setKeyType] = useState<CaRequest['keyType']>('ec');
  const asking = useMutation(
    calls.cas.request.mutationOptions({
      onSuccess: ({ request }, asked) => {
        saveFile(`${asked.name}.csr`, request, 'application/pkcs10');
        onDone();
      },
    }),
  );
  return (
    <>
      <TextField
        label="Subject"
        placeholder={`CN=Synod ${name || 'NAME'}`}
        hint="Such as O=Example, CN=Orders CA. Have the request signed as a subordinate authority. The key stays here."
        value={subject}
        onChange={(event) => setSubject(event.target.value)}
      />
      <SelectField
        label="Key"
        value={keyType}
        options={[
          { value: 'ec', label: 'EC, P-256' },
          { value: 'rsa', label: 'RSA, 3072 bits' },
        ]}
        onChange={(event) => setKeyType(event.target.value === 'rsa' ? 'rsa' : 'ec')}
      />
      <FailureNote failure={asking.error} />
      <Button
        needsEngine
        look="primary"
        className="justify-self-end"
        disabled={name === '' || asking.isPending}
        onClick={() => asking.mutate({ name, subject: subject.trim() || null, keyType })}
      >
        Save the request
      </Button>
    </>
  );
}
