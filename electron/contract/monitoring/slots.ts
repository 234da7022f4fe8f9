/** A cluster's log slot by slot: what each acceptor has on disk, and whether a value is chosen. */
import * as z from 'zod';
import {
  acceptorProgressSchema,
  storedSlotSchema,
  storedSlotValueSchema,
  slotWindowSchema,
} from '../../../cluster-node/shared/contract/cluster/stored-slots.ts';
import { call } from '../model/call.ts';
import { clusterIdSchema, nameSchema, nodeIdSchema } from '../model/model.ts';

const slot = z.number().int().min(1);

/** `fromSlot` null: the newest slots. */
export const slotQuerySchema = slotWindowSchema.extend({ clusterId: clusterIdSchema });
export type SlotQuery = z.infer<typeof slotQuerySchema>;

export const acceptorViewSchema = z.object({
  nodeId: nodeIdSchema,
  name: nameSchema,
  memberSlot: z.number().int(),
  /** The progress of the node's log. null: it did not answer, and `reason` says why. */
  frontiers: acceptorProgressSchema.nullable(),
  reason: z.string().nullable(),
  /** When the node last answered. null: never, in this console. */
  heardAtUnixMs: z.number().nullable(),
});
export type AcceptorView = z.infer<typeof acceptorViewSchema>;

/** One acceptor's content of one slot. */
export const slotCellSchema = z.discriminatedUnion('state', [
  ...storedSlotSchema.options,
  z.object({
    slot,
    state: z.enum([
      /** Empty, although a higher slot holds a value. */
      'hole',
      /** Decided, but not yet on this node's disk. */
      'unwritten',
      /** Neither this nor any higher slot holds a value. */
      'none',
      /** Removed from the log, because a snapshot covers it. */
      'trimmed',
      /** The node did not answer. */
      'unknown',
    ]),
  }),
]);
export type SlotCell = z.infer<typeof slotCellSchema>;

export const slotVerdictSchema = z.object({
  /**
   * `open`: a value may be chosen, but the acceptors that could tell do not answer or have lost it. `empty`: no
   * acceptor holds a value.
   */
  state: z.enum(['chosen', 'open', 'notChosen', 'empty']),
  /** Member slots of the voters that accepted the value under one ballot, if they form a quorum. Else empty. */
  quorum: z.array(z.number().int()),
  /** The ballot of that quorum. null without one. */
  ballot: z.number().int().nullable(),
  /** One or two sentences. */
  reason: z.string(),
});
export type SlotVerdict = z.infer<typeof slotVerdictSchema>;

export const slotRowSchema = z.object({
  slot,
  judgement: slotVerdictSchema,
  /** In the order of `acceptors`. */
  cells: z.array(slotCellSchema),
});
export type SlotRow = z.infer<typeof slotRowSchema>;

export const slotRowsSchema = z.object({
  atUnixMs: z.number(),
  /** All members, sorted by member slot. */
  acceptors: z.array(acceptorViewSchema),
  /** The requested slots in ascending order. */
  rows: z.array(slotRowSchema),
});
export type SlotRows = z.infer<typeof slotRowsSchema>;

export const slotDetailSchema = z.object({
  atUnixMs: z.number(),
  acceptors: z.array(acceptorViewSchema),
  row: slotRowSchema,
  /** The decoded value. null: no acceptor that answers holds it completely. */
  value: storedSlotValueSchema.shape.value,
  /** The acceptor that `value` was read from. */
  valueFrom: nameSchema.nullable(),
  /** The two samples between which the slot was decided. null: this console has no history of that time. */
  decidedBetween: z.object({ afterUnixMs: z.number().nullable(), byUnixMs: z.number() }).nullable(),
});
export type SlotDetail = z.infer<typeof slotDetailSchema>;

export const slotCalls = {
  /**
   * What every member has on disk in these slots, and which of them are chosen. Members that do not answer are listed
   * with the reason.
   */
  window: call({ role: 'operator', whenBehind: 'answered', beforeUpgrade: 'refused' })
    .input(slotQuerySchema)
    .output(slotRowsSchema),
  /** One slot with its decoded value. */
  get: call({ role: 'operator', whenBehind: 'answered', beforeUpgrade: 'refused' })
    .input(slotQuerySchema.pick({ clusterId: true }).extend({ slot: z.number().int().min(1) }))
    .output(slotDetailSchema),
};
