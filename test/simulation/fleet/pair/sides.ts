/** The sites of a day with a pair, and the clusters that really run on them. */
import type { Random } from '../../../../cluster-node/shared/basics/random.ts';
import { parseGenerationId } from '../../../../cluster-node/shared/contract/cluster/generation.ts';
import { isStandbyStage } from '../../../../cluster-node/shared/contract/clients/standby.ts';
import type { NodeProcess } from '../node/process.ts';
import { CLUSTER, STANDBY, type World } from '../world.ts';

/** Besides the world's spare host, which is the third site. */
export const PAIR_HOSTS = 6;

export interface Site {
  /** The name that a new cluster gets here. */
  readonly cluster: string;
  readonly hosts: readonly string[];
}

/** Sides of one node are quick, and those of three can lose a majority. */
export function drawSites({ names }: World, random: Random): Site[] {
  const hostsFrom = (at: number) => names.slice(at, at + random.pick([1, 3]));
  return [
    { cluster: CLUSTER, hosts: hostsFrom(0) },
    { cluster: STANDBY, hosts: hostsFrom(3) },
    { cluster: `${CLUSTER}-c`, hosts: names.slice(PAIR_HOSTS) },
  ];
}

export const isInstalledAt = (world: World, { hosts }: Site) =>
  world.hosts.all.some(({ name, services }) => hosts.includes(name) && services.nodeIdsIn('home').length > 0);

export const clusterOf = (generationId: string) => parseGenerationId(generationId).clusterId;

export const adminStateOf = ({ deps }: NodeProcess) => deps.port.machine.admin;

/** The cluster that the node's duties name, also after a promotion. */
export const sourceDutyOf = ({ deps }: NodeProcess) => deps.standby.duties.file?.duties.standby;

export const isStandbyNode = (process: NodeProcess) => isStandbyStage(adminStateOf(process).standby?.stage);

/** The running nodes of each generation that has a quorum, by its id. */
export function quorumsIn(world: World): Map<string, NodeProcess[]> {
  const ids = world.generationsWithQuorum();
  const running = world.nodes.running().filter(({ node }) => ids.has(node.generationId));
  return Map.groupBy(running, ({ node }) => node.generationId);
}
