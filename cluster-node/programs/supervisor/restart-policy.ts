/**
 * Decides when to restart a node that exited by itself. The first restart is immediate, because after a crash every
 * millisecond counts; then the delays double. The supervisor never gives up, because external causes (no memory, no
 * disk space, a port in use) are temporary and a cluster must heal by itself. Only a node whose exit code says that a
 * restart cannot help is left down.
 */
import { formatDuration } from '../../shared/contract/common/wording.ts';
import {
  exitReasonOf,
  isFatalSignal,
  nodeExitCodes,
  noRestartExitCodes,
} from '../../shared/contract/common/exit-codes.ts';

/** A run shorter than this counts as a fast exit. */
const FAST_EXIT_MS = 10_000;
/** After this many consecutive fast exits the node counts as failing, not as recovering from a crash. */
const FAILING_FROM = 6;
const FIRST_PAUSE_MS = 200;
const LONGEST_PAUSE_MS = 30_000;

export interface NodeExit {
  readonly code: number | null;
  readonly signal: string | null;
  /** The kernel counted an out-of-memory kill at the time of the exit. */
  readonly isOutOfMemory?: boolean;
  readonly livedMs: number;
  /** The operator asked for this exit: it says nothing about the node's health. */
  readonly onRequest: boolean;
}

export type RestartDecision =
  | {
      readonly kind: 'restart';
      readonly afterMs: number;
      readonly fastExits: number;
      readonly isFailing: boolean;
      readonly why: string;
    }
  | { readonly kind: 'giveUp'; readonly why: string };

/** The text that follows the description of an exit after which the node is left down. */
export function describeNoRestartReason(code: number): string {
  return code === nodeExitCodes.invariantViolated
    ? ' and stays down until an operator starts it'
    : ', which means that a restart cannot help';
}

/** `fastExits` is how many consecutive runs before this one were fast exits. */
export function decideRestart(fastExits: number, exit: NodeExit): RestartDecision {
  const why = describeExit(exit);
  if (exit.onRequest) return { kind: 'restart', afterMs: 0, fastExits: 0, isFailing: false, why };
  if (exit.code !== null && noRestartExitCodes.has(exit.code))
    return { kind: 'giveUp', why: why + describeNoRestartReason(exit.code) };
  if (exit.livedMs >= FAST_EXIT_MS) return { kind: 'restart', afterMs: 0, fastExits: 0, isFailing: false, why };
  return restartAfterFastExit(fastExits + 1, why);
}

/** `inARow` includes this exit; `why` says how the process ended or why it could not be started. */
export function restartAfterFastExit(inARow: number, why: string): RestartDecision {
  const afterMs = inARow === 1 ? 0 : Math.min(FIRST_PAUSE_MS * 2 ** (inARow - 2), LONGEST_PAUSE_MS);
  const isFailing = inARow >= FAILING_FROM;
  const within = `within ${formatDuration(FAST_EXIT_MS)} of its start`;
  const failing = `; it has failed ${within} ${inARow} times in a row and will be started again in ${formatDuration(afterMs)}`;
  return { kind: 'restart', afterMs, fastExits: inARow, isFailing, why: isFailing ? why + failing : why };
}

export function describeExit(exit: Pick<NodeExit, 'code' | 'signal' | 'isOutOfMemory'>): string {
  if (exit.isOutOfMemory) return 'the node died when the kernel killed a process for lack of memory';
  if (exit.signal !== null)
    return `the node ${isFatalSignal(exit.signal) ? 'crashed with' : 'was terminated by'} ${exit.signal}`;
  if (exit.code === null) return 'the node exited for an unknown reason';
  // The exit code's name says what is wrong even if a full disk lost the log.
  const name = exitReasonOf(exit);
  return `the node exited with code ${exit.code}${name === 'unknown' ? '' : ` (${name})`}`;
}

/** A process that has run for longer than this no longer counts as just another failing attempt. */
export const MAX_RESTART_ATTEMPT_MS = 6_000;
