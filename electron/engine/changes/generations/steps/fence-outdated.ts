/** Permanently stops a node that a committed generation has left behind, and keeps its data. */
import type { NodeSample } from '../../../../../cluster-node/shared/contract/calls/sample.ts';
import { failureOf } from '../../../state/failures/failure.ts';
import { isAmong, lineageOf } from '../../../state/store/pure/generation-order.ts';
import { servedState } from '../../../state/store/pure/reseed-states.ts';
import { generationOf, type StoredCluster, type StoredMember } from '../../../state/store/records.ts';
import {
  type ConnectedNode,
  type RemoteReadOptions,
  connectToNodeHost,
  surveyDataFolder,
} from '../data-folders/read-folder.ts';
import type { ProvisioningDeps } from '../../install/cluster/rollout.ts';
import { scanHost } from '../../sharing/adoption/found-on-host.ts';
import { checkHostRecords } from '../../sharing/record/read-host-records.ts';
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
  if (member.former) return !member.former.hasStoodDown || sample !== null;
  return sample !== null && (sample.generation ?? 1) < generation;
}

/** `current`: a member that has the new data. `rival`: a former member in another generation that may have committed. */
export type FenceResult = 'stopped' | 'current' | 'rival';

/** Can be repeated. Throws SshError, FailureError. */
export async function fenceOutdatedNode(
  deps: ProvisioningDeps,
  outdated: OutdatedNode,
  reading: RemoteReadOptions,
): Promise<FenceResult> {
  const on = await connectToNodeHost(deps, outdated, reading.signal);
  const rival = on.member.former && (await findRivalAttempt(deps, on, reading));
  // A node rejects only the fence of a later generation.
  const below = Math.max(outdated.generation, (rival?.number ?? 0) + 1);
  const input = { node: on, generationId: `${on.cluster.clusterId}/${below}/0`, fence: null, onlyBelow: below };
  const at = { ...reading, on, what: `stop ${on.member.name} permanently` };
  const hasStoodDown = !rival?.mayHaveCommitted && (await runOnNode(deps, { script: fenceNodeData, input }, at));
  const member = deps.store.getMember(on.member.nodeId);
  if (member?.former === undefined) return hasStoodDown ? 'stopped' : 'current';
  deps.store.putMember({ ...member, former: { hasStoodDown, ...(rival && { isRival: true }) } });
  return hasStoodDown ? 'stopped' : 'rival';
}

/** null: the node is in none but this cluster's generations. Throws FailureError `behind` if its host knows better. */
async function findRivalAttempt(deps: ProvisioningDeps, on: ConnectedNode, { signal, log }: RemoteReadOptions) {
  const { cluster, member, host } = on;
  const [found] = await scanHost(deps, host, { withKeys: false, place: cluster.place, signal });
  const { generation, seed } = found?.nodes.find(({ nodeId }) => nodeId === member.nodeId)?.config ?? {};
  if (generation === undefined || isAmong(lineageOf(cluster), generation)) return null;
  const { number } = generation;
  if (isAmong(cluster.givenUp ?? [], generation)) return { number, mayHaveCommitted: false };
  try {
    await checkHostRecords(deps, cluster, { signal, log: log ?? null, nodeIds: [member.nodeId] });
  } catch (error) {
    if (failureOf(error).kind === 'twoClusters') return { number, mayHaveCommitted: true };
    throw error;
  }
  const surveys = [await surveyDataFolder(deps, { on, path: on.dataDir }, { signal, log })];
  return { number, mayHaveCommitted: servedState({ hasServed: false, ...(seed && { seed }) }, surveys) !== 'no' };
}
