/** Permanently stops a node of an earlier generation and keeps its data, once a newer generation has served. */
import type { NodeSample } from '../../../../../cluster-node/shared/contract/calls/sample.ts';
import { generationOf, type StoredCluster, type StoredMember } from '../../../state/store/records.ts';
import { type RemoteReadOptions, connectToNodeHost } from '../data-folders/read-folder.ts';
import type { ProvisioningDeps } from '../../install/cluster/rollout.ts';
import { fenceNodeData, runOnNode } from './fence.ts';

export interface OutdatedNode {
  readonly cluster: StoredCluster;
  readonly member: StoredMember;
  /** The number of the generation that has replaced the node's. */
  readonly generation: number;
}

/** `generation` is the newest that has served. A later, unserved generation may still need the node's data. Pure. */
export function isNodeGenerationOutdated(
  { cluster, member, generation }: OutdatedNode,
  sample: Pick<NodeSample, 'generation'> | null,
): boolean {
  if (generation === 1 || generation < generationOf(cluster)) return false;
  return member.former?.hasStoodDown === false || (sample !== null && (sample.generation ?? 1) < generation);
}

/**
 * Only a node of an earlier generation is `stopped`. Any other node is `current` if it is a member, or a `rival` if it
 * is a former member, to which another console must have given that generation.
 */
export type FenceResult = 'stopped' | 'current' | 'rival';

/** Can be repeated. Throws SshError, FailureError. */
export async function fenceOutdatedNode(
  deps: ProvisioningDeps,
  outdated: OutdatedNode,
  reading: RemoteReadOptions,
): Promise<FenceResult> {
  const { cluster, generation } = outdated;
  const on = await connectToNodeHost(deps, outdated, reading.signal);
  const input = { node: on, generationId: `${cluster.clusterId}/${generation}/0`, fence: null, onlyBelow: generation };
  const what = `stop ${on.member.name} permanently`;
  const hasStoodDown = await runOnNode(deps, { script: fenceNodeData, input }, { ...reading, on, what });
  const member = deps.store.getMember(on.member.nodeId);
  if (member?.former === undefined) return hasStoodDown ? 'stopped' : 'current';
  deps.store.putMember({ ...member, former: hasStoodDown ? { hasStoodDown } : { hasStoodDown, isRival: true } });
  return hasStoodDown ? 'stopped' : 'rival';
}
