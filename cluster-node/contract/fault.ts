/**
 * Faults are leases: the holder ends it at its deadline by its own monotonic clock, whatever happens to the console. A
 * separate process on the node's host holds a pause; the node holds all others. They end when an operator restarts the
 * node.
 */
import * as z from 'zod';
import { type PlaceName, WATCHDOG_SECONDS } from './host-layout.ts';

/** An ordered pair of member slots, `from` → `to`. */
export const linkSchema = z.object({
  from: z.number().int().min(1).max(1023),
  to: z.number().int().min(1).max(1023),
});
export type Link = z.infer<typeof linkSchema>;

export const MAX_FAULT_TTL_MS = 60 * 60 * 1000;

/**
 * In `system`, systemd's watchdog restarts a node that is stopped for too long. The last keep-alive may be a third of
 * the watchdog interval old when the pause begins, so half the interval is safe.
 */
export const LONGEST_PAUSE_MS: Readonly<Record<PlaceName, number>> = {
  home: MAX_FAULT_TTL_MS,
  system: (WATCHDOG_SECONDS * 1000) / 2,
};

const links = z.array(linkSchema).min(1).max(1000);
const delayMs = z.number().int().min(1).max(10_000);

/** Messages on these links are dropped. Each node drops what it would send on a cut link and what arrives on one. */
export const partitionFaultSchema = z.object({
  kind: z.literal('partition'),
  links,
});
export type PartitionFault = z.infer<typeof partitionFaultSchema>;

function kindOf<const K extends string, S extends z.ZodRawShape>(kind: K, settings: S) {
  return z.object({ kind: z.literal(kind), ...settings });
}

export const faultSchemas = {
  /** The sender delays each message by `delayMs` ± `jitterMs`, and keeps their order. */
  slowLinks: kindOf('slowLinks', { links, delayMs, jitterMs: z.number().int().min(0).max(10_000) }),
  /** The sender drops this share of the messages. */
  lossyLinks: kindOf('lossyLinks', { links, lossRatio: z.number().min(0.01).max(0.99) }),
  /** Each write of the log takes this much longer. */
  slowDisk: kindOf('slowDisk', { delayMs }),
  /** No write of the log returns. */
  stalledDisk: kindOf('stalledDisk', {}),
  /** Writes of the log fail with ENOSPC. */
  fullDisk: kindOf('fullDisk', {}),
  /** The next write of the log fails with EIO. The node exits and stays down. */
  failingDisk: kindOf('failingDisk', {}),
  /** The node's main thread runs for only this share of the time. */
  starvedCpu: kindOf('starvedCpu', { cpuRatio: z.number().min(0.02).max(0.9) }),
  /** The node gets SIGTERM and stays down. */
  stop: kindOf('stop', {}),
  /** The node gets SIGKILL and stays down. */
  kill: kindOf('kill', {}),
  /** The node gets SIGKILL, and again `upMs` after each start. */
  crashLoop: kindOf('crashLoop', { upMs: z.number().int().min(100).max(60_000) }),
  /** A kill that all nodes get at the same time. */
  powerCut: kindOf('powerCut', {}),
};

/** The faults that a node can hold itself. */
export const nodeFaultSchema = z.discriminatedUnion('kind', [partitionFaultSchema, ...Object.values(faultSchemas)]);
export type NodeFault = z.infer<typeof nodeFaultSchema>;

/** The node's process is stopped (SIGSTOP). Its connections stay open, and it answers nothing. */
const pauseFaultSchema = kindOf('pause', {});

export const faultSchema = z.discriminatedUnion('kind', [pauseFaultSchema, ...nodeFaultSchema.options]);
export type Fault = z.infer<typeof faultSchema>;
export type FaultOf<K extends Fault['kind']> = Extract<Fault, { kind: K }>;
export const faultKindSchema = z.enum(faultSchema.options.map(({ shape }) => shape.kind.value));

/** "slow disk". */
export function faultName(kind: Fault['kind']): string {
  return kind.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`).replace('cpu', 'CPU');
}

/** Whether the fault ends the node's process, so that a supervisor or systemd must start another. */
export function endsProcess(kind: Fault['kind']): boolean {
  return ['stop', 'kill', 'crashLoop', 'powerCut', 'failingDisk'].includes(kind);
}

function leaseOf<F extends z.ZodType>(fault: F) {
  return z.object({
    /**
     * "f-" and 8 letters or digits, chosen by the caller. Injecting a partition with the same id again renews its
     * lease.
     */
    faultId: z.string().regex(/^f-[a-z0-9]{8}$/),
    fault,
    ttlMs: z.number().int().min(100).max(MAX_FAULT_TTL_MS),
  });
}

function activeOf<F extends z.ZodType>(fault: F) {
  return z.object({
    faultId: z.string(),
    fault,
    remainingMs: z.number().min(0),
    /** Messages that this fault has dropped on this node. */
    droppedMessages: z.number().int().min(0),
    /**
     * The fault has had an effect on a message, a write or the process. Pauses and earlier releases do not report this.
     */
    hasBitten: z.boolean().optional(),
  });
}

export const faultLeaseSchema = leaseOf(faultSchema);
export type FaultLease = z.infer<typeof faultLeaseSchema>;
export const activeFaultSchema = activeOf(faultSchema);
export type ActiveFault = z.infer<typeof activeFaultSchema>;

export const nodeLeaseSchema = leaseOf(nodeFaultSchema);
export type NodeLease = z.infer<typeof nodeLeaseSchema>;
export const activeNodeFaultSchema = activeOf(nodeFaultSchema);
export type ActiveNodeFault = z.infer<typeof activeNodeFaultSchema>;
