import type { ClusterView } from '../../../electron/contract/model/model.ts';

/** The name of the node with this member slot. 0 gives "none". */
export function nodeNameOf(cluster: Pick<ClusterView, 'nodes'>, memberSlot: number): string {
  if (memberSlot === 0) return 'none';
  return cluster.nodes.find((node) => node.memberSlot === memberSlot)?.name ?? `member ${memberSlot}`;
}
