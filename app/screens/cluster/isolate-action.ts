import { faultTtlSetting } from '../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import type { Action } from '../../../electron/contract/changes/actions.ts';
import type { ClusterView, NodeView } from '../../../electron/contract/model/model.ts';
import { isolateMember } from '../../../electron/shared/partitions.ts';

export function isolateAction(node: NodeView, { clusterId, nodes }: ClusterView): Action {
  const slots = nodes.map(({ memberSlot }) => memberSlot);
  return { kind: 'partition', clusterId, links: isolateMember(node.memberSlot, slots), ttlMs: faultTtlSetting.usual };
}
