/** Creates a standby: choose its source, then new hosts or an existing cluster. */
import { useState } from 'react';
import { parseEtcdEndpoint, type StandbySourceRequest } from '../../../../electron/contract/changes/standby.ts';
import { CertificateFilesField } from '../../../dialogs/cas/certificate-files-field.tsx';
import { RequestDialog } from '../../../dialogs/request-dialog.tsx';
import { fleetStore, useHosts } from '../../../live/fleet.ts';
import { useStore } from '../../../state/store.ts';
import { SelectField, TextField } from '../../../ui/field.tsx';
import { type RejectField, useForm } from '../../../ui/use-form.ts';
import { ClusterFormView, useClusterForm } from './cluster-form-view.tsx';
import type { ProposedPair } from '../../../dialogs/requests.ts';

const ETCD = 'etcd';
const blank = {
  /** A cluster's id, or `ETCD`. */
  source: ETCD,
  endpoints: '',
  user: '',
  password: '',
  files: {} as Partial<Record<'ca' | 'cert' | 'key', string | undefined>>,
};
const TAKEN = 'a cluster has this name; choose another, or select that cluster as the standby';
const FITTED_TO_ETCD = ['autoCompaction', 'watchProgressMs', 'maxTxnOps', 'maxRequestBytes', 'tlsSans'] as const;
const FILE_LABELS = { ca: 'CA file', cert: 'Client certificate', key: 'Its key' } as const;

export function CreateStandbyDialog({
  proposed,
  onClose,
}: {
  proposed: ProposedPair | undefined;
  onClose: () => void;
}) {
  const clusters = useStore(fleetStore)?.clusters ?? [];
  const hosts = useHosts();
  const byName = (name: string | undefined) => clusters.find((one) => one.name === name);
  const proposedSource = byName(proposed?.source ?? byName(proposed?.standby)?.pair?.source?.name);
  const source = useForm({ ...blank, source: proposedSource?.clusterId ?? ETCD }, sourceOf);
  // The run itself takes the new name.
  const [takenNames] = useState(() => clusters.map(({ name }) => name));
  const form = useClusterForm(undefined, (name) => (takenNames.includes(name) ? TAKEN : null));
  /** The name of the cluster that becomes the standby. Empty: a new cluster. */
  const [existing, setExisting] = useState(proposed?.standby ?? '');
  const cluster = existing === '' ? form.order : { name: existing, hostIds: [], peerPort: null, clientPort: null };
  const followed = clusters.find(({ clusterId }) => clusterId === source.values.source);
  return (
    <RequestDialog
      onClose={onClose}
      size="lg"
      title="Create a standby"
      description="A standby follows its source, and serves no clients until you promote it. The source is not changed."
      verb="Create the standby"
      testId="standby-run"
      request={cluster && source.order && { kind: 'standbyCreate', ...cluster, source: source.order }}
      preview={{
        busy: "Checking the source from the standby's hosts…",
        button: { label: 'Show the plan', testId: 'standby-next' },
      }}
    >
      <div className="grid gap-4">
        <div className="grid grid-cols-2 gap-3">
          <SelectField
            label="Source"
            options={[
              { value: ETCD, label: 'An etcd cluster' },
              ...clusters.map(({ clusterId, name }) => ({ value: clusterId, label: name })),
            ]}
            {...source.field('source')}
            onChange={({ target: { value } }) => {
              source.set({ source: value });
              // The form then hides the fields that a standby takes from its source.
              if (value !== ETCD) form.set({ settings: {}, ca: null, clientCas: [] });
            }}
          />
          <SelectField
            label="Standby"
            options={[
              { value: '', label: 'A new cluster' },
              ...clusters.map(({ name }) => ({ value: name, label: name })),
            ]}
            value={existing}
            onChange={(event) => setExisting(event.target.value)}
          />
        </div>
        {followed === undefined && (
          <div className="grid grid-cols-6 gap-3 *:col-span-2">
            <TextField label="Endpoints" placeholder="https://etcd1:2379" {...source.field('endpoints')} />
            <TextField label="User (optional)" placeholder="root" {...source.field('user')} />
            <TextField label="Password" type="password" autoComplete="off" {...source.field('password')} />
            {(['ca', 'cert', 'key'] as const).map((name) => (
              <CertificateFilesField
                key={name}
                label={FILE_LABELS[name]}
                hint={source.values.files[name] === undefined ? 'As for etcdctl.' : 'Chosen.'}
                onChange={([file]) => source.set({ files: { ...source.values.files, [name]: file } })}
              />
            ))}
          </div>
        )}
        {existing === '' && (
          <ClusterFormView
            form={form}
            hosts={hosts}
            settings={followed?.settings}
            followsService={followed !== undefined}
            proposed={followed === undefined ? FITTED_TO_ETCD : undefined}
          />
        )}
      </div>
    </RequestDialog>
  );
}

function sourceOf(fields: typeof blank, reject: RejectField<typeof blank>): StandbySourceRequest | null {
  const { source, files, password } = fields;
  if (source !== ETCD) return { kind: 'cluster', clusterId: source };
  const hasTlsFiles = (files.ca ?? files.cert) !== undefined;
  const typed = fields.endpoints.split(/[\s,]+/).filter((text) => text !== '');
  const endpoints = typed.flatMap((text) => parseEtcdEndpoint(text, { hasTlsFiles }) ?? []);
  if (endpoints.length < typed.length) return reject('endpoints', 'specify endpoints such as https://etcd1:2379');
  const user = fields.user.trim();
  return endpoints.length === 0 ? null : { kind: 'etcd', endpoints, ...files, ...(user !== '' && { user, password }) };
}
