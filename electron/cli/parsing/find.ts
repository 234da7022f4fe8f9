/** Finds hosts, clusters and nodes by name or id. Each function throws UsageError, which lists the existing names. */
import type { FleetSnapshot } from '../../contract/fleet.ts';
import { type ClusterView, type HostView, type NodeView, nameSchema } from '../../contract/model/model.ts';
import { UsageError } from '../printing/errors.ts';
import { printNote } from '../printing/result.ts';
import { parseOrThrow } from './options.ts';
import type { ReadOnlyClient } from '../starting/reading-client.ts';

/** Checks a new name. */
export const parseNewName = (text: string): string => parseOrThrow(nameSchema, text, `the name "${text}" is not valid`);

export function findHost({ hosts }: Pick<FleetSnapshot, 'hosts'>, nameOrId: string): HostView {
  const found = hosts.find((host) => host.hostId === nameOrId || host.name === nameOrId);
  if (found === undefined) throw new UsageError(`no host "${nameOrId}". ${known(hosts, 'hosts')}`);
  return found;
}

/** `undefined`: the only cluster. */
export function findCluster(fleet: FleetSnapshot, nameOrId: string | undefined): ClusterView {
  const names = known(fleet.clusters, 'clusters');
  if (nameOrId === undefined) {
    const [only, ...others] = fleet.clusters;
    if (only !== undefined && others.length === 0) return only;
    if (only === undefined) throw new UsageError(`${names} Create one: synod cluster create NAME --hosts a,b,c`);
    throw new UsageError(`select a cluster with --cluster NAME. ${names}`);
  }
  const found = fleet.clusters.find((cluster) => cluster.clusterId === nameOrId || cluster.name === nameOrId);
  if (found === undefined) throw new UsageError(`no cluster "${nameOrId}". ${names}`);
  return found;
}

/** The cluster as its hosts have it on record, without waiting for observations of its nodes. */
export async function fetchStoredCluster(client: ReadOnlyClient, nameOrId: string | undefined): Promise<ClusterView> {
  const { clusterId } = findCluster(await client.fleet.get(), nameOrId);
  const cluster = findCluster(await fetchRefreshedFleet(client, clusterId), clusterId);
  noteIfBehind(cluster);
  return cluster;
}

export function noteIfBehind({ name, isBehind, hasNoRecord }: ClusterView): void {
  if (isBehind) printNote(`This console is behind, so its copy of ${name} is outdated. See "synod status ${name}".`);
  if (hasNoRecord)
    printNote(`No host has a record of ${name}, so this console's copy may be outdated. See "synod status ${name}".`);
}

/** The fleet after this cluster's hosts were asked for a newer record. null: the hosts of all clusters. */
export async function fetchRefreshedFleet(client: ReadOnlyClient, follow: string | null): Promise<FleetSnapshot> {
  const { fromMemory = [], ...fleet } = await client.fleet.get({ follow });
  for (const { name } of fleet.clusters.filter(({ clusterId }) => fromMemory.includes(clusterId)))
    printNote(`No host of ${name} has answered, so its configuration is from this console's memory.`);
  return fleet;
}

/** The ids of the clusters to which these clusters, nodes or hosts belong. Removed members count too. */
export function clusterIdsContaining({ clusters, hosts }: FleetSnapshot, ids: readonly string[]): string[] {
  const all = new Set([...ids, ...hosts.flatMap(({ hostId, nodeIds }) => (ids.includes(hostId) ? nodeIds : []))]);
  return clusters
    .filter(
      ({ clusterId, nodes, leaving }) =>
        all.has(clusterId) || [...nodes, ...leaving].some(({ nodeId }) => all.has(nodeId)),
    )
    .map(({ clusterId }) => clusterId);
}

export function findNode({ name, nodes }: ClusterView, nameOrId: string): NodeView {
  const found = nodes.find((node) => node.nodeId === nameOrId || node.name === nameOrId);
  if (found === undefined) throw new UsageError(`no node "${nameOrId}" in ${name}. ${known(nodes, 'nodes')}`);
  return found;
}

/** Like `findNode`, but also finds former members, whose data is kept. */
export function findNodeOrFormerMember(cluster: ClusterView, text: string): { nodeId: string } {
  return cluster.leaving.find(({ name, nodeId }) => name === text || nodeId === text) ?? findNode(cluster, text);
}

function known(all: readonly { name: string }[], what: string): string {
  return all.length === 0
    ? `There are no ${what} yet.`
    : `Available ${what}: ${all.map(({ name }) => name).join(', ')}.`;
}
