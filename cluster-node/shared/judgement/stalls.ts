/** Decides what a node waits for: its disk, a CPU, memory or a quorum. Live and recorded evidence both use these tests. */
import type { ClientFinding } from '../contract/clients/client-service.ts';
import { LONG_SYNC_MS, MAX_CPU_WAITS_PER_SYNC, SLOW_SYNC_MS } from '../contract/common/conditions.ts';
import { isDiskToBlame } from './detectors/slow-disk.ts';
import type { ClusterSituation } from './condition.ts';
import type { HealthEvidence, NodeEvidence } from './evidence.ts';

/** After a stall of this length, even a well-behaved client may have many pending requests. */
export const BACKLOG_AFTER_STALL_MS = 1000;

/**
 * Whether disks cause the clients' failure. An overload can itself slow a disk down, so only a hanging disk explains an
 * overload.
 */
export function isDueToDisks({ kind, memberSlots }: ClientFinding, { nodes }: HealthEvidence): boolean {
  if (kind !== 'unanswered' && kind !== 'overloaded') return false;
  const waits = (node: NodeEvidence) =>
    node.isDiskHanging || (kind === 'unanswered' && (node.slowSyncMs ?? 0) >= LONG_SYNC_MS && slowSyncCauseOf(node));
  return memberSlots.every((slot) => nodes.some((node) => node.memberSlot === slot && waits(node)));
}

/** Whether the cluster is committing. Otherwise the disks are idle, and an idle disk is not known to be healthy. */
export const isClusterCommitting = ({ quorum, clients }: ClusterSituation) =>
  quorum.hasQuorum === true && clients.state !== 'stopped';

/** A node times its own syncs, so they appear slow while its process cannot run. */
export const pausesExplainSyncs = (medianMs: number, pauseMs: number) => medianMs <= pauseMs * MAX_CPU_WAITS_PER_SYNC;

/** null: the syncs are not slow, or only pauses of an unknown cause make them so. */
export function slowSyncCauseOf({ shortage, slowSyncMs, pauseMs = 0 }: NodeEvidence): 'shortage' | 'disk' | null {
  if (slowSyncMs === undefined) return null;
  if (shortage !== undefined && pausesExplainSyncs(slowSyncMs, pauseMs)) return 'shortage';
  return isDiskToBlame(slowSyncMs, pauseMs) ? 'disk' : null;
}

/** A pause of the node does not count, because a client's costly request may have caused it. */
export function requestBacklogMs(waitMs: number, pauseMs: number): number {
  return waitMs - pauseMs >= BACKLOG_AFTER_STALL_MS ? waitMs - pauseMs : 0;
}

/** What requests may wait for at a node. The status measures it live, and explanations read it from flight records. */
export interface RequestWaits {
  readonly medianSyncMs: number;
  readonly isSyncStalled: boolean;
  readonly areCommitsStalled: boolean;
}

/** Whether requests accumulate at a node through no fault of their clients. `all` includes that node. */
export function hasRequestBacklog(own: RequestWaits, all: readonly RequestWaits[]): boolean {
  const waitsForDisk = (one: RequestWaits) => one.isSyncStalled || one.medianSyncMs >= SLOW_SYNC_MS;
  return (
    waitsForDisk(own) ||
    2 * all.filter(waitsForDisk).length >= all.length ||
    all.some(({ areCommitsStalled }) => areCommitsStalled)
  );
}
