/** Finds what is wrong with the fleet now. */

import { listed } from '../../../../cluster-node/contract/wording.ts';
import type { FleetSnapshot } from '../../../contract/fleet.ts';
import type { HostHealthSummary } from '../../../contract/host-health.ts';
import type { ClusterView, HostView, NodeView } from '../../../contract/model.ts';
import { type ToldReasons, tellOnce } from '../../../contract/one-computer.ts';
import type { Vitals } from './cluster-judge.ts';
import type { Look, Trouble } from './incident-log.ts';

type Fleet = Pick<FleetSnapshot, 'clusters' | 'hosts' | 'atUnixMs'>;

/** `judge` finds the troubles of one cluster as a whole. */
export function lookAt(
  fleet: Fleet,
  health: readonly HostHealthSummary[],
  judge: (cluster: ClusterView, vitals: Vitals) => readonly Trouble[],
): Look {
  const { clusters, hosts, atUnixMs } = fleet;
  const judged = judgedClusters(fleet);
  const told = tellOnce(hosts, health);
  const isUnknown = ({ kind, clusterId, hostId }: Trouble) => {
    if (kind === 'host') {
      // A host without nodes is not sampled any more, so its incident would never close.
      const isWatched = clusters.some(({ nodes }) => nodes.some((node) => node.hostId === hostId));
      return isWatched && health.some((one) => one.hostId === hostId && one.sampledAtUnixMs === null);
    }
    const cluster = clusters.find((one) => one.clusterId === clusterId);
    if (cluster === undefined) return false;
    if (!judged.includes(cluster)) return true;
    if (hostId === null) return cluster.quorum.tolerates === null;
    return cluster.nodes.some((node) => node.hostId === hostId && node.condition === 'unknown');
  };
  const troubles = [
    ...judged.flatMap((cluster) => judge(cluster, vitalsOf(cluster, atUnixMs))),
    ...judged.flatMap((cluster) => cluster.nodes.flatMap((node) => nodeTroubles(node, cluster, hosts))),
    ...hosts.flatMap((host) => hostTroubles(host, told.get(host.hostId))),
  ];
  return { atUnixMs, troubles, isUnknown };
}

/** Leaves out clusters that are being created or removed, and those to whose hosts the engine is still connecting. */
export function judgedClusters({ clusters, hosts }: Fleet): ClusterView[] {
  const isAwaited = ({ observedAtUnixMs, hostId }: NodeView) => {
    const host = hosts.find((one) => one.hostId === hostId);
    return observedAtUnixMs === null && host?.reachability.failure === null && !host.sample && !host.lastKnown;
  };
  return clusters.filter(
    ({ lifecycle, nodes }) => (lifecycle === 'provisioned' || lifecycle === 'incomplete') && !nodes.some(isAwaited),
  );
}

function vitalsOf({ quorum, commitP99Ms, decidedUpTo, leader, nodes }: ClusterView, atUnixMs: number): Vitals {
  const leading = nodes.find(({ nodeId }) => nodeId === leader?.nodeId)?.sample;
  const isWaiting = (leading?.queues.undecidedSlots ?? 0) > 0;
  return { atUnixMs, quorum, commitP99Ms, decidedUpTo, hasLeader: leader !== null, isWaiting };
}

/** A node that an operator stopped is not in trouble. */
function nodeTroubles(node: NodeView, { clusterId, name }: ClusterView, hosts: readonly HostView[]): Trouble[] {
  const { nodeId, hostId, condition, observedAtUnixMs, sample } = node;
  const called = `${node.name} of ${name}`;
  const troubles: Trouble[] = [];
  const down = { key: `nodeDown/${nodeId}`, kind: 'nodeDown', level: 'warn', clusterId, hostId } as const;
  const host = hosts.find((one) => one.hostId === hostId);
  const failure = host?.reachability.failure ?? null;
  if (condition === 'failed')
    troubles.push({ ...down, title: `${called} is down`, text: `Its process ended on ${host?.name ?? 'its host'}.` });
  if (condition === 'unknown' && (observedAtUnixMs !== null || failure !== null))
    troubles.push({ ...down, title: `${called} does not answer`, text: failure?.message ?? 'Its state is unknown.' });
  if (sample !== null && sample.alarms.length > 0) {
    const alarm = { key: `alarm/${nodeId}`, kind: 'alarm', level: 'bad', clusterId, hostId } as const;
    troubles.push({ ...alarm, title: `${called} raises an alarm`, text: sample.alarms.join(' ') });
  }
  return troubles;
}

function hostTroubles({ hostId, name }: HostView, told: ToldReasons | undefined): Trouble[] {
  const { reasons = [], alsoOf = [] } = told ?? {};
  const bad = reasons.filter(({ level }) => level === 'bad');
  return [...Map.groupBy(bad, ({ subject }) => subject)].map(([subject, all]) => ({
    key: `host/${hostId}/${subject}`,
    kind: 'host',
    level: 'bad',
    clusterId: null,
    hostId,
    title: `${listed([name, ...alsoOf])}: ${subject}`,
    text: all.map(({ text, nextStep }) => `${text} ${nextStep}`).join(' '),
  }));
}
