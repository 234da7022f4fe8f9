/** Exit codes of `synod-node run`, so that its service manager can tell whether a restart helps. */
import * as z from 'zod';

export const nodeExitCodes = {
  /** Stopped on request. */
  stopped: 0,
  /** An unexpected error: safe to start again. */
  crashed: 1,
  /** A usage error or a configuration that does not parse: starting again does not help. */
  badConfig: 2,
  /** A port or address is unavailable. */
  portUnavailable: 3,
  /** Another process uses the data folder. */
  dataLocked: 4,
  /** The data folder has lost files, is damaged or is another node's: starting again does not help. */
  dataRefused: 5,
  /** A write or sync of the log failed: start again once, so that the log is read and checked again. */
  diskFailed: 6,
  /** No space for the first segment of the log. */
  diskFull: 7,
  /** The log's disk failed a second time soon after the first: left down until someone has checked the disk. */
  diskStoodDown: 8,
  /** The node's state differed from the majority's: a restart rebuilds it. */
  stateDiverged: 9,
  /**
   * The disk changed a decided entry that a peer needs: starting again rereads the log and repairs it from the peers.
   */
  entryDamaged: 10,
  /** The file system of the data folder is read-only. The node comes back once it can be written. */
  diskReadOnly: 11,
  /** The process or the host had no file descriptor left. */
  outOfDescriptors: 12,
  /** A key or certificate file is missing or may not be read. The node comes back once it can be read. */
  keyUnreadable: 13,
  /** The cluster went on without this node, in a later generation: it must never serve again. */
  superseded: 14,
  /** The data's owner or mode denies the node access. The node comes back once it has access. */
  accessDenied: 15,
  /** A bug or damaged memory broke a safety rule. The node stays down, so that it does not vote again unnoticed. */
  invariantViolated: 16,
  /** A peer's snapshot does not fit into memory beside the old state. The next start loads it. */
  snapshotStored: 17,
} as const;
export type NodeExitCode = (typeof nodeExitCodes)[keyof typeof nodeExitCodes];

type OwnExit = keyof typeof nodeExitCodes;
const ownExits = Object.keys(nodeExitCodes) as OwnExit[];

/** How a run ended: the name of its exit code, or what the service manager saw. */
export const exitReasonSchema = z
  .enum([
    ...ownExits,
    'signal',
    'fatalSignal',
    'watchdog',
    'outOfMemory',
    'timeout',
    'startLimit',
    'notStarted',
    'unknown',
  ])
  .catch('unknown');
export type ExitReason = z.infer<typeof exitReasonSchema>;

/** A process raises these itself, or the kernel does for what the process did. Any other signal has a sender. */
const FATAL_SIGNALS = new Set(['SIGSEGV', 'SIGTRAP', 'SIGABRT', 'SIGILL', 'SIGBUS', 'SIGFPE', 'SIGSYS']);
export const isFatalSignal = (signal: string) => FATAL_SIGNALS.has(signal);

export function exitReasonOf({ code, signal }: { code: number | null; signal: string | null }): ExitReason {
  if (signal !== null) return isFatalSignal(signal) ? 'fatalSignal' : 'signal';
  return ownExits.find((name) => nodeExitCodes[name] === code) ?? 'unknown';
}

/** Exit codes after which an automatic restart is useless or unsafe, so the supervisor or systemd leaves the node down. */
export const noRestartExitCodes: ReadonlySet<number> = new Set([
  nodeExitCodes.badConfig,
  nodeExitCodes.dataRefused,
  nodeExitCodes.diskStoodDown,
  nodeExitCodes.superseded,
  nodeExitCodes.invariantViolated,
]);
