/**
 * What one acceptor holds in the slots of its log, read from its own disk, and its progress. It says nothing about the
 * other members: whether a value is chosen follows only from several of these answers.
 */
import * as z from 'zod';
import { isBarrier } from './barrier.ts';
import { isConfigurationValue, quorumSizesSchema } from './configuration.ts';

/** The maximum number of slots in one window; a node reads at most 8 MiB for it. */
export const MAX_WINDOW_SLOTS = 512;

const slot = z.number().int().min(1);
const slotOrNone = z.number().int().min(0);
const ballot = z.number().int().min(0);

const valueKindSchema = z.enum(['command', 'noOp', 'stopEntry']);
export type SlotValueKind = z.infer<typeof valueKindSchema>;

/** What a value is for, by its first bytes. A barrier changes no data, so it counts as a no-op. */
export function slotValueKindOf(value: Uint8Array): SlotValueKind {
  if (value.length === 0 || isBarrier(value)) return 'noOp';
  return isConfigurationValue(value) ? 'stopEntry' : 'command';
}

export const storedSlotSchema = z.discriminatedUnion('state', [
  z.object({
    slot,
    state: z.literal('value'),
    /**
     * The ballot under which the value was accepted here. A later ballot may have found it decided and left it
     * unchanged.
     */
    ballot,
    /** CRC-32 of the value, computed by its first proposer. */
    digest: z.number().int().min(0),
    kind: valueKindSchema,
    valueBytes: z.number().int().min(0),
  }),
  /** Something was accepted here, under this ballot at most (null: unknown), and the disk has lost or changed it. */
  z.object({ slot, state: z.literal('faulty'), ballot: ballot.nullable() }),
]);
export type StoredSlot = z.infer<typeof storedSlotSchema>;

/** An acceptor's progress at one point in time. A slot of 0 is "none yet". */
export const acceptorProgressSchema = z.object({
  promised: ballot,
  acceptedUpTo: slotOrNone,
  decidedUpTo: slotOrNone,
  appliedUpTo: slotOrNone,
  /** Entries of lower slots have left the log: a snapshot covers them. */
  firstSlot: slot,
  /** The lowest slot without an intact value on disk, though a higher one has one; null: there is none. */
  firstHole: slot.nullable(),
  /** The node's configuration, which governs every slot from `fromSlot` on. Earlier ones are unknown to the node. */
  configuration: z.object({
    configId: z.number().int().min(1),
    fromSlot: slot,
    voters: z.array(z.number().int()),
    quorumSizes: quorumSizesSchema,
  }),
});
export type AcceptorProgress = z.infer<typeof acceptorProgressSchema>;

/**
 * `count` slots from `fromSlot` on; if that is null, the window ends at the newest slot in which this acceptor holds
 * something.
 */
export const slotWindowSchema = z.object({
  fromSlot: slot.nullable(),
  count: z.number().int().min(1).max(MAX_WINDOW_SLOTS),
});
export type SlotWindow = z.infer<typeof slotWindowSchema>;

export const storedSlotsSchema = z.object({
  frontiers: acceptorProgressSchema,
  /** Ascending. A slot of the window that is not among them holds nothing on this disk, or has left the log. */
  slots: z.array(storedSlotSchema),
});

/** Bytes that a client chose, safe to show: no control characters but line feeds and tabs. */
export const displayBytesSchema = z.object({
  /** The first bytes, as text or as two hexadecimal digits per byte. */
  text: z.string(),
  form: z.enum(['text', 'hex']),
  /** Number of all bytes, shown or not. */
  byteCount: z.number().int().min(0),
});
export type DisplayBytes = z.infer<typeof displayBytesSchema>;

export const displayKvOperationSchema = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('put'),
    key: displayBytesSchema,
    value: displayBytesSchema,
    /** The lease that the key is attached to; absent: none. */
    lease: z.string().optional(),
  }),
  /** `rangeEnd` null: this one key. */
  z.object({ kind: z.enum(['delete', 'range']), key: displayBytesSchema, rangeEnd: displayBytesSchema.nullable() }),
  z.object({ kind: z.literal('compact'), revision: z.string() }),
  /** Anything else, named as the protocol does. */
  z.object({ kind: z.literal('other'), name: z.string() }),
]);
export type DisplayKvOperation = z.infer<typeof displayKvOperationSchema>;

export const displaySlotValueSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('noOp') }),
  z.object({
    kind: z.literal('stopEntry'),
    configId: z.number().int(),
    members: z.array(z.object({ name: z.string(), memberSlot: z.number().int(), role: z.enum(['voter', 'learner']) })),
  }),
  z.object({
    kind: z.literal('command'),
    /** The member that received the request, the run of that member, and the request's number in that run. */
    request: z.object({ origin: z.number().int(), boot: z.number().int(), sequence: z.number().int() }),
    /** A transaction's condition in words; null when it has none. */
    condition: z.string().nullable(),
    operations: z.array(z.object({ branch: z.enum(['always', 'then', 'else']), operation: displayKvOperationSchema })),
    /** The total number of operations; only the first few are listed. */
    operationCount: z.number().int(),
  }),
  z.object({ kind: z.literal('unreadable'), reason: z.string(), bytes: displayBytesSchema }),
]);
export type DisplaySlotValue = z.infer<typeof displaySlotValueSchema>;

/** One slot, its value read whole and checked. null: nothing is held there, or it has left the log. */
export const storedSlotValueSchema = z.object({
  held: storedSlotSchema.nullable(),
  value: displaySlotValueSchema.nullable(),
});
export type StoredSlotValue = z.infer<typeof storedSlotValueSchema>;
