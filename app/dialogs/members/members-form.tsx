/** Fields for node, host, data folder and ports, as far as the change needs them. */
import type { MembershipChange } from '../../../electron/contract/changes/members.ts';
import type { ClusterView, HostView } from '../../../electron/contract/model/model.ts';
import { useHosts } from '../../live/fleet.ts';
import { CheckboxField } from '../../ui/check-field.tsx';
import { reachabilityWord } from '../../ui/condition.tsx';
import { SelectField, TextField } from '../../ui/field.tsx';
import { Collapsible } from '../../ui/collapsible.tsx';
import { useForm } from '../../ui/use-form.ts';
import { folderFieldProblem, portFieldProblem } from '../field-problems.ts';
import { NodePortFields, portOf } from '../port-field.tsx';

const nodeLabels = { add: '', remove: 'Node to remove', replace: 'Node to replace', move: 'Node to move' };

export function MembersFormView({ form, cluster }: { form: MembersForm; cluster: ClusterView }) {
  const { kind, values: fields, set } = form;
  const hosts = useHosts();
  const nameOf = (hostId: string) => hosts.find((host) => host.hostId === hostId)?.name ?? hostId;
  const replaced = kind === 'replace' ? cluster.nodes.find((node) => node.nodeId === fields.nodeId) : undefined;
  const isOwn = (host: HostView) => host.hostId === replaced?.hostId;
  const free = hosts.filter((host) => isOwn(host) || !hasVoter(cluster.nodes, host.hostId));
  const oldFolder = kind === 'replace' && replaced?.hostId === fields.hostId ? replaced.dataFolder : undefined;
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
          {...form.field('hostId')}
          options={[
            { value: '', label: 'select…' },
            ...free.map((host) => optionOf(host, isOwn(host) ? `, the host of ${replaced?.name}` : '')),
          ]}
        />
      )}
      {kind === 'move' && <FolderField form={form} />}
      {bringsNode(kind) && (
        <Collapsible title="Data directory and ports" testId="more-of-node">
          <div className="grid gap-3">
            <FolderField form={form} kept={fields.isStandardFolder ? undefined : oldFolder} />
            {oldFolder !== undefined && fields.folder === '' && (
              <CheckboxField
                label={`Use the default directory instead of ${oldFolder}`}
                {...form.check('isStandardFolder')}
              />
            )}
            <NodePortFields placeholder="same as other nodes" field={form.field} />
          </div>
        </Collapsible>
      )}
    </div>
  );
}

/** A host with a non-voting node counts as free, so that an interrupted change can continue there. */
function hasVoter(nodes: ClusterView['nodes'], hostId: string): boolean {
  return nodes.some((node) => node.hostId === hostId && node.standing === 'voter');
}

function optionOf({ hostId, name, address, reachability }: HostView, more: string): { value: string; label: string } {
  return {
    value: hostId,
    label: `${name}, ${address}${['reachable', 'unknown'].includes(reachability.state) ? '' : ` (${reachabilityWord(reachability)})`}${more}`,
  };
}

/** `kept`: the folder that an empty field means, if that is not the standard one. */
function FolderField({ form, kept }: { form: MembersForm; kept?: string | undefined }) {
  return (
    <>
      <TextField
        label={form.kind === 'move' ? 'New data directory' : 'Data directory'}
        placeholder={kept ?? 'default'}
        hint={form.kind === 'move' ? 'An absolute path.' : 'An absolute path. The directory must exist.'}
        {...form.field('folder')}
      />
      <CheckboxField label="Allow a data directory in memory or on the network" {...form.check('allowUnsafeDisk')} />
    </>
  );
}

export type MembersChangeKind = MembershipChange['kind'];

const blank = {
  nodeId: '',
  hostId: '',
  folder: '',
  peerPort: '',
  clientPort: '',
  isStandardFolder: false,
  allowUnsafeDisk: false,
};
type MembersFields = typeof blank;

type MembersForm = ReturnType<typeof useMembersForm>;

/** The form for a change of members, and the request that it produces. */
export function useMembersForm(kind: MembersChangeKind, { clusterId, nodes }: ClusterView, nodeId: string) {
  const joining = bringsNode(kind) ? nodes.find(({ standing }) => standing !== 'voter') : undefined;
  const initial = { ...blank, nodeId, hostId: joining?.hostId ?? '', folder: joining?.dataFolder ?? '' };
  const form = useForm(initial, (values, reject) => {
    reject('folder', folderFieldProblem(values.folder));
    reject('peerPort', portFieldProblem(values.peerPort));
    reject('clientPort', portFieldProblem(values.clientPort));
    return changeOf(kind, clusterId, values);
  });
  const lacksHost = useHosts().every(({ hostId }) => hasVoter(nodes, hostId)) && kind === 'add';
  return { ...form, kind, lacksHost };
}

/** Whether the change concerns an existing node. */
function isAboutNode(kind: MembersChangeKind): boolean {
  return kind !== 'add';
}

/** Whether the change puts a new node on a host. */
function bringsNode(kind: MembersChangeKind): boolean {
  return kind === 'add' || kind === 'replace';
}

function changeOf(kind: MembersChangeKind, clusterId: string, fields: MembersFields): MembershipChange | null {
  const { nodeId, hostId, folder, peerPort, clientPort } = fields;
  if ((isAboutNode(kind) && nodeId === '') || (bringsNode(kind) && hostId === '')) return null;
  const data = { dataFolder: folder === '' ? null : folder, ...(fields.allowUnsafeDisk && { allowUnsafeDisk: true }) };
  const newNode = { hostId, ...data, peerPort: portOf(peerPort), clientPort: portOf(clientPort) };
  switch (kind) {
    case 'add':
      return { kind, clusterId, ...newNode };
    case 'remove':
      return { kind, clusterId, nodeId };
    case 'replace':
      return { kind, clusterId, nodeId, ...newNode, keepsDisk: !fields.isStandardFolder };
    case 'move':
      return { kind, clusterId, nodeId, ...data };
  }
}
