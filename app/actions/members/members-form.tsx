/** Fields for node, host, data folder and ports, as far as the change needs them. */
import { useState } from 'react';
import type { MembersChange } from '../../../electron/contract/members.ts';
import type { ClusterView, HostView } from '../../../electron/contract/model.ts';
import { useHosts } from '../../live/fleet.ts';
import { CheckField } from '../../ui/check-field.tsx';
import { SelectField, TextField } from '../../ui/field.tsx';
import { Fold } from '../../ui/fold.tsx';
import { folderProblem, portProblem } from '../field-problems.ts';
import { NodePortFields } from '../port-field.tsx';

const nodeLabels = { add: '', remove: 'Node to remove', replace: 'Node to replace', move: 'Node to move' };

export function MembersFormView({ form, cluster }: { form: MembersForm; cluster: ClusterView }) {
  const { kind, fields, set } = form;
  const hosts = useHosts();
  const nameOf = (hostId: string) => hosts.find((host) => host.hostId === hostId)?.name ?? hostId;
  const replaced = kind === 'replace' ? cluster.nodes.find((node) => node.nodeId === fields.nodeId) : undefined;
  const isOwn = (host: HostView) => host.hostId === replaced?.hostId;
  // An interrupted change is continued on the host of its node, which does not vote yet.
  const free = hosts.filter(
    (host) => isOwn(host) || cluster.nodes.every((node) => node.hostId !== host.hostId || node.standing !== 'voter'),
  );
  const oldFolder = kind === 'replace' && replaced?.hostId === form.fields.hostId ? replaced.dataFolder : undefined;
  return (
    <div className="grid gap-3">
      {isAboutNode(kind) && (
        <SelectField
          label={nodeLabels[kind]}
          value={fields.nodeId}
          onChange={(event) => set({ nodeId: event.target.value, hostId: '' })}
          options={[
            { value: '', label: 'select…' },
            ...cluster.nodes.map((node) => ({
              value: node.nodeId,
              label: `${node.name} on ${nameOf(node.hostId)}, ${node.condition}`,
            })),
            ...(kind === 'remove' ? cluster.leaving : []).map((node) => ({
              value: node.nodeId,
              label: `${node.name} on ${nameOf(node.hostId)}, removed, but its files are still on the host`,
            })),
          ]}
        />
      )}
      {bringsNode(kind) && free.length === 0 && (
        <p className="rounded-lg border border-line bg-bg px-3 py-2.5 text-dim">
          {kind === 'replace' && fields.nodeId === ''
            ? 'Every host in the fleet already has a node of this cluster. You can still select a node and replace it on the same host.'
            : 'Every host in the fleet already has a node of this cluster. Add a host first.'}
        </p>
      )}
      {bringsNode(kind) && free.length > 0 && (
        <SelectField
          label="Host for the new node"
          value={fields.hostId}
          onChange={(event) => set({ hostId: event.target.value })}
          options={[
            { value: '', label: 'select…' },
            ...free.map((host) => optionOf(host, isOwn(host) ? `, the host of ${replaced?.name}` : '')),
          ]}
        />
      )}
      {kind === 'move' && <FolderField form={form} />}
      {bringsNode(kind) && (
        <Fold title="Data directory and ports" testId="more-of-node">
          <div className="grid gap-3">
            <FolderField form={form} kept={form.fields.isStandardFolder ? undefined : oldFolder} />
            {oldFolder !== undefined && form.fields.folder === '' && (
              <CheckField
                label={`Use the default directory instead of ${oldFolder}`}
                checked={form.fields.isStandardFolder}
                onChange={(isStandardFolder) => form.set({ isStandardFolder })}
              />
            )}
            <NodePortFields placeholder="same as other nodes" ports={form.fields} onChange={form.set} />
          </div>
        </Fold>
      )}
    </div>
  );
}

function optionOf({ hostId, name, address, reachability }: HostView, more: string): { value: string; label: string } {
  return {
    value: hostId,
    label: `${name}, ${address}${['reachable', 'unknown'].includes(reachability.state) ? '' : ` (${reachability.state})`}${more}`,
  };
}

/** `kept`: the folder that an empty field means, if that is not the standard one. */
function FolderField({ form: { kind, fields, set }, kept }: { form: MembersForm; kept?: string | undefined }) {
  return (
    <TextField
      label={kind === 'move' ? 'New data directory' : 'Data directory'}
      placeholder={kept ?? 'default'}
      hint="An absolute path. The directory must exist."
      problem={folderProblem(fields.folder)}
      value={fields.folder}
      onChange={(event) => set({ folder: event.target.value })}
    />
  );
}

export type MembersKind = MembersChange['kind'];

const blank = { nodeId: '', hostId: '', folder: '', peerPort: '', clientPort: '', isStandardFolder: false };
type MembersFields = typeof blank;

interface MembersForm {
  readonly kind: MembersKind;
  readonly fields: MembersFields;
  readonly set: (part: Partial<MembersFields>) => void;
  /** null: a field is missing or invalid. */
  readonly change: MembersChange | null;
}

/** The form for a change of members, and the request that it produces. */
export function useMembersForm(kind: MembersKind, { clusterId, nodes }: ClusterView, nodeId: string): MembersForm {
  const joining = bringsNode(kind) ? nodes.find(({ standing }) => standing !== 'voter') : undefined;
  const [fields, setFields] = useState({
    ...blank,
    nodeId,
    hostId: joining?.hostId ?? '',
    folder: joining?.dataFolder ?? '',
  });
  return {
    kind,
    fields,
    set: (part) => setFields((before) => ({ ...before, ...part })),
    change: changeOf(kind, clusterId, fields),
  };
}

/** Whether the change concerns an existing node. */
function isAboutNode(kind: MembersKind): boolean {
  return kind !== 'add';
}

/** Whether the change puts a new node on a host. */
function bringsNode(kind: MembersKind): boolean {
  return kind === 'add' || kind === 'replace';
}

function changeOf(kind: MembersKind, clusterId: string, fields: MembersFields): MembersChange | null {
  const { nodeId, hostId, folder, peerPort, clientPort } = fields;
  const problems = [folderProblem(folder), portProblem(peerPort), portProblem(clientPort)];
  if (problems.some((problem) => problem !== null)) return null;
  if ((isAboutNode(kind) && nodeId === '') || (bringsNode(kind) && hostId === '')) return null;
  const dataFolder = folder === '' ? null : folder;
  const newNode = { hostId, dataFolder, peerPort: portOf(peerPort), clientPort: portOf(clientPort) };
  switch (kind) {
    case 'add':
      return { kind, clusterId, ...newNode };
    case 'remove':
      return { kind, clusterId, nodeId };
    case 'replace':
      return { kind, clusterId, nodeId, ...newNode, keepsDisk: !fields.isStandardFolder };
    case 'move':
      return { kind, clusterId, nodeId, dataFolder };
  }
}

function portOf(port: string): number | null {
  return port === '' ? null : Number(port);
}
