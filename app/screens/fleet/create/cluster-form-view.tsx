/** The form for a new cluster. Fields with good defaults are folded. */
import { useState } from 'react';
import type { NewClusterRequest } from '../../../../electron/contract/changes/clusters.ts';
import type { HostView } from '../../../../electron/contract/model/model.ts';
import {
  type ClusterSettings,
  newClusterSettings,
  type SettingName,
  settingNames,
} from '../../../../electron/contract/model/settings.ts';
import { CaChoice } from '../../../dialogs/cas/ca-choice.tsx';
import { CertificateFilesField } from '../../../dialogs/cas/certificate-files-field.tsx';
import { folderFieldProblem, nameFieldProblem, portFieldProblem } from '../../../dialogs/field-problems.ts';
import { NodePortFields, portOf } from '../../../dialogs/port-field.tsx';
import {
  placementSettings,
  settingsChangeFromForm,
  SettingsFields,
  type SettingsForm,
} from '../../../dialogs/settings-fields.tsx';
import { CheckboxField } from '../../../ui/check-field.tsx';
import { TextField } from '../../../ui/field.tsx';
import { Collapsible } from '../../../ui/collapsible.tsx';
import { SegmentedControl } from '../../../ui/segmented.tsx';
import { type RejectField, useForm } from '../../../ui/use-form.ts';
import { HostChoice } from '../host-choice.tsx';

const places = {
  home: 'Installs into ~/.synod of the SSH user. Needs no extra permissions.',
  system:
    'Installs into system directories; systemd runs the nodes as the user synod. Needs root or sudo on each host.',
};

interface ClusterFormViewProps {
  readonly form: ClusterForm;
  readonly hosts: readonly HostView[];
  /** The settings that the cluster gets unless they are edited. */
  readonly settings?: ClusterSettings | undefined;
  /** The cluster is a standby that gets its CAs and most settings from its source. */
  readonly followsService?: boolean;
  /** The settings that the preview proposes unless they are edited. */
  readonly proposed?: readonly SettingName[] | undefined;
}

export function ClusterFormView({
  form,
  hosts,
  settings: before = newClusterSettings,
  followsService,
  proposed,
}: ClusterFormViewProps) {
  const { values: fields, set } = form;
  return (
    <div className="grid gap-4">
      <TextField label="Name" placeholder="orders-eu" {...form.field('name')} className="max-w-xs" />
      <HostChoice hosts={hosts} chosen={fields.hostIds} onChange={(hostIds) => set({ hostIds })} />
      <div>
        <p className="mb-1 text-xs font-medium text-dim">Installation mode</p>
        <div className="flex items-center gap-3">
          <SegmentedControl
            label="Installation mode"
            {...form.choice('place')}
            options={[
              { value: 'home', label: 'Home' },
              { value: 'system', label: 'System' },
            ]}
          />
          <p className="text-xs text-faint">{places[fields.place]}</p>
        </div>
      </div>
      <Collapsible title="Data directory, ports and exceptions" testId="more-of-cluster">
        <div className="grid gap-3">
          <DataFolders form={form} hosts={hosts} />
          <NodePortFields placeholder="automatic" field={form.field} />
          <CheckboxField
            label="Allow a data directory in memory or on the network"
            {...form.check('allowUnsafeDisk')}
          />
          {fields.place === 'home' && (
            <CheckboxField label="Allow nodes that stay down after a reboot" {...form.check('mayStayDown')} />
          )}
        </div>
      </Collapsible>
      <Collapsible
        title={followsService ? 'Metrics and leader site' : 'Compaction, quota, metrics and additional names'}
        testId="settings-of-cluster"
      >
        <SettingsFields
          names={followsService ? placementSettings : settingNames}
          before={before}
          proposed={proposed}
          typed={fields.settings}
          onChange={(settings) => set({ settings })}
        />
      </Collapsible>
      {!followsService && <CompanyCas form={form} />}
    </div>
  );
}

function CompanyCas({ form: { values: fields, set } }: { form: ClusterForm }) {
  return (
    <Collapsible
      title="Company CA"
      testId="cas-of-cluster"
      startsOpen={fields.ca !== null || fields.clientCas.length > 0}
    >
      <div className="grid gap-3">
        <CaChoice value={fields.ca} onChange={(ca) => set({ ca: ca ?? null })} />
        <CertificateFilesField
          multiple
          label="Additional trusted client CAs"
          hint={
            fields.clientCas.length === 0
              ? 'If a file contains a chain (root CA → intermediate CA), the nodes trust only the lowest CA, not the root.'
              : `Files chosen: ${fields.clientCas.length}.`
          }
          onChange={(clientCas) => set({ clientCas })}
        />
      </div>
    </Collapsible>
  );
}

/** One data folder for all hosts, or one for each. */
function DataFolders({ form, hosts }: { form: ClusterForm; hosts: readonly HostView[] }) {
  const { values: fields, set } = form;
  const [isEach, setEach] = useState(Object.keys(fields.folders).length > 0);
  const chosen = hosts.filter((host) => fields.hostIds.includes(host.hostId));
  return (
    <div className="grid gap-2">
      <TextField
        label="Data directory on each host"
        placeholder="default"
        hint="An absolute path. The directory must exist."
        {...form.field('folder')}
        className="max-w-md"
      />
      <CheckboxField
        label="Use different directories on some hosts"
        checked={isEach}
        disabled={chosen.length === 0}
        onChange={(checked) => {
          setEach(checked);
          if (!checked) set({ folders: {} });
        }}
      />
      {isEach && (
        <div className="grid grid-cols-2 gap-3">
          {chosen.map((host) => (
            <TextField
              key={host.hostId}
              label={`Directory on ${host.name}`}
              placeholder={fields.folder === '' ? 'default' : fields.folder}
              problem={folderFieldProblem(fields.folders[host.hostId]?.trim() ?? '')}
              value={fields.folders[host.hostId] ?? ''}
              onChange={(event) => set({ folders: { ...fields.folders, [host.hostId]: event.target.value } })}
            />
          ))}
        </div>
      )}
    </div>
  );
}

const blank = {
  name: '',
  hostIds: [] as readonly string[],
  place: 'home' as 'home' | 'system',
  mayStayDown: false,
  allowUnsafeDisk: false,
  /** Data folder on hosts without their own entry in `folders`. Empty: the default. */
  folder: '',
  /** Data folders by host id. */
  folders: {} as Readonly<Record<string, string>>,
  peerPort: '',
  clientPort: '',
  settings: {} as SettingsForm,
  /** null: the cluster's own authority. */
  ca: null as string | null,
  clientCas: [] as readonly string[],
};
type ClusterFields = typeof blank;

type ClusterForm = ReturnType<typeof useClusterForm>;

/** The form for a new cluster, and the request that it produces. `hostIds`: selected at first. */
export function useClusterForm(hostIds = blank.hostIds, problemOfName?: (name: string) => string | null) {
  return useForm({ ...blank, hostIds }, (fields, reject) => {
    reject('name', problemOfName?.(fields.name));
    return requestOf(fields, reject);
  });
}

function requestOf(fields: ClusterFields, reject: RejectField<ClusterFields>): NewClusterRequest | null {
  const { name, hostIds, place, folder, folders, peerPort, clientPort } = fields;
  const ofHost = (hostId: string) => folders[hostId]?.trim() || folder;
  reject('name', nameFieldProblem(name));
  reject('folder', folderFieldProblem(folder));
  reject('peerPort', portFieldProblem(peerPort));
  reject('clientPort', portFieldProblem(clientPort));
  for (const hostId of hostIds) reject('folders', folderFieldProblem(ofHost(hostId)));
  if (name === '' || hostIds.length === 0) return null;
  const settings = settingsChangeFromForm(fields.settings);
  if (settings === null) return null;
  const chosen = hostIds.filter((hostId) => ofHost(hostId) !== '');
  return {
    name,
    hostIds: [...hostIds],
    ...((place === 'system' || fields.mayStayDown) && { place }),
    ...(fields.allowUnsafeDisk && { allowUnsafeDisk: true }),
    dataFolders: Object.fromEntries(chosen.map((hostId) => [hostId, ofHost(hostId)])),
    peerPort: portOf(peerPort),
    clientPort: portOf(clientPort),
    settings,
    ...(fields.ca !== null && { ca: fields.ca }),
    ...(fields.clientCas.length > 0 && { clientCas: [...fields.clientCas] }),
  };
}
