/** The form for every kind of fault: its settings, then the links or nodes that get it. */
import { Pause, Unplug } from 'lucide-react';
import { faultTitle, DEFAULT_NODE_PAUSE_MS } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import { faultLayerLabels } from '../../../../cluster-node/shared/contract/faults/fault-description.ts';
import {
  faultHelpText,
  faultDescriptionOf,
  type FaultKindName,
  faultSettings,
  faultTtlSetting,
  faultLayersOf,
  type FaultSettingName,
} from '../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { actionSchema } from '../../../../electron/contract/changes/actions.ts';
import { groupByLabel, labelKeysOf } from '../../../../electron/contract/model/labels.ts';
import {
  type ClusterView,
  mayBeActiveFault,
  type Link,
  type NodeView,
} from '../../../../electron/contract/model/model.ts';
import {
  inDefaultUnit,
  formatSettingRange,
  defaultUnitOf,
  faultChoices,
  faultFields,
  parseClientAddresses,
  parseFaultSetting,
} from '../../../../electron/shared/fault-forms.ts';
import { isolateMember, namedPartition } from '../../../../electron/shared/partitions.ts';
import { findTargetNodesIn, nodeLabelSelectors } from '../../../../electron/shared/targets.ts';
import { openChangeDialog } from '../../../dialogs/requests.ts';
import { Button } from '../../../ui/button.tsx';
import { CheckboxField } from '../../../ui/check-field.tsx';
import { SelectField, TextField } from '../../../ui/field.tsx';
import { IconActionButton } from '../../../ui/icon-action.tsx';
import { useForm } from '../../../ui/use-form.ts';
import { INCOMPLETE_FORM } from '../../../words/obstacles.ts';
import { linkKey } from '../topology/links.ts';
import { partitionDraftOf, emptyPartitionDraft, cutLinksOf } from './draft.ts';
import { PartitionLinkMatrix } from './link-matrix.tsx';

const SELECT_LINKS = 'Select a node or links.';

const shapes = [
  ['Leader in minority', 'leader-in-minority'],
  ['Halves', 'halves'],
  ['Bridge', 'bridge'],
  ['Ring', 'ring'],
  ['Chain', 'chain'],
  ['All links', 'all'],
] as const;

const ttls = [
  { value: '5000', label: '5 seconds' },
  { value: '10000', label: '10 seconds' },
  { value: '15000', label: '15 seconds' },
  { value: '30000', label: '30 seconds' },
  { value: '60000', label: '1 minute' },
  { value: '300000', label: '5 minutes' },
  { value: '900000', label: '15 minutes' },
  { value: '3600000', label: '1 hour' },
];

const usualSettings = Object.fromEntries(
  Object.entries(faultSettings).map(([name, setting]) => [name, String(inDefaultUnit(setting, setting.usual))]),
) as Record<FaultSettingName, string>;

const blank = {
  ...usualSettings,
  kind: 'partition' as FaultKindName,
  ttl: '',
  from: '',
  layer: '',
  draft: emptyPartitionDraft,
  bothDirections: true,
};

export function useFaultForm({ clusterId, faults, place }: ClusterView) {
  const form = useForm(blank, (values, reject) => {
    const { settings, on } = faultDescriptionOf(values.kind);
    const numbers = settings.map((name) => {
      const value = parseFaultSetting(faultSettings[name], values[name]);
      return [name, typeof value === 'number' ? value : reject(name, formatSettingRange(faultSettings[name]))];
    });
    const fields = faultFields(values.kind, Object.fromEntries(numbers));
    if (on !== 'clients') return fields;
    const clients = values.from === '' ? [] : parseClientAddresses(values.from);
    if (!Array.isArray(clients)) return reject('from', clients.message);
    return {
      ...fields,
      clients,
      actsIn: faultLayersOf(values.kind).find((one) => place === 'system' && one === values.layer),
    };
  });
  const { kind, ttl, draft } = form.values;
  const isOnLinks = faultDescriptionOf(kind).on === 'links';
  const ttlMs = Number(ttl || (isOnLinks ? faultTtlSetting.usual : DEFAULT_NODE_PAUSE_MS));
  const links = isOnLinks ? cutLinksOf(draft) : [];
  const held = partitionDraftOf(
    faults.filter((one) => mayBeActiveFault(one) && one.kind === kind).flatMap((one) => (one.impairs ?? one).links),
  );
  const isInjected = links.length > 0 && links.every((link) => held.has(linkKey(link)));
  if (isInjected) form.set({ draft: emptyPartitionDraft });
  const actionOn = (target: object) =>
    form.order && (actionSchema.safeParse({ ...form.order, ...target, clusterId, ttlMs }).data ?? null);
  return { ...form, ttlMs, links, actionOn, linkAction: links.length > 0 ? actionOn({ links }) : null };
}

interface FormProps {
  readonly cluster: ClusterView;
  readonly form: ReturnType<typeof useFaultForm>;
}

export function FaultForm({ cluster, form }: FormProps) {
  const { kind } = form.values;
  const { settings, on } = faultDescriptionOf(kind);
  const layers = faultLayersOf(kind).map((value) => ({ value, label: faultLayerLabels[value] }));
  return (
    <div className="grid grid-cols-[minmax(0,1fr)] gap-3">
      <div className="grid grid-cols-2 gap-3">
        <SelectField label="Fault" hint={faultHelpText(kind)} options={faultChoices} {...form.field('kind')} />
        <SelectField label={faultTtlSetting.label} options={ttls} {...form.field('ttl')} value={form.ttlMs} />
        {settings.map((name) => (
          <TextField
            key={name}
            label={`${faultSettings[name].label}, ${defaultUnitOf(faultSettings[name])}`}
            {...form.field(name)}
          />
        ))}
        {on === 'clients' && (
          <TextField label="Only from addresses, networks or hosts" placeholder="all clients" {...form.field('from')} />
        )}
        {on === 'clients' && cluster.place === 'system' && layers.length > 1 && (
          <SelectField label="Applied" options={layers} {...form.field('layer')} />
        )}
      </div>
      {on === 'links' ? <LinkTargets {...{ cluster, form }} /> : <NodeTargets {...{ cluster, form }} />}
    </div>
  );
}

function LinkTargets({ cluster, form }: FormProps) {
  const { linkAction } = form;
  return (
    <>
      <PartitionLinkMatrix
        cluster={cluster}
        bothDirections={form.values.bothDirections}
        {...form.choice('draft')}
        renderActions={(node) => <NodeShortcuts {...{ cluster, form, node }} />}
      />
      <div className="flex flex-wrap gap-1.5">
        {partitionPresets(cluster).map(({ label, links }) => (
          <Button
            key={label}
            size="sm"
            onClick={() => form.set({ draft: partitionDraftOf(links), bothDirections: true })}
          >
            {label}
          </Button>
        ))}
      </div>
      <div className="flex items-center gap-2">
        <CheckboxField label="Both directions" className="mr-auto" {...form.check('bothDirections')} />
        {form.links.length > 0 ? (
          <Button variant="ghost" onClick={() => form.set({ draft: emptyPartitionDraft })}>
            Clear
          </Button>
        ) : (
          <span className="text-dim">{SELECT_LINKS}</span>
        )}
        <Button
          needsEngine
          variant="primary"
          data-testid="inject"
          obstacle={linkAction === null && (form.links.length > 0 ? INCOMPLETE_FORM : SELECT_LINKS)}
          onClick={() => linkAction && openChangeDialog(linkAction)}
        >
          Inject…
        </Button>
      </div>
      <GroupShortcuts {...{ cluster, form }} />
    </>
  );
}

const shortcuts = [
  ['pause', Pause],
  ['cutClients', Unplug],
] as const;

/** Buttons for the most common single-node faults, so that the operator need not select a kind first. */
function NodeShortcuts({ cluster: { clusterId }, form, node: { nodeId, name } }: FormProps & { node: NodeView }) {
  const target = { clusterId, nodeId, nodeIds: [nodeId], clients: [], ttlMs: form.ttlMs };
  return shortcuts.map(([kind, Icon]) => (
    <IconActionButton
      icon={Icon}
      key={kind}
      needsEngine
      label={`${faultTitle(kind)} ${name}…`}
      onClick={() => openChangeDialog(actionSchema.parse({ ...faultFields(kind, {}), ...target }))}
    />
  ));
}

const groupsOf = ({ nodes }: ClusterView) => [...nodeLabelSelectors(nodes), 'minority', 'majority', 'all'];

/** The same shortcuts for groups of nodes, if the fault can have several. */
function GroupShortcuts({ cluster, form: { ttlMs } }: FormProps) {
  const common = { clusterId: cluster.clusterId, clients: [], ttlMs };
  return shortcuts
    .filter(([kind]) => faultDescriptionOf(kind).on !== 'node')
    .map(([kind]) => (
      <TargetButtons
        key={kind}
        {...{ cluster, kind }}
        legend={faultTitle(kind)}
        targets={groupsOf(cluster)}
        actionOn={(target) => actionSchema.safeParse({ ...faultFields(kind, {}), ...common, ...target }).data ?? null}
      />
    ));
}

function NodeTargets({ cluster, form }: FormProps) {
  const { kind } = form.values;
  const { on } = faultDescriptionOf(kind);
  const groups = on === 'node' ? [] : groupsOf(cluster);
  const targets = on === 'cluster' ? ['all'] : [...cluster.nodes.map(({ name }) => name), ...groups];
  return <TargetButtons legend="Inject into" actionOn={form.actionOn} {...{ cluster, kind, targets }} />;
}

function TargetButtons(props: {
  cluster: ClusterView;
  kind: FaultKindName;
  legend: string;
  targets: readonly string[];
  actionOn: FormProps['form']['actionOn'];
}) {
  const { cluster, kind, legend, targets, actionOn } = props;
  return (
    <fieldset className="flex flex-wrap gap-1.5">
      <legend className="mb-1 font-medium text-dim">{legend}</legend>
      {targets.map((target) => {
        const found = findTargetNodesIn(cluster, target);
        const nodeIds = typeof found === 'string' ? null : found.map(({ nodeId }) => nodeId);
        const action = nodeIds && actionOn({ nodeIds, nodeId: nodeIds[0] });
        return (
          <Button
            key={target}
            needsEngine
            aria-label={`${faultTitle(kind)} ${target}…`}
            obstacle={action === null && (nodeIds === null ? `No node matches "${target}" now.` : INCOMPLETE_FORM)}
            onClick={() => action && openChangeDialog(action)}
          >
            {target}…
          </Button>
        );
      })}
    </fieldset>
  );
}

const keyOf = (links: readonly Link[]) => links.map(linkKey).sort().join();

/** Typical partitions of this cluster. A shape that only isolates one node is omitted, because the matrix has a button for that. */
export function partitionPresets({
  nodes,
  leader,
}: Pick<ClusterView, 'nodes' | 'leader'>): { label: string; links: Link[] }[] {
  const layout = { members: nodes.map(({ memberSlot }) => memberSlot), leader: leader?.memberSlot ?? null };
  const isolations = new Set(layout.members.map((slot) => keyOf(isolateMember(slot, layout.members))));
  const ofShapes = shapes.flatMap(([label, name]) => {
    const links = namedPartition(name, layout);
    return typeof links === 'string' || isolations.has(keyOf(links)) ? [] : { label, links };
  });
  const ofLabels = labelKeysOf(nodes).flatMap((key) =>
    groupByLabel(nodes, key).flatMap(({ value, members }) => {
      const links = namedPartition('isolate', { ...layout, targets: members.map(({ memberSlot }) => memberSlot) });
      return typeof links === 'string' ? [] : { label: `Isolate ${key} ${value}`, links };
    }),
  );
  return [...ofShapes, ...ofLabels];
}
