/** Finds current problems that an operator should be notified of. */
import type { FleetSnapshot } from '../../../electron/contract/fleet.ts';
import type { HostHealthSummary } from '../../../electron/contract/health.ts';
import type { ClusterView, HostView, NodeView } from '../../../electron/contract/model.ts';
import { formatRoute } from '../../route/route.ts';
import { listed } from '../../words/format.ts';
import { type ToldReasons, tellOnce } from '../../../electron/contract/one-computer.ts';

export interface Trouble {
  /** Identifies the trouble for as long as it lasts. */
  readonly key: string;
  readonly level: 'warn' | 'bad';
  readonly title: string;
  readonly text: string;
  /** Address of the screen with the details. */
  readonly address: string;
}

/**
 * The current troubles. One from `before` stays while its host or node does not answer, because nobody can tell whether
 * it has ended.
 */
export function troublesIn(
  { clusters, hosts }: Pick<FleetSnapshot, 'clusters' | 'hosts'>,
  health: readonly HostHealthSummary[],
  before: readonly Trouble[] = [],
): readonly Trouble[] {
  // Clusters that are being created or removed are incomplete on purpose.
  const settled = clusters.filter(({ lifecycle }) => lifecycle === 'provisioned' || lifecycle === 'incomplete');
  const nodes = settled.flatMap((cluster) => cluster.nodes);
  const unheard = new Set([
    ...health.filter(({ sampledAtUnixMs }) => sampledAtUnixMs === null).map(({ hostId }) => `host/${hostId}`),
    ...nodes.filter(({ condition }) => condition === 'unknown').map(({ nodeId }) => `alarm/${nodeId}`),
  ]);
  const told = tellOnce(hosts, health);
  return [
    ...settled.flatMap(quorumTrouble),
    ...settled.flatMap((cluster) => cluster.nodes.flatMap((node) => nodeTroubles(node, cluster, hosts))),
    ...hosts.flatMap((host) => hostTroubles(host, told.get(host.hostId))),
    ...before.filter(({ key }) => unheard.has(key.split('/', 2).join('/'))),
  ];
}

function addressOf(clusterId: string): string {
  return formatRoute({ screen: 'cluster', clusterId, tab: 'overview' });
}

function quorumTrouble({ clusterId, name, quorum, nodes }: ClusterView): Trouble[] {
  const { voters, working, size, tolerates } = quorum;
  const about = { key: `quorum/${clusterId}`, address: addressOf(clusterId) };
  const wasHeard = nodes.some(({ observedAtUnixMs }) => observedAtUnixMs !== null);
  if (tolerates === null)
    return wasHeard
      ? [{ ...about, level: 'bad', title: `${name} does not answer`, text: 'Whether it accepts writes is unknown.' }]
      : [];
  const count = `${working} of ${voters} nodes work`;
  if (tolerates < 0)
    return [
      {
        ...about,
        level: 'bad',
        title: `${name} has no quorum`,
        text: `${count}, ${size} are needed. It accepts no writes.`,
      },
    ];
  const canLose = Math.floor((voters - 1) / 2);
  if (tolerates > 0 || canLose === 0) return [];
  return [
    { ...about, level: 'warn', title: `${name} tolerates no further failure`, text: `${count}. It accepts writes.` },
  ];
}

/** A node that an operator stopped is not in trouble. */
function nodeTroubles(node: NodeView, { clusterId, name }: ClusterView, hosts: readonly HostView[]): Trouble[] {
  const { nodeId, condition, observedAtUnixMs, sample } = node;
  const called = `${node.name} of ${name}`;
  const troubles: Trouble[] = [];
  const down = { key: `node/${nodeId}`, level: 'warn', address: addressOf(clusterId) } as const;
  const host = hosts.find(({ hostId }) => hostId === node.hostId);
  if (condition === 'failed')
    troubles.push({ ...down, title: `${called} is down`, text: `Its process ended on ${host?.name ?? 'its host'}.` });
  if (condition === 'unknown' && observedAtUnixMs !== null)
    troubles.push({
      ...down,
      title: `${called} does not answer`,
      text: host?.reachability.failure?.message ?? 'Its state is unknown.',
    });
  if (sample !== null && sample.alarms.length > 0)
    troubles.push({
      key: `alarm/${nodeId}`,
      level: 'bad',
      title: `${called} raises an alarm`,
      text: sample.alarms.join(' '),
      address: addressOf(clusterId),
    });
  return troubles;
}

function hostTroubles({ hostId, name }: HostView, told: ToldReasons | undefined): Trouble[] {
  const { reasons = [], alsoOf = [] } = told ?? {};
  return reasons
    .filter(({ level }) => level === 'bad')
    .map(({ subject, text, nextStep }) => ({
      key: `host/${hostId}/${subject}`,
      level: 'bad',
      title: `${listed([name, ...alsoOf])}: ${subject}`,
      text: `${text} ${nextStep}`,
      address: formatRoute({ screen: 'host', hostId, tab: 'overview' }),
    }));
}
