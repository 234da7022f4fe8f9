/** Learns of members that an etcd client has added. Nodes cannot put them into the cluster's record, because only a console can sign it. */
import { hasUnrecordedMembers } from '../../../monitoring/status/unmanaged.ts';
import { addressOf } from '../../../state/store/records.ts';
import type { Claim } from '../../record/claim.ts';
import type { ApplyContext } from '../host/context.ts';

/**
 * If it finds changes, takes the claim so that the operation writes the record at its end. Returns whether it found
 * any.
 */
export async function recordUnmanaged(
  { store, nodes }: ApplyContext,
  clusterId: string,
  claim: Claim,
): Promise<boolean> {
  const status = nodes.status(clusterId);
  const witness = status.members.find(({ sample }) => sample?.configuration.configId === status.configId);
  if (witness === undefined || !hasUnrecordedMembers(status)) return false;
  await claim.take();
  const { configuration } = await nodes.agents.call(witness.hostId, 'configuration', { nodeId: witness.nodeId });
  const unmanaged = configuration.members.filter(({ nodeId }) => store.getMember(nodeId) === null).map(addressOf);
  store.putCluster({ ...store.cluster(clusterId), unmanaged });
  return true;
}
