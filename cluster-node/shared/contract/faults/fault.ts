/**
 * A fault is a lease: its holder ends it at the deadline, by its own monotonic clock, whatever happens to the console.
 * A separate process on the node's host holds a pause, the host's kernel holds packet faults, and the node holds all
 * other faults. Faults end when an operator restarts the node.
 */
import * as z from 'zod';
import type { FaultDescription, FaultSetting } from './fault-description.ts';
import {
  canActInLayer,
  faultDescriptionOf,
  type faultDescriptions,
  type FaultKindName,
  type FaultSettingField,
  faultKinds,
  faultSettings,
  faultTtlSetting,
  type FaultKindInLayer,
} from './fault-kinds.ts';
import { clientFaultFields } from './fault-traffic.ts';
import { type InstallMode, WATCHDOG_SECONDS } from '../host/host-layout.ts';

/** An ordered pair of member slots, `from` → `to`. */
export const linkSchema = z.object({
  from: z.number().int().min(1).max(1023),
  to: z.number().int().min(1).max(1023),
});
export type Link = z.infer<typeof linkSchema>;

/**
 * In `system`, systemd's watchdog restarts a node that is stopped for too long. The last keep-alive may be a third of
 * the watchdog interval old when the pause begins, so half the interval is safe.
 */
export const MAX_NODE_PAUSE_MS: Readonly<Record<InstallMode, number>> = {
  home: faultTtlSetting.max,
  system: (WATCHDOG_SECONDS * 1000) / 2,
};

/** The default, which is short enough wherever a node is installed. */
export const DEFAULT_NODE_PAUSE_MS = 10_000;

export const linksSchema = z.array(linkSchema).min(1).max(1000);

export function faultSettingSchema({ unit, min, max }: FaultSetting): z.ZodNumber {
  return (unit === 'ratio' ? z.number() : z.number().int()).min(min).max(max);
}

type Described = typeof faultDescriptions;
/** The fields that a schema has besides the kind and its settings, for each type of target. */
type MoreFields = Record<FaultDescription['on'], z.ZodRawShape>;
type SchemaOf<K, More extends MoreFields> = K extends FaultKindName
  ? z.ZodObject<
      { kind: z.ZodLiteral<K> } & Record<FaultSettingField<Described[K]['settings'][number]>, z.ZodNumber> &
        More[Described[K]['on']]
    >
  : never;

/** One schema for each of the kinds. */
export function faultSchemas<K extends FaultKindName, More extends MoreFields>(kinds: readonly K[], more: More) {
  const schemas: z.ZodObject[] = kinds.map((kind) => {
    const { on, settings } = faultDescriptionOf(kind);
    const numbers = settings.map(
      (name) => [faultSettings[name].field, faultSettingSchema(faultSettings[name])] as const,
    );
    return z.object({ kind: z.literal(kind), ...more[on], ...Object.fromEntries(numbers) });
  });
  return schemas as [SchemaOf<K, More>, ...SchemaOf<K, More>[]];
}

/** A fault names no nodes: it affects the node that receives it. */
const held = { links: { links: linksSchema }, node: {}, nodes: {}, cluster: {}, clients: clientFaultFields };

export const faultSchema = z.discriminatedUnion('kind', faultSchemas(faultKinds, held));
export type Fault = z.infer<typeof faultSchema>;
export type FaultOf<K extends FaultKindName> = Extract<Fault, { kind: K }>;
export const faultKindSchema = z.enum(faultKinds);

const nodeKinds = faultKinds.filter((kind) => canActInLayer('node', kind)).filter((kind) => kind !== 'pause');
/** The faults that a node can hold itself. */
export const nodeFaultSchema = z.discriminatedUnion('kind', faultSchemas(nodeKinds, held));
export type NodeFault = z.infer<typeof nodeFaultSchema>;

export type KernelFault = FaultOf<FaultKindInLayer<'kernel'>>;

/** The fault, if the kernel of the node's host is to hold it. */
export function asKernelFault(fault: Fault): KernelFault | null {
  const isForNode = 'actsIn' in fault && fault.actsIn === 'node';
  return !isForNode && canActInLayer('kernel', fault.kind) ? (fault as KernelFault) : null;
}

/** "slow disk". */
export function faultName(kind: FaultKindName | 'command'): string {
  return kind.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`).replace('cpu', 'CPU');
}

/** "Slow disk". */
export function faultTitle(kind: FaultKindName | 'command'): string {
  return faultName(kind).replace(/^./, (letter) => letter.toUpperCase());
}

/** Whether the fault ends the node's process, so that a supervisor or systemd must start another. */
export function faultEndsProcess(kind: FaultKindName): boolean {
  return faultDescriptionOf(kind).disables === 'process';
}

function leaseOf<F extends z.ZodType>(fault: F) {
  return z.object({
    /**
     * "f-" and 8 letters or digits, chosen by the caller. Injecting a partition with the same id again renews its
     * lease.
     */
    faultId: z.string().regex(/^f-[a-z0-9]{8}$/),
    fault,
    ttlMs: z.number().int().min(100).max(faultTtlSetting.max),
  });
}

function activeOf<F extends z.ZodType>(fault: F) {
  return z.object({
    faultId: z.string(),
    fault,
    remainingMs: z.number().min(0),
    /** Messages or packets that this fault has dropped on this node. */
    droppedMessages: z.number().int().min(0),
    /** The fault has had an effect on a message, a write or the process. Pauses do not report this. */
    hasBitten: z.boolean().optional(),
  });
}

export const faultLeaseSchema = leaseOf(faultSchema);
export type FaultLease = z.infer<typeof faultLeaseSchema>;
export const activeFaultSchema = activeOf(faultSchema);
export type ActiveFault = z.infer<typeof activeFaultSchema>;

export const nodeFaultLeaseSchema = leaseOf(nodeFaultSchema);
export type NodeFaultLease = z.infer<typeof nodeFaultLeaseSchema>;
export const activeNodeFaultSchema = activeOf(nodeFaultSchema);
export type ActiveNodeFault = z.infer<typeof activeNodeFaultSchema>;
