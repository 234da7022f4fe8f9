/**
 * Finds the nodes that go down with a host. Every safety check of a host uses this, because the fleet store may not
 * list all of the host's nodes.
 */
import { asSentence, formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { hostPaths, type InstallMode } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { Remedy } from '../../../../contract/model/remedies.ts';
import type { AgentTarget } from '../../../hosts/agents/agent-session.ts';
import { agentTarget } from '../../../hosts/agents/agents.ts';
import { type HostReader, loginForInstallMode } from '../../../hosts/port/host-port.ts';
import { hasFolderScript } from '../../../hosts/port/probes.ts';
import type { HostRegistry } from '../../../hosts/registry/hosts.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { type Advice, advice } from '../../../state/failures/pure/advice.ts';
import type { StoredHost, StoredMember } from '../../../state/store/records.ts';
import type { FleetStore } from '../../../state/store/store.ts';
import { type ScannedNode, findClusters } from '../../sharing/adoption/found-on-host.ts';

export interface HostNodesDeps {
  readonly store: FleetStore;
  readonly hosts: Pick<HostRegistry, 'get'>;
  readonly port: HostReader;
}

/** A node that the store does not list on its host: this console has not adopted its cluster, or is outdated. */
export interface UnlistedNode {
  readonly nodeId: string;
  /** Such as "node-2 of orders". */
  readonly title: string;
  readonly host: string;
  /** Missing: the node's configuration cannot be read. */
  readonly cluster: Pick<StoredMember, 'clusterId' | 'name'> | undefined;
  /** The agent of the node's own release. null: the node's files name no release. */
  readonly agent: AgentTarget | null;
}

export interface HostNodes {
  readonly host: string;
  readonly members: readonly StoredMember[];
  readonly unlisted: readonly UnlistedNode[];
  /** Why the host could not be asked. null: it has answered. */
  readonly unasked: FailureError | null;
  /** The host has nodes in `system` mode that this console neither knows nor can read. `unasked` says why. */
  readonly hasHidden: boolean;
}

/** Checks both installation modes on the host. Throws FailureError `notFound`, and the reason of `signal`. */
export async function nodesOnHost(
  { store, hosts, port }: HostNodesDeps,
  hostId: string,
  signal = new AbortController().signal,
): Promise<HostNodes> {
  const host = hosts.get(hostId);
  const found: UnlistedNode[] = [];
  let [unasked, hasSystem]: [FailureError | null, boolean] = [null, false];
  try {
    const { home } = host.facts ?? (await port.gather(hostId, signal)).facts;
    const inspect = async (place: InstallMode) => {
      const input = { place: hostPaths(place, home), withKeys: false };
      const { nodes } = await port.read(findClusters, input, { login: loginForInstallMode({ place }, host), signal });
      found.push(...nodes.map((node) => unlistedNode(node, host, place)));
    };
    await inspect('home');
    hasSystem = await port.read(hasFolderScript, hostPaths('system').nodesDir, {
      login: { hostId, asRoot: false },
      signal,
    });
    if (hasSystem) await inspect('system');
  } catch (error) {
    signal.throwIfAborted();
    unasked = new FailureError(failureOf(error), { cause: error });
  }
  const members = store.listMembersOnHost(hostId);
  const knowsSystem = members.some(({ clusterId }) => store.getCluster(clusterId)?.place === 'system');
  return {
    host: host.name,
    members,
    unlisted: found.filter((node) => !members.some(({ nodeId }) => nodeId === node.nodeId)),
    unasked,
    hasHidden: unasked !== null && hasSystem && !knowsSystem,
  };
}

function unlistedNode(node: ScannedNode, host: StoredHost, place: InstallMode): UnlistedNode {
  const { nodeId, config, runtimeVersion, releaseVersion } = node;
  const name = config && [config.joining, ...config.members].find((one) => one?.nodeId === nodeId)?.name;
  return {
    nodeId,
    title: config
      ? `${name ?? nodeId} of ${config.clusterName}`
      : `the node directory ${hostPaths(place, '~').node(nodeId).configDir}`,
    host: host.name,
    cluster: config ? { clusterId: config.clusterId, name: config.clusterName } : undefined,
    agent: runtimeVersion && releaseVersion ? agentTarget(host, { runtimeVersion, releaseVersion, place }) : null,
  };
}

export const nodeTitlesOf = (nodes: readonly UnlistedNode[]): string => formatList(nodes.map(({ title }) => title));

export function adviceAboutUnlistedNode({ host, cluster }: UnlistedNode): Advice {
  if (cluster === undefined)
    return `Its configuration cannot be read. If the node belongs to no cluster any more, move that directory away on ${host}.`;
  return advice('Adopt the cluster to see its nodes.', adoptRemedyFor({ host, cluster }));
}

export function adoptRemedyFor({ host, cluster }: Pick<UnlistedNode, 'host' | 'cluster'>): Remedy {
  return { kind: 'adoptCluster', host, cluster: cluster?.name };
}

/**
 * Returns warnings if the host has nodes that this console does not know, or could not be asked. Empty if the host's
 * answer matches the fleet store.
 */
export function describeHostNodes({ host, unlisted, unasked }: HostNodes): string[] {
  const memory = (why: FailureError) =>
    `${host} could not be asked which nodes it has, so this answer is from this console's memory. ${asSentence(why.failure.message)}`;
  return [
    ...(unlisted.length > 0 ? [`${host} has ${nodeTitlesOf(unlisted)}, which this console does not know about.`] : []),
    ...(unasked === null ? [] : [memory(unasked)]),
  ];
}

/** The error for a host that has nodes which this console cannot read. null: no such node is known. */
export function hiddenNodesError({ host, unasked, hasHidden }: HostNodes): FailureError | null {
  if (unasked === null || !hasHidden) return null;
  const message = `${host} has nodes in the system installation mode, and it is unknown whether their clusters can spare them. ${unasked.failure.message}`;
  return new FailureError({ ...unasked.failure, message }, { cause: unasked });
}
