/**
 * Decides how quickly compacted versions are freed. They count against the quota until then, so a node that has just
 * replayed or caught up on an old compaction could refuse puts although the database has long been small.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { FULL_QUOTA_RATIO } from '../../shared/contract/common/conditions.ts';
import type { KeyValueMachine } from '../../kv/machine.ts';
import type { MemoryMonitor } from '../telemetry/memory-monitor.ts';

/** Takes a few percent of the time, so removing compacted versions delays nothing noticeably. */
const VERSIONS_PER_MS = 100;
/** Above the quota, accepting puts again matters more than latency. */
const URGENT_VERSIONS_PER_MS = 1000;
const VERSIONS_PER_SLICE = 10_000;
/** Freeing a smaller state is not worth a restart. */
const MIN_FREED_BYTES = 16 * 2 ** 20;

export function isNearQuota(machine: KeyValueMachine, memory: MemoryMonitor, nowMs: number): boolean {
  return memory.usedRatio(machine.held, nowMs) >= FULL_QUOTA_RATIO;
}

/** Whether the state of a snapshot of this size can be built beside the machine. */
export function hasRoomForSecondState(machine: KeyValueMachine, memory: MemoryMonitor, fileBytes: number): boolean {
  const { held, storedBytes } = machine;
  if (held.totalBytes < MIN_FREED_BYTES) return true;
  // Indexes make a state larger than its snapshot, but not more than twice as large.
  const expectedBytes = fileBytes * Math.min(2, Math.max(1, held.totalBytes / storedBytes));
  return held.totalBytes + expectedBytes <= memory.room(held, performance.now()).spareBytes;
}

/** Call this before the node serves clients. It does not delay a node that is well below its quota. */
export async function reclaimMemoryAtStart(
  machine: KeyValueMachine,
  memory: MemoryMonitor,
  nowMs: number,
): Promise<void> {
  while (isNearQuota(machine, memory, nowMs) && machine.sweep(VERSIONS_PER_SLICE)) await nextTurn();
}

/** Does the work of one tick, then checks the quota. Returns true while there is more to free. */
export function reclaimMemoryOnTick(
  machine: KeyValueMachine,
  memory: MemoryMonitor,
  nowMs: number,
  tickMs: number,
): boolean {
  const isUrgent = memory.isShort || memory.usedRatio(machine.held, nowMs) > 1;
  const hasMore = machine.sweep(tickMs * (isUrgent ? URGENT_VERSIONS_PER_MS : VERSIONS_PER_MS));
  memory.poll(machine.held, nowMs);
  return hasMore;
}
