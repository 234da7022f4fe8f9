/**
 * A pair is a source and one of its standbys. Every cluster of a service stores all pairs of that service, so any one
 * record says which cluster serves the clients. A pair's stage only advances, so copies merge in any order, and a side
 * that was away cannot undo what it has missed. The functions that change pairs return only the changed ones. Pure.
 */
import { isStandbyStage, type StandbyStage } from '../../../../../cluster-node/shared/contract/clients/standby.ts';
import type { PairRole } from '../../../../contract/model/pair-view.ts';
import type { GenerationStart, Pair, PairSide, StoredCluster } from '../records.ts';
import { pairStages } from './pair-stages.ts';

export type PairedCluster = Pick<StoredCluster, 'clusterId' | 'pairs'>;
type Follower = PairedCluster & Pick<StoredCluster, 'name' | 'createdAtUnixMs' | 'beginnings' | 'duties'>;

const idOf = ({ clusterId, etcdClusterId }: PairSide) => clusterId ?? `etcd ${etcdClusterId}`;
const keyOf = ({ standby, sinceUnixMs }: Pair) => `${sinceUnixMs} ${standby.clusterId}`;
const rankOf = ({ stage }: Pick<Pair, 'stage'>) => pairStages.indexOf(stage);
const REPLACED = ['promoted', 'detached', 'orphaned'] as const;

/** The pairs in which the cluster is this side, and which are at one of these stages. */
export function pairsAs(side: 'source' | 'standby', cluster: PairedCluster, ...stages: Pair['stage'][]): Pair[] {
  return pairsWith(side, cluster.clusterId, cluster.pairs).filter(({ stage }) => stages.includes(stage));
}

const pairsWith = (side: 'source' | 'standby', id: string, pairs: readonly Pair[] = []) =>
  pairs.filter((pair) => idOf(pair[side]) === id);

/** The source that the cluster follows. */
export const sourceOf = (cluster: PairedCluster) => pairsAs('standby', cluster, 'following').at(-1)?.source;
/** The former source that the cluster keeps frozen. */
export const formerSourceOf = (cluster: PairedCluster) => pairsAs('standby', cluster, 'promoted').at(-1)?.source;
export const standbysOf = (cluster: PairedCluster) => pairsAs('source', cluster, 'following').map((one) => one.standby);
/** The cluster that has replaced this one, unless it was destroyed. */
export const successorOf = (cluster: PairedCluster) =>
  pairsAs('source', cluster, 'promoted', 'detached').at(-1)?.standby;

/** undefined: the cluster is in no pair. A successor that has a standby is a `source`. */
export function pairRoleOf(cluster: PairedCluster): PairRole | undefined {
  if (sourceOf(cluster)) return 'standby';
  if (pairsAs('source', cluster, ...REPLACED).length > 0) return 'frozen';
  if (standbysOf(cluster).length > 0) return 'source';
  return formerSourceOf(cluster) && 'successor';
}

/** The side that serves this cluster's clients, which may be the cluster itself. undefined: it was destroyed. */
export function servingSideOf({ clusterId, name, pairs }: PairedCluster & { name: string }): PairSide | undefined {
  const visited = new Set<string>();
  for (let side: PairSide = { clusterId, name }; !visited.has(idOf(side));) {
    visited.add(idOf(side));
    const at = { clusterId: idOf(side), pairs };
    const next = sourceOf(at) ?? successorOf(at);
    if (next === undefined) return pairRoleOf(at) === 'frozen' ? undefined : side;
    side = next;
  }
  return undefined;
}

/** All other sides that the service has or has had. */
export function otherSidesOf({ clusterId, pairs = [] }: PairedCluster): PairSide[] {
  const sides = (pairsOfService(pairs, clusterId) ?? []).flatMap(({ source, standby }) => [source, standby]);
  return [...new Map(sides.map((side) => [idOf(side), side])).values()].filter((side) => side.clusterId !== clusterId);
}

/** The other Synod clusters of the service. */
export function otherClusterIdsOf({ clusterId, pairs = [] }: PairedCluster): string[] {
  const lasting = pairs.filter(({ stage }) => stage !== 'ended');
  return otherSidesOf({ clusterId, pairs: lasting }).flatMap((side) => side.clusterId ?? []);
}

/** Keeps the latest stage of each pair. Oldest pair first. */
export function mergePairs(pairs: readonly Pair[]): Pair[] {
  const byKey = new Map(pairs.toSorted((a, b) => rankOf(a) - rankOf(b)).map((pair) => [keyOf(pair), pair]));
  return [...byKey.values()].sort((a, b) => a.sinceUnixMs - b.sinceUnixMs || keyOf(a).localeCompare(keyOf(b)));
}

/** The pairs that are connected to this cluster. undefined: there are none. */
export function pairsOfService(all: readonly Pair[], clusterId: string): Pair[] | undefined {
  const ids = new Set([clusterId]);
  for (const id of ids)
    for (const { source, standby } of [...pairsWith('source', id, all), ...pairsWith('standby', id, all)])
      ids.add(idOf(source)).add(idOf(standby));
  return ids.size === 1 ? undefined : all.filter(({ standby }) => ids.has(standby.clusterId));
}

export const atStage = (stage: Pair['stage'], pairs: readonly Pair[]): Pair[] =>
  pairs.map((pair) => ({ ...pair, stage }));

/** The cluster has the data of this source, so it no longer follows another one, guards one, or is frozen. */
export function beginPair(cluster: Follower, source: PairSide, stage: Pair['stage'] = 'following'): Pair[] {
  const { name, clusterId, etcdClusterId } = source;
  const pair = {
    source: clusterId === undefined ? { name, etcdClusterId } : { name, clusterId },
    standby: { name: cluster.name, clusterId: cluster.clusterId },
    sinceUnixMs: followsSince(cluster),
    stage,
  };
  return [...pairsWithoutSource(cluster), ...atStage('ended', pairsAs('source', cluster, ...REPLACED)), pair];
}

function followsSince({ beginnings, createdAtUnixMs }: Follower): number {
  return beginnings?.findLast(({ seed }) => seed.isStandby)?.beganAtUnixMs ?? createdAtUnixMs;
}

/** What follows from a node of the cluster's present generation reporting this stage. The nodes decide a promotion. */
export function pairsAfterReport(cluster: Follower, reported: StandbyStage): Pair[] {
  const stage = isStandbyStage(reported) ? 'following' : reported === 'promoted' ? 'promoted' : 'detached';
  const own = pairsAs('standby', cluster, ...pairStages).find((one) => one.sinceUnixMs === followsSince(cluster));
  if (own) return rankOf(own) < rankOf({ stage }) ? atStage(stage, [own]) : [];
  const source = cluster.duties?.standby;
  // Until its generation has served, the change to a standby can be abandoned.
  const isSettled = cluster.beginnings?.at(-1)?.hasServed ?? true;
  return source && isSettled && stage !== 'detached' ? beginPair(cluster, source, stage) : [];
}

/** The cluster no longer follows or guards any source. */
export function pairsWithoutSource(cluster: PairedCluster): Pair[] {
  return [
    ...atStage('ended', pairsAs('standby', cluster, 'following')),
    ...atStage('detached', pairsAs('standby', cluster, 'promoted')),
  ];
}

/** What a new generation is, unless its data says so itself. */
export function seedRoleOf(cluster: PairedCluster): Pick<GenerationStart['seed'], 'role'> {
  if (sourceOf(cluster)) return { role: 'standby' };
  return formerSourceOf(cluster) ? { role: 'successor' } : {};
}

/** The standbys of a destroyed source stay standbys, because only a promotion opens them. */
export function pairsAfterDestruction(cluster: PairedCluster): Pair[] {
  const replaced = pairsAs('standby', cluster, 'promoted', 'detached');
  const successor = successorOf(cluster);
  // A cluster that has itself been replaced hands its former sources on to its successor.
  const isHandedOn = successor !== undefined && replaced.length > 0;
  const isNeeded = isHandedOn || standbysOf(cluster).length > 0;
  return [
    ...atStage('ended', pairsAs('standby', cluster, 'following')),
    ...atStage(isHandedOn ? 'detached' : 'orphaned', replaced),
    ...atStage(isNeeded ? 'detached' : 'ended', pairsAs('source', cluster, ...REPLACED)),
  ];
}
