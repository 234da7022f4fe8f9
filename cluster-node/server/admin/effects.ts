/**
 * What each kind of fault does inside the node. An effect begins when it is called, and returns the function that
 * undoes it.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { FaultOf, NodeFault, NodeFaultLease } from '../../shared/contract/faults/fault.ts';
import { type DiskFaultGate, InjectedDiskError } from '../../storage/disk-gate.ts';
import type { ClientFaultFilter } from '../net/client-filter.ts';
import type { LinkFaultFilter } from '../peer/link-filter.ts';

/** The default period of Linux's `cpu.max`. */
const PERIOD_MS = 100;

/** Holds the faults that outlast this process. */
export interface DowntimeFaultHolder {
  /** Saves the fault's lease for this node's next processes. Throws on failure. */
  arm(lease: NodeFaultLease): void;
  /** Ends this process soon, so that another one is started at once. */
  endProcess(signal: 'SIGTERM' | 'SIGKILL'): void;
}

export interface FaultTargets {
  readonly filter: LinkFaultFilter;
  readonly clients: Pick<ClientFaultFilter, 'add'>;
  readonly gate: DiskFaultGate;
  readonly downtime: DowntimeFaultHolder;
  /** Returns a number in [0, 1). */
  readonly random: () => number;
}

/** An effect's view of its lease. */
interface Grip extends FaultTargets {
  readonly faultId: string;
  readonly ended: AbortSignal;
  readonly remainingMs: () => number;
  /** Notes that the fault has an effect now. False: the deadline has passed, though its timer may be late. */
  readonly bites: () => boolean;
  /** As `bites`, and counts a dropped message. */
  readonly drops: () => boolean;
}

/** Returns the function that undoes the effect, or null if `DowntimeFaultHolder` has taken over the lease. */
type Effect<F> = (fault: F, grip: Grip) => (() => void) | null;

const effects: { readonly [K in NodeFault['kind']]: Effect<FaultOf<K>> } = {
  partition: ({ links }, { filter, drops }) => filter.add({ links, dropsSent: drops, dropsReceived: drops }),
  lossyLinks: ({ links, lossRatio }, { filter, random, drops }) =>
    filter.add({ links, dropsSent: () => random() < lossRatio && drops() }),
  slowLinks: (fault, grip) => grip.filter.add({ links: fault.links, delayMs: () => drawDelay(fault, grip) }),
  cutClients: ({ networks }, { clients, bites }) => clients.add({ networks, holdMs: () => (bites() ? Infinity : 0) }),
  resetClients: ({ networks }, { clients, bites }) =>
    clients.add({ networks, holdMs: () => (bites() ? Infinity : 0), resets: bites }),
  slowClients: (fault, grip) =>
    grip.clients.add({
      networks: fault.networks,
      holdMs: (direction) => (direction === 'out' ? drawDelay(fault, grip) : 0),
    }),
  slowDisk: ({ delayMs }, grip) => delayWrites(grip, delayMs),
  stalledDisk: (_, grip) => delayWrites(grip, grip.remainingMs()),
  fullDisk: (_, { gate, bites, faultId }) =>
    gate.add(async () => {
      if (bites()) throw new InjectedDiskError('ENOSPC', faultId);
    }),
  failingDisk: failWrites,
  starvedCpu: ({ cpuRatio }, { bites }) => starveCpu(cpuRatio, bites),
  stop: endingWith('SIGTERM'),
  kill: endingWith('SIGKILL'),
  crashLoop: endingWith('SIGKILL'),
  powerCut: endingWith('SIGKILL'),
};

export const applyFaultEffect: Effect<NodeFault> = (fault, grip) =>
  (effects[fault.kind] as Effect<NodeFault>)(fault, grip);

function drawDelay({ delayMs, jitterMs }: FaultOf<'slowLinks' | 'slowClients'>, { bites, random }: Grip): number {
  return bites() ? Math.max(0, delayMs + (2 * random() - 1) * jitterMs) : 0;
}

/** Delays each write. A waiting write continues early if the fault's lease ends. */
function delayWrites({ gate, bites, ended }: Grip, delayMs: number): () => void {
  return gate.add(async () => {
    if (bites()) await sleep(delayMs, undefined, { signal: ended }).catch(() => undefined);
  });
}

function failWrites(fault: NodeFault, { gate, bites, downtime, faultId, remainingMs }: Grip): () => void {
  return gate.add(async () => {
    if (!bites()) return;
    try {
      downtime.arm({ faultId, fault, ttlMs: remainingMs() });
    } catch {
      // The lease could not be saved. The write still fails, but the fault ends early, when this process exits.
    }
    throw new InjectedDiskError('EIO', faultId);
  });
}

function endingWith(signal: 'SIGTERM' | 'SIGKILL'): Effect<NodeFault> {
  return (fault, { downtime, faultId, remainingMs }) => {
    downtime.arm({ faultId, fault, ttlMs: remainingMs() });
    downtime.endProcess(signal);
    return null;
  };
}

/**
 * Throttles the main thread as a cgroup's CPU quota does: it runs for a share of each period and pauses for the
 * rest. It sleeps instead of spinning, so other programs on the host lose nothing.
 * Returns the function that ends it.
 */
function starveCpu(cpuRatio: number, bites: () => boolean): () => void {
  const neverNotified = new Int32Array(new SharedArrayBuffer(4));
  const timer = setTimeout(() => {
    if (!bites()) return;
    Atomics.wait(neverNotified, 0, 0, PERIOD_MS * (1 - cpuRatio));
    // Re-arm the timer only after I/O, so that sockets are served even if other timers use up the CPU share.
    setImmediate(() => timer.refresh());
  }, PERIOD_MS * cpuRatio);
  return () => clearTimeout(timer);
}
