/** Finds hosts, clusters and nodes by name or id. Errors list the existing names. */
import type { FleetSnapshot } from '../contract/fleet.ts';
import { type ClusterView, type HostView, type NodeView, nameSchema } from '../contract/model.ts';
import { UsageError } from './context.ts';

/** Checks a new name. Throws UsageError with the rule. */
export function parseName(text: string): string {
  const parsed = nameSchema.safeParse(text);
  if (!parsed.success) throw new UsageError(`the name "${text}" is not valid: ${parsed.error.issues[0]?.message}`);
  return parsed.data;
}

export function findHost(fleet: Pick<FleetSnapshot, 'hosts'>, nameOrId: string): HostView {
  const found = fleet.hosts.find((host) => host.hostId === nameOrId || host.name === nameOrId);
  if (found === undefined)
    throw new UsageError(
      `no host "${nameOrId}". ${known(
        fleet.hosts.map((host) => host.name),
        'hosts',
      )}`,
    );
  return found;
}

/** `undefined`: the only cluster. */
export function findCluster(fleet: FleetSnapshot, nameOrId: string | undefined): ClusterView {
  const names = known(
    fleet.clusters.map((cluster) => cluster.name),
    'clusters',
  );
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

export function findNode(cluster: ClusterView, nameOrId: string): NodeView {
  const found = cluster.nodes.find((node) => node.nodeId === nameOrId || node.name === nameOrId);
  if (found === undefined)
    throw new UsageError(
      `no node "${nameOrId}" in ${cluster.name}. ${known(
        cluster.nodes.map((node) => node.name),
        'nodes',
      )}`,
    );
  return found;
}

function known(names: readonly string[], what: string): string {
  return names.length === 0 ? `There are no ${what} yet.` : `There are: ${names.join(', ')}.`;
}

/** Like `findNode`, but also finds former members, whose data is kept. */
export function findNodeOrFormer(cluster: ClusterView, text: string): { nodeId: string } {
  return cluster.leaving.find(({ name, nodeId }) => name === text || nodeId === text) ?? findNode(cluster, text);
}
