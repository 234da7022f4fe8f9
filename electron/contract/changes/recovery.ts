/** Recovering from a lost majority: the nodes that are left begin a new generation with what the disks still hold. */
import * as z from 'zod';
import { clusterIdSchema, nameSchema, nodeIdSchema } from '../model/model.ts';
import { changePreviewSchema } from './preview.ts';

const count = z.number().int().min(0);

const recoveredNodeSchema = z.object({
  nodeId: nodeIdSchema,
  name: nameSchema,
  host: z.string(),
  /** `away`: the node's host does not respond. `empty`: the host has none of the node's data. */
  disk: z.enum(['read', 'empty', 'unreadable', 'away']),
  /** What the node's disk holds and what is wrong with it, in words. */
  found: z.string(),
  /** The node serves in the recovered cluster. Otherwise it becomes a former member. */
  survives: z.boolean(),
  /** A resumed recovery leaves the node out, but does not remove it from the cluster. */
  staysMember: z.boolean().optional(),
});
export type RecoveredNode = z.infer<typeof recoveredNodeSchema>;

const dataLossReportSchema = z.object({
  /** The generation of the recovered data. It is an earlier one if the current one has not served, or is lost. */
  generation: z.number().int(),
  /** Every slot up to this one is certainly chosen, and kept. */
  chosenUpTo: count,
  /** Later slots with a value that was accepted and may have been acknowledged. They are kept. */
  acceptedSlots: count,
  /** Slots between the accepted slots for which no disk has a value. */
  emptySlots: count,
  /** At least this many slots were chosen and are on no disk that was read. */
  lostSlots: count,
  /** The disks that were read form a quorum, so no acknowledged write is lost. */
  isComplete: z.boolean(),
  /** No write that was acknowledged before this time is missing. null: unknown, or no write is lost. */
  knownUntilUnixMs: z.number().nullable(),
  /** The report in words. `details` list accepted writes, without their values. */
  entries: z.array(z.object({ label: z.string(), text: z.string(), details: z.array(z.string()) })),
});
export type DataLossReport = z.infer<typeof dataLossReportSchema>;

export const recoveryPreviewSchema = changePreviewSchema.extend({
  nodes: z.array(recoveredNodeSchema),
  /** null: the recovery is refused, or an interrupted one is continued. */
  account: dataLossReportSchema.nullable(),
  /** Nothing is left of the current data. */
  losesAll: z.boolean(),
});
export type RecoveryPreview = z.infer<typeof recoveryPreviewSchema>;

export const recoveryRequestSchema = z.object({
  clusterId: clusterIdSchema,
  /** Nodes to leave out of the recovered cluster although their hosts answer. Their disks are used unless the logs differ. */
  without: z.array(nodeIdSchema).max(63).default([]),
  /** The surviving nodes of the preview. A run needs them, and is refused if they have changed since. */
  survivors: z.array(nodeIdSchema).max(63).optional(),
});
export type RecoveryRequest = z.infer<typeof recoveryRequestSchema>;
