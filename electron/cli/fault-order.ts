/** Turns the words of `synod fault inject` into actions. */
import { faultName, type Link } from '../../cluster-node/contract/fault.ts';
import type { FaultLayer } from '../../cluster-node/contract/fault-description.ts';
import {
  describeFault,
  type FaultKindName,
  faultSettings,
  type SettingName,
} from '../../cluster-node/contract/fault-kinds.ts';
import { type Action, actionSchema } from '../contract/actions.ts';
import { faultFields } from '../contract/fault-forms.ts';
import type { ClusterView, NodeView } from '../contract/model.ts';
import { between, namedPartition, type PartitionName } from '../contract/partitions.ts';
import { findTargetsIn } from '../contract/targets.ts';
import { UsageError } from './context.ts';

export interface FaultOrder extends Partial<Record<SettingName, number>> {
  readonly kind: FaultKindName;
  readonly targets?: string | undefined;
  readonly partition?: PartitionName;
  readonly isolate?: string;
  readonly cut?: string;
  readonly link?: string[];
  readonly from?: string[];
  readonly in?: FaultLayer;
  /** In milliseconds. */
  readonly ttl: number;
}

/** "slow-disk". */
export function wordOf(kind: FaultKindName): string {
  return faultName(kind).toLowerCase().replaceAll(' ', '-');
}

/** Throws UsageError for targets and options that do not fit the kind. */
export function checkOrder(order: FaultOrder): void {
  const { on, settings } = describeFault(order.kind);
  const word = wordOf(order.kind);
  const foreign = [
    ...(Object.keys(faultSettings) as SettingName[]).filter((name) => !settings.includes(name)),
    ...(on === 'links' ? [] : (['partition', 'isolate', 'cut', 'link'] as const)),
    ...(on === 'clients' ? [] : (['from', 'in'] as const)),
  ].find((name) => order[name] !== undefined);
  if (foreign) throw new UsageError(`--${foreign} does not apply to ${word}`);
  if (order.targets === undefined) {
    if (on === 'node' || on === 'nodes' || on === 'clients')
      throw new UsageError(`name the nodes, such as: synod fault inject ${word} follower`);
  } else if (on === 'cluster') {
    throw new UsageError(`${word} takes no nodes: it hits all of them`);
  } else if (['ring', 'all', 'leader-in-minority'].includes(order.partition ?? '')) {
    throw new UsageError(`--partition ${order.partition} takes no nodes`);
  }
}

/** One action, or one for each node if the kind takes only one. Throws UsageError. */
export function actionsOf(cluster: ClusterView, order: FaultOrder): Action[] {
  const nodeIds = () => nodesOf(cluster, order.targets ?? '').map(({ nodeId }) => nodeId);
  const aims = {
    links: () => [{ links: linksOf(cluster, order) }],
    node: () => nodeIds().map((nodeId) => ({ nodeId })),
    nodes: () => [{ nodeIds: nodeIds() }],
    clients: () => [{ nodeIds: nodeIds(), clients: order.from, actsIn: order.in }],
    cluster: () => [{}],
  }[describeFault(order.kind).on]();
  const fields = { ...faultFields(order.kind, order), clusterId: cluster.clusterId, ttlMs: order.ttl };
  return aims.map((aim) => actionSchema.parse({ ...fields, ...aim }));
}

function nodesOf(cluster: ClusterView, text: string): NodeView[] {
  const found = findTargetsIn(cluster, text);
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
    links.push(...between([left, right]));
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
