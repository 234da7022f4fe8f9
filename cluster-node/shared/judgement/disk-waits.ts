/** Finds the client failures that the disks of the failing nodes account for. */
import type { ClientFinding } from '../contract/clients/client-service.ts';
import { LONG_SYNC_MS } from '../contract/common/conditions.ts';
import type { Evidence, NodeEvidence } from './evidence.ts';

/** An overload can slow a disk down, so only a hanging disk counts as its cause. */
export function isDueToDisks({ kind, memberSlots }: ClientFinding, { nodes }: Evidence): boolean {
  if (kind !== 'unanswered' && kind !== 'overloaded') return false;
  const waits = ({ isDiskHanging, slowSyncMs = 0 }: NodeEvidence) =>
    isDiskHanging || (kind === 'unanswered' && slowSyncMs >= LONG_SYNC_MS);
  return memberSlots.every((slot) => nodes.some((node) => node.memberSlot === slot && waits(node)));
}
