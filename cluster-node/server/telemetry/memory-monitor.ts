/**
 * Compares the memory of the store with its quota. Every node holds every version of every key until the history is
 * compacted. Without a quota all nodes would run out of memory at the same slot, and again at each start. So puts are
 * refused while there is still enough memory to compact, to delete, and to restart.
 */
import { getHeapStatistics } from 'node:v8';
import {
  MAX_DATABASE_MEMORY_RATIO,
  maxDatabaseBytes,
  type MemoryRoom,
} from '../../shared/contract/cluster/store-memory.ts';
import { formatBytes } from '../../shared/contract/common/wording.ts';
import type { StoreMemoryUsage } from '../../kv/memory-usage.ts';
import { MemoryReleaser } from '../process/memory-return.ts';
import { type HostMemory, readHostMemory } from './host-memory.ts';
import type { VoterLimit } from './voter-memory.ts';

const MIB = 2 ** 20;
/** Part of V8's heap limit that is reserved for short-lived objects (Node 26). */
const YOUNG_BYTES = 96 * MIB;
/** Heap that a node needs besides its store. */
const OWN_HEAP_BYTES = 64 * MIB;
/** Puts are accepted again below this share of the quota. */
const ENOUGH_RATIO = 0.93;
/** What the host can spare changes every second. Far below the quota, a change of less than this share is not reported. */
const STEADY_RATIO = 0.15;
/** If keys take less than this share of the heap, they are too few to predict the size at which the heap will be full. */
const TELLING_RATIO = 0.01;
/** An idle node polls about once a second, and each of those polls must read the limits. */
const READ_LIMITS_MS = 850;
const REPEAT_ALARM_MS = 1000;

export interface MemoryLimits extends HostMemory {
  readonly heapBytes: number;
}

export interface MemoryMonitorOptions {
  /** The operator's quota, if there is one. */
  readonly quotaBytes: number | undefined;
  /** The lowest limit of the other voters. */
  readonly voterLimit?: () => VoterLimit | null;
  /** Called with a sentence when memory becomes short, every second while it is, and when there is enough again. */
  readonly onChange: (isShort: boolean, text: string) => void;
}

type HeldBytes = Pick<StoreMemoryUsage, 'heapBytes' | 'totalBytes'>;

export class MemoryMonitor {
  isShort = false;
  /** The lowest of the operator's quota, what each voter's host can spare, and the size at which keys fill the heap. */
  quotaBytes: number | null = null;
  /** Whose memory sets `quotaBytes`. null: the operator has set it. */
  limitedBy: VoterLimit['memberSlot'] | 'self' | null = null;
  readonly #options: MemoryMonitorOptions;
  readonly #readLimits: () => MemoryLimits;
  readonly #unused: MemoryReleaser | null;
  #reportedAtMs = 0;
  #known: { readonly limits: MemoryLimits; readonly atMs: number } | null = null;

  /** Without `readLimits` it watches this process, and also returns its unused memory. */
  constructor(options: MemoryMonitorOptions, readLimits?: () => MemoryLimits) {
    this.#options = options;
    this.#readLimits = readLimits ?? limitsOfProcess;
    this.#unused = readLimits ? null : new MemoryReleaser();
  }

  get cgroupRatio(): number | null {
    return this.#known?.limits.cgroupRatio ?? null;
  }

  /** Call this every second, and after the store has changed; `nowMs` is monotonic. */
  poll(
    held: Pick<StoreMemoryUsage, 'keys' | 'versions' | 'heapBytes' | 'totalBytes'> &
      Partial<Pick<StoreMemoryUsage, 'leases' | 'leaseBytes'>>,
    nowMs: number,
  ): void {
    this.#unused?.poll(held.totalBytes, nowMs);
    const { machineBytes, takenBytes } = this.#limitsAt(nowMs);
    const { onChange } = this.#options;
    const { quota, chosen, ofHost, voter } = this.#quotaFor(held, nowMs);
    const estimate = Math.min(chosen, this.room(held, nowMs).spareBytes, voter?.bytes ?? Infinity);
    this.limitedBy = estimate === chosen ? null : estimate === voter?.bytes ? voter.memberSlot : 'self';
    const isMoved = Math.abs((this.quotaBytes ?? 0) - estimate) > STEADY_RATIO * estimate;
    if (isMoved || estimate === chosen || held.totalBytes >= estimate / 2) this.quotaBytes = Math.floor(estimate);
    const isShort = held.totalBytes > quota * (this.isShort ? ENOUGH_RATIO : 1);
    if (isShort === this.isShort && (!isShort || nowMs - this.#reportedAtMs < REPEAT_ALARM_MS)) return;
    this.#reportedAtMs = nowMs;
    this.isShort = isShort;
    if (!isShort) return onChange(false, 'the data fits within the quota again');
    const cause =
      quota === chosen
        ? `The cluster's quota is ${formatBytes(quota)}; it can be raised`
        : quota === ofHost
          ? `The host can spare ${formatBytes(quota)}: it allows ${formatBytes(machineBytes)}, and other processes use ${formatBytes(takenBytes)}`
          : quota === voter?.bytes
            ? `Every voter must hold the database, and the host of ${voter.name} can spare ${formatBytes(quota)}`
            : 'Keys and leases fill the JavaScript heap';
    const { keys, versions, leases, leaseBytes = 0 } = held;
    const hasManyLeases = leaseBytes > held.totalBytes / 4;
    const content = `${hasManyLeases ? `${leases} leases of ${formatBytes(leaseBytes)} and ` : ''}${versions} versions of ${keys} keys`;
    const remedy = hasManyLeases
      ? 'Revoke the leases that are not needed'
      : 'Delete unneeded keys, then compact the history (etcdctl compaction REVISION)';
    const problem = quota === chosen ? 'the quota is reached' : 'memory is short';
    onChange(true, `${problem}: this node holds ${content}, and puts are refused. ${cause}. ${remedy}`);
  }

  /** The share of the quota that the store uses. Unlike `poll`, it raises no alarm. */
  usedRatio(held: StoreMemoryUsage, nowMs: number): number {
    return held.totalBytes / this.#quotaFor(held, nowMs).quota;
  }

  /** How large a store this node can hold, whatever the quota. */
  room(held: HeldBytes, nowMs: number): MemoryRoom {
    const { heapBytes, machineBytes, takenBytes } = this.#limitsAt(nowMs);
    const ofHeap = held.heapBytes < TELLING_RATIO * heapBytes ? Infinity : heapQuota(held, heapBytes);
    return {
      spareBytes: Math.min(ofHeap, maxDatabaseBytes(machineBytes, takenBytes)),
      capacityBytes: Math.min(ofHeap, maxDatabaseBytes(machineBytes)),
    };
  }

  #quotaFor(held: HeldBytes, nowMs: number) {
    const { heapBytes, machineBytes, takenBytes } = this.#limitsAt(nowMs);
    const { quotaBytes: chosen = Number.POSITIVE_INFINITY, voterLimit } = this.#options;
    const ofHost = maxDatabaseBytes(machineBytes, takenBytes);
    const ofHeap = held.heapBytes === 0 ? ofHost : heapQuota(held, heapBytes);
    const voter = voterLimit?.();
    return { quota: Math.min(chosen, ofHost, ofHeap, voter?.bytes ?? Infinity), chosen, ofHost, voter };
  }

  #limitsAt(nowMs: number): MemoryLimits {
    if (this.#known === null || nowMs - this.#known.atMs >= READ_LIMITS_MS)
      this.#known = { limits: this.#readLimits(), atMs: nowMs };
    return this.#known.limits;
  }
}

function heapQuota(held: HeldBytes, heapBytes: number): number {
  return (held.totalBytes / held.heapBytes) * MAX_DATABASE_MEMORY_RATIO * heapBytes;
}

function limitsOfProcess(): MemoryLimits {
  const { heap_size_limit: limit } = getHeapStatistics();
  return { heapBytes: Math.max(limit - YOUNG_BYTES - OWN_HEAP_BYTES, limit / 8), ...readHostMemory() };
}
