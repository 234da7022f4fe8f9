/** Decides whether a node stalls for lack of CPU time or of memory, from the recorder's samples of that node. */
import type { UntimedSample } from '../../contract/calls/recording.ts';
import { FULL_CGROUP_RATIO, FULL_MEMORY_RATIO, LONG_EVENT_LOOP_PAUSE_MS } from '../../contract/common/conditions.ts';

export const causeOfShortage = { cpu: 'cpuStarved', memory: 'memoryPressure' } as const;

/** A process is starved if it cannot run for this share of the time. */
const STARVED_RATIO = 0.4;
/** Caps the span by which a sample is judged, so a ten-second sample counts if the node was starved for half of it. */
const JUDGED_MS = 5000;
/** An episode counts once the node has been denied this much CPU time. */
const MIN_DENIED_MS = 1200;
/** A single good second does not end an episode. */
export const MAX_UNSTARVED_MS = 1500;
/** The kernel counts only part of a stall as waiting for memory, and the rest as waiting for the disk or a CPU. */
const MEMORY_WAIT_RATIO = 0.2;
export const BETWEEN_MEMORY_STALLS_MS = 5000;

/** The node's thread waits for a CPU, perhaps without being late. That shows a busy host, but is not yet a shortage. */
export const waitsForCpu = ({ cpuWaitMs, spanMs }: Pick<UntimedSample, 'cpuWaitMs' | 'spanMs'>) =>
  (cpuWaitMs ?? 0) >= STARVED_RATIO * spanMs;

/**
 * The kernel does not count every wait, such as for a hypervisor. So any delay that is not explained by work or by a
 * single pause counts too.
 */
export function deniedCpuMs({ lateMs, cpuWaitMs, cpuRunMs, longestPauseMs }: UntimedSample): number | null {
  if (lateMs === null || cpuRunMs === null) return null;
  return Math.max(Math.min(cpuWaitMs ?? 0, lateMs), lateMs - cpuRunMs - (longestPauseMs ?? 0));
}

export class CpuShortageDetector {
  #deniedMs = 0;
  #unstarvedMs = 0;

  get isShort(): boolean {
    return this.#deniedMs >= MIN_DENIED_MS;
  }

  /** Call it for each sample, in order. Returns whether the node was starved in this sample. */
  take(sample: UntimedSample): boolean {
    const deniedMs = deniedCpuMs(sample) ?? 0;
    const isStarved = deniedMs >= Math.min(sample.spanMs, JUDGED_MS) * STARVED_RATIO;
    this.#unstarvedMs = isStarved ? 0 : this.#unstarvedMs + sample.spanMs;
    if (isStarved) this.#deniedMs += deniedMs;
    else if (this.#unstarvedMs > MAX_UNSTARVED_MS) this.#deniedMs = 0;
    return isStarved;
  }
}

export const isCgroupFull = ({ cgroupMemoryRatio }: UntimedSample) => (cgroupMemoryRatio ?? 0) >= FULL_CGROUP_RATIO;
export const isMemoryFull = (sample: UntimedSample) =>
  isCgroupFull(sample) || (sample.memoryUsedRatio ?? 0) >= FULL_MEMORY_RATIO;

/** The time spent waiting for memory between two samples. 0: unknown, or too short to explain a stall. */
export function memoryWaitBetween(before: UntimedSample | undefined, after: UntimedSample, elapsedMs: number): number {
  const waitedMs = (after.memoryWaitTotalMs ?? 0) - (before?.memoryWaitTotalMs ?? Infinity);
  return waitedMs >= elapsedMs * MEMORY_WAIT_RATIO ? waitedMs : 0;
}

export class MemoryShortageDetector {
  #before: UntimedSample | undefined;
  #sinceStallMs = Infinity;

  get isShort(): boolean {
    return this.#sinceStallMs <= BETWEEN_MEMORY_STALLS_MS;
  }

  /** Call it for each sample, in order. Returns whether the node stalled for lack of memory in this sample. */
  take(sample: UntimedSample, elapsedMs = sample.spanMs): boolean {
    const { longestPauseMs, lateMs, spanMs } = sample;
    const before = this.#before;
    this.#before = sample;
    const isStalled = (longestPauseMs ?? 0) >= LONG_EVENT_LOOP_PAUSE_MS || (lateMs ?? 0) >= spanMs * STARVED_RATIO;
    // A sample is taken after its stall, when the memory may be free again.
    const wasFull = isMemoryFull(sample) || (before !== undefined && isMemoryFull(before));
    const isForMemory = isStalled && (wasFull || memoryWaitBetween(before, sample, elapsedMs) > 0);
    this.#sinceStallMs = isForMemory ? 0 : this.#sinceStallMs + spanMs;
    return isForMemory;
  }
}
