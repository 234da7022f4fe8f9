/** Injects, lists and heals faults. Their kinds and settings come from the faults' descriptions. */
import { InvalidArgumentError } from 'commander';
import { formatDuration, formatList } from '../../../cluster-node/shared/contract/common/wording.ts';
import {
  faultName,
  type Link,
  MAX_NODE_PAUSE_MS,
  DEFAULT_NODE_PAUSE_MS,
} from '../../../cluster-node/shared/contract/faults/fault.ts';
import { faultLayers } from '../../../cluster-node/shared/contract/faults/fault-description.ts';
import {
  faultHelpText,
  faultDescriptionOf,
  type FaultKindName,
  faultKinds,
  faultSettings,
  faultTtlSetting,
  type FaultSettingName,
} from '../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { type Action, actionSchema } from '../../contract/changes/actions.ts';
import type { ClusterView, FaultView, NodeView } from '../../contract/model/model.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import {
  FAULT_CLIENTS_HELP,
  FAULT_LAYER_HELP,
  inDefaultUnit,
  formatSettingRange,
  defaultUnitOf,
  faultFields,
  faultSettingPlaceholder,
  parseClientAddresses,
  parseFaultSetting,
} from '../../shared/fault-forms.ts';
import { linksBetweenGroups, namedPartition, type PartitionName, partitionNames } from '../../shared/partitions.ts';
import { findTargetNodesIn, nodeTargetRoles } from '../../shared/targets.ts';
import { formatZonedTime } from '../../shared/times.ts';
import { makeAndPrintChange } from '../running/change.ts';
import { runActions } from '../running/pauses.ts';
import { defineCommand, defineCommandGroup, type OptionValues } from '../parsing/command.ts';
import { UsageError } from '../printing/errors.ts';
import { printResult } from '../printing/result.ts';
import type { GlobalOptions } from '../starting/global-options.ts';
import type { OutputLines } from '../printing/lines.ts';
import { awaitObservedCluster, awaitObservedClusters } from '../running/observed.ts';
import {
  auditReasonOption,
  parsedNumberOrThrow,
  clusterOption,
  repeatedOption,
  previewedChangeOptions,
} from '../parsing/options.ts';
import type { ReadOnlyClient } from '../starting/reading-client.ts';
import { formatTable } from '../printing/table.ts';

const TARGETS = `target nodes, by name, ID, label (rack=r1) or role (${nodeTargetRoles.join(', ')}); comma-separated`;

const ttlOption = (usualMs: number, limit: string) => ({
  about: `duration of the fault, in seconds or with a unit; at most ${limit}`,
  parse: (text: string) => parsedNumberOrThrow(parseFaultSetting(faultTtlSetting, text, 's')),
  default: usualMs,
  defaultText: formatDuration(usualMs),
});

const settingMeanings: Record<FaultSettingName, string> = {
  delay: 'delay to add',
  jitter: 'random variation of the delay',
  loss: 'share of messages or packets to drop',
  cpu: 'share of CPU time that the node is allowed to use',
  up: 'how long the node runs before each kill',
  bandwidth: 'bandwidth limit',
  size: 'size of the largest packet that is not dropped',
};

const settingOptions = Object.fromEntries(
  Object.entries(faultSettings).map(([name, setting]) => {
    const kinds = faultKinds.filter((kind) => faultDescriptionOf(kind).settings.some((one) => one === name));
    const what = settingMeanings[name as FaultSettingName];
    const values = `${formatSettingRange(setting)} ${defaultUnitOf(setting)} (default: ${inDefaultUnit(setting, setting.usual)})`;
    const parse = (text: string) => parsedNumberOrThrow(parseFaultSetting(setting, text));
    return [
      `--${name} <${faultSettingPlaceholder(setting)}>`,
      { about: `${what}, for ${formatList(kinds.map(faultCommandName))}: ${values}`, parse },
    ];
  }),
) as Record<`--${FaultSettingName} <value>`, { about: string; parse: (text: string) => number }>;

const injectOptions = {
  '--partition <name>': {
    about:
      'apply the fault to a predefined set of links, such as all links from the target nodes ("mute") or to them ("deafen")',
    choices: partitionNames,
  },
  '--isolate <node>': 'apply the fault to all links to and from this node',
  '--cut <groups>': 'apply the fault to all links between two groups of nodes, such as "node-1,node-2|node-3"',
  '--link <pair>': repeatedOption('apply the fault to a link in one direction, such as "node-1->node-2"'),
  '--from <clients>': { about: FAULT_CLIENTS_HELP, parse: addClients },
  '--in <layer>': { about: FAULT_LAYER_HELP, choices: faultLayers },
  '--ttl <duration>': ttlOption(faultTtlSetting.usual, formatDuration(faultTtlSetting.max)),
  ...settingOptions,
  ...previewedChangeOptions,
};
type FaultOrder = OptionValues<typeof injectOptions> & {
  readonly kind: FaultKindName;
  readonly targets?: string | undefined;
};

export const faultCommands = [
  defineCommandGroup('fault', 'inject test faults that expire automatically'),
  defineCommand('fault inject [kind] [nodes]', {
    about: 'inject a network partition, or a link, client, disk or process fault',
    args: {
      kind: {
        about: 'kind of fault, as described below',
        choices: faultKinds.map(faultCommandName),
        default: 'partition',
      },
      nodes: TARGETS,
    },
    options: injectOptions,
    notes: ['Kinds:', ...faultKinds.map((kind) => `  ${faultCommandName(kind).padEnd(27)}${faultHelpText(kind)}`)].join(
      '\n',
    ),
    prepare(given) {
      const kind = faultKinds.find((one) => faultCommandName(one) === given.kind) ?? 'partition';
      const order = { ...given, kind, targets: given.nodes };
      checkFaultRequest(order);
      return order;
    },
    run: (_given, client, order) => inject(order, client),
  }),
  defineCommand('fault pause <node>', {
    about: "pause a node's process (SIGSTOP); its connections stay open",
    args: { node: TARGETS },
    options: {
      '--ttl <duration>': ttlOption(
        DEFAULT_NODE_PAUSE_MS,
        `${formatDuration(MAX_NODE_PAUSE_MS.system)} if the node runs as a system service, otherwise ${formatDuration(MAX_NODE_PAUSE_MS.home)}`,
      ),
      ...previewedChangeOptions,
    },
    run: (given, client) => inject({ ...given, targets: given.node, kind: 'pause' }, client),
  }),
  defineCommand('fault heal [fault]', {
    about: 'remove an injected fault, or all faults if no ID is specified',
    options: { ...clusterOption, ...auditReasonOption },
    async run({ fault: faultId, ...given }, client) {
      if (faultId !== undefined) await findCommands(client, faultId);
      const { clusterId, faults } = await awaitObservedCluster(client, given.cluster);
      if (faultId !== undefined && !faults.some((fault) => fault.faultId === faultId))
        throw new UsageError(`no fault "${faultId}". For a list: synod fault list`);
      const request: Action = faultId ? { kind: 'heal', clusterId, faultId } : { kind: 'healAll', clusterId };
      await makeAndPrintChange(given, client, { request });
    },
  }),
  defineCommand('fault list', {
    about: 'list injected faults and when they expire',
    options: { '--cluster <cluster>': 'list only the faults in this cluster' },
    engine: 'reading',
    async run(given, client) {
      await findCommands(client);
      const faults = (await awaitObservedClusters(client, given.cluster)).flatMap((cluster) => cluster.faults);
      printResult(given, { faults }, () => faultTable(faults));
    },
  }),
];

async function inject(order: FaultOrder & GlobalOptions, client: EngineClient): Promise<void> {
  const operations = await runActions(
    client,
    actionsOf(await awaitObservedCluster(client, order.cluster), order),
    order,
  );
  const result = { operation: operations.at(-1), ...(operations.length > 1 && { operations }) };
  printResult(order, result, () => operations.map(({ outcome, title }) => outcome ?? title));
}

function addClients(text: string, before: readonly string[] = []): string[] {
  const clients = parseClientAddresses([...before, text].join());
  if (!Array.isArray(clients)) throw new InvalidArgumentError(clients.message);
  return clients;
}

/**
 * Asks the hosts for drill commands that are still active. Skips that if the `wanted` fault is already known, so that
 * healing it is not delayed.
 */
async function findCommands(client: ReadOnlyClient, wanted?: string): Promise<void> {
  const { clusters } = await client.fleet.get();
  if (clusters.some(({ faults }) => faults.some(({ faultId }) => faultId === wanted))) return;
  await client.drills.findCommands();
}

/** The name of a fault kind on the command line, such as "slow-disk". */
export function faultCommandName(kind: FaultKindName): string {
  return faultName(kind).toLowerCase().replaceAll(' ', '-');
}

/** Throws UsageError for targets and options that do not fit the kind. */
export function checkFaultRequest(order: FaultOrder): void {
  const { on, settings } = faultDescriptionOf(order.kind);
  const word = faultCommandName(order.kind);
  const foreign = [
    ...(Object.keys(faultSettings) as FaultSettingName[]).filter((name) => !settings.includes(name)),
    ...(on === 'links' ? [] : (['partition', 'isolate', 'cut', 'link'] as const)),
    ...(on === 'clients' ? [] : (['from', 'in'] as const)),
  ].find((name) => order[name] !== undefined);
  if (foreign) throw new UsageError(`--${foreign} does not apply to ${word}`);
  if (order.targets === undefined) {
    if (on === 'node' || on === 'nodes' || on === 'clients')
      throw new UsageError(`specify the target nodes, for example: synod fault inject ${word} follower`);
  } else if (on === 'cluster') {
    throw new UsageError(`${word} takes no nodes, because it affects all of them`);
  } else if (['ring', 'all', 'leader-in-minority'].includes(order.partition ?? '')) {
    throw new UsageError(`--partition ${order.partition} takes no nodes`);
  }
}

/** One action, or one for each node if the kind takes only one. Throws UsageError. */
function actionsOf(cluster: ClusterView, order: FaultOrder): Action[] {
  const nodeIds = () => nodesOf(cluster, order.targets ?? '').map(({ nodeId }) => nodeId);
  const aims = {
    links: () => [{ links: linksOf(cluster, order) }],
    node: () => nodeIds().map((nodeId) => ({ nodeId })),
    nodes: () => [{ nodeIds: nodeIds() }],
    clients: () => [{ nodeIds: nodeIds(), clients: order.from, actsIn: order.in }],
    cluster: () => [{}],
  }[faultDescriptionOf(order.kind).on]();
  const fields = { ...faultFields(order.kind, order), clusterId: cluster.clusterId, ttlMs: order.ttl };
  return aims.map((aim) => actionSchema.parse({ ...fields, ...aim }));
}

function nodesOf(cluster: ClusterView, text: string): NodeView[] {
  const found = findTargetNodesIn(cluster, text);
  if (typeof found === 'string') throw new UsageError(`in ${cluster.name}, ${found}`);
  return found;
}

function linksOf(cluster: ClusterView, order: FaultOrder): Link[] {
  const slots = (text: string) => nodesOf(cluster, text).map(({ memberSlot }) => memberSlot);
  const layout = {
    members: cluster.nodes.map(({ memberSlot }) => memberSlot),
    leader: cluster.leader?.memberSlot ?? null,
  };
  const named = (name: PartitionName, targets: string | undefined) => {
    const found = namedPartition(name, targets === undefined ? layout : { ...layout, targets: slots(targets) });
    if (typeof found === 'string') throw new UsageError(`"${name}" selects no link of ${cluster.name}: ${found}`);
    return found;
  };
  const links: Link[] = [];
  if (order.partition !== undefined || order.targets !== undefined)
    links.push(
      ...named(order.partition ?? (order.targets?.toLowerCase() === 'all' ? 'all' : 'isolate'), order.targets),
    );
  if (order.isolate !== undefined) links.push(...named('isolate', order.isolate));
  if (order.cut !== undefined) {
    const [left, right, ...more] = order.cut.split('|').map(slots);
    if (left === undefined || right === undefined || more.length > 0)
      throw new UsageError('--cut needs two groups: "node-1,node-2|node-3"');
    if (left.some((member) => right.includes(member))) throw new UsageError('a node cannot be in both groups of --cut');
    links.push(...linksBetweenGroups([left, right]));
  }
  for (const text of order.link ?? []) {
    const [senders, receivers, ...more] = text.split('->');
    if (senders === undefined || receivers === undefined || more.length > 0)
      throw new UsageError('--link needs the form "node-1->node-2"');
    links.push(...slots(senders).flatMap((from) => slots(receivers).map((to) => ({ from, to }))));
  }
  if (links.length === 0)
    throw new UsageError('select links with --isolate, --cut or --link, or by name with --partition');
  return [...new Map(links.map((link) => [`${link.from}>${link.to}`, link])).values()];
}

/** `until` is the deadline of an active fault, or when any other fault ended. Times are local, as `--from` expects. */
export function faultTable(faults: readonly FaultView[]): OutputLines {
  return [
    formatTable(faults, {
      fault: (one) => one.faultId,
      state: (one) => one.state,
      what: (one) => one.title,
      from: (one) => formatZonedTime(one.injectedAtUnixMs),
      until: (one) => formatZonedTime(one.endedAtUnixMs ?? one.healsAtUnixMs),
    }) ?? 'No faults.',
    faults.map(({ faultId, command }) =>
      command?.failure ? `${faultId}: ${command.failure.message} ${command.failure.nextStep}` : [],
    ),
  ];
}
