/** Operators assume that a removed host is empty, so nodes that this console does not know require confirmation. */
import type { HostRemovalPreview } from '../../../../contract/hosts/host-removal.ts';
import { type HostNodesDeps, nodesOnHost, describeHostNodes } from './host-nodes.ts';

export async function previewHostRemoval(deps: HostNodesDeps, hostId: string): Promise<HostRemovalPreview> {
  const found = await nodesOnHost(deps, hostId);
  // If the fleet lists one machine twice, each entry also finds the other's nodes. Ignore those: they stay in the fleet.
  const unlisted = found.unlisted.filter(({ nodeId }) => deps.store.getMember(nodeId) === null);
  return {
    unlisted: [
      ...unlisted.map(({ title }) => title),
      ...(found.hasHidden ? ['nodes in the system installation mode'] : []),
    ],
    isFromMemory: found.unasked !== null,
    warnings: [
      ...(found.hasHidden ? [`${found.host} has nodes in the system installation mode.`] : []),
      ...describeHostNodes({ ...found, unlisted }),
    ],
  };
}
