/** Adjusts V8 to a node's workload. Measure any change with `npm run bench -- etcd`. */
import { executionAsyncResource } from 'node:async_hooks';
import { setFlagsFromString } from 'node:v8';
import type { UntimedSample } from '../../shared/contract/calls/recording.ts';
import { waitsForCpu } from '../../shared/judgement/detectors/shortage.ts';
import { saveCodeCache } from './compiled-code.ts';

/**
 * V8's quick compiler (Maglev) starts early, so that a node that has just started, or has just begun to lead, soon runs
 * compiled code. This is set after the start, because compiling code that runs only once does not pay. The threshold of
 * the expensive compiler (TurboFan) is a compromise. A lower one slows the first 10,000 writes. With a higher one, such
 * as the default of 3000, the code that runs once per batch is still being compiled after 20,000 writes.
 */
const COMPILE_THRESHOLDS = [
  '--invocation-count-for-maglev=100',
  '--invocation-count-for-turbofan=1800',
  '--minimum-invocations-after-ic-update=100',
];
/**
 * These optimization passes take a large share of the compilers' time on a new node, and do not measurably speed up
 * writes. Each flag skips a whole pass, so it can be set while a compilation is running.
 */
const SKIPPED_PASSES = [
  '--no-turbo-load-elimination',
  '--no-turbo-store-elimination',
  '--no-turbo-escape',
  '--no-turbo-move-optimization',
  '--no-turbo-loop-peeling',
  '--no-turboshaft-loop-unrolling',
  '--no-maglev-loop-peeling',
];
/**
 * Runs a full collection when heap and buffers together have grown to four times the heap. By default V8 often allows
 * much less growth. A node's heap is small compared with what passes through its buffers, so under load V8 would
 * collect twice a second.
 */
const RARE_FULL_COLLECTIONS = '--heap-growing-percent=300';
/** Once a flag changes, V8 rejects Node's precompiled code. This delay lets the log's thread load first. */
const LOADED_AFTER_MS = 1000;

/**
 * Holds one entry of the `process.nextTick` queue. If a full collection finds none, V8 discards their hidden class, and
 * then builds every later entry on a slow path. Each socket write creates such an entry.
 */
const retainedTicks: object[] = [];

/** Call this when the process starts. */
export function tuneV8Heap(): void {
  process.nextTick(() => retainedTicks.push(executionAsyncResource()));
  setTimeout(() => setFlags([RARE_FULL_COLLECTIONS]), LOADED_AFTER_MS).unref();
}

/** Call this when the node has started. */
export function tuneV8Compilers(): void {
  setFlags([...COMPILE_THRESHOLDS, ...SKIPPED_PASSES]);
}

/** A node that waits for a CPU and gets less than this share of a core cannot afford TurboFan. */
const MIN_CPU_RATIO_FOR_TURBOFAN = 0.1;
/** The node waits less once TurboFan has paused, which must not end the pause at once. */
const PAUSE_MS = 30_000;

/**
 * Pauses TurboFan on a starved host. Its threads use the node's share of the CPUs, so every millisecond that they run
 * delays requests by many milliseconds. Returns the function that takes each sample; `nowMs` is monotonic.
 */
export function createCompilerPacer(set = (flag: string) => setFlags([flag])) {
  let pausedUntilMs = 0;
  let isPaused = false;
  return (sample: Pick<UntimedSample, 'cpuRunMs' | 'cpuWaitMs' | 'spanMs'>, nowMs: number): void => {
    if ((sample.cpuRunMs ?? Infinity) >= MIN_CPU_RATIO_FOR_TURBOFAN * sample.spanMs) pausedUntilMs = 0;
    else if (waitsForCpu(sample)) pausedUntilMs = nowMs + PAUSE_MS;
    if (isPaused === nowMs < pausedUntilMs) return;
    isPaused = !isPaused;
    // Unlike `--no-turbofan`, this leaves no trace in the code that is compiled meanwhile.
    set(isPaused ? '--battery-saver-mode' : '--no-battery-saver-mode');
  };
}

function setFlags(flags: readonly string[]): void {
  void saveCodeCache();
  for (const flag of flags) setFlagsFromString(flag);
}
