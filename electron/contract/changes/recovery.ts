/** Recovering from a lost majority: the nodes that are left begin a new generation with what the disks still hold. */
import * as z from 'zod';
import { baseCall } from '../model/call.ts';
import { recoveryConsentSchema } from './consent.ts';
import { acceptedDowngradeSchema } from './downgrade.ts';
import { clusterIdSchema, nameSchema, nodeIdSchema } from '../model/model.ts';
import { operationStartedSchema } from '../state/operations.ts';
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

const recoveryPreviewSchema = changePreviewSchema.extend({
  nodes: z.array(recoveredNodeSchema),
  /** null: the recovery is refused, or an interrupted one is continued. */
  account: dataLossReportSchema.nullable(),
  /** Nothing is left of the current data. */
  losesAll: z.boolean(),
  /** The recovery requires `acceptLoss`, because of `losesAll` or because it cannot keep writes that it has read. */
  needsAcceptLoss: z.boolean(),
  /** A running node has data in memory that no disk has. If saving that data fails, the recovery requires `acceptMemoryLoss`. */
  savesMemory: z.boolean(),
  consent: recoveryConsentSchema,
});
export type RecoveryPreview = z.infer<typeof recoveryPreviewSchema>;

const recoverySchema = z.object({
  clusterId: clusterIdSchema,
  /** Nodes to leave out of the recovered cluster although their hosts answer. Their disks are used unless the logs differ. */
  without: z.array(nodeIdSchema).max(63).default([]),
});
export type RecoveryPreviewRequest = z.infer<typeof recoverySchema>;

const recoveryRequestSchema = recoverySchema.extend({
  /** As in the preview. The recovery is refused if the survivors have changed since. */
  survivors: z.array(nodeIdSchema).min(1).max(63),
  /** The cluster's name. */
  confirmName: z.string().max(100),
  acceptLoss: z.boolean().default(false),
  /** Continue even if a node's memory cannot be saved. Missing: as `acceptLoss`. */
  acceptMemoryLoss: z.boolean().optional(),
  /** The preview's consent. Without it, the state at the time of the call is accepted. */
  consent: recoveryConsentSchema.optional(),
  why: z.string().max(500).nullable(),
});
export type RecoveryRequest = z.infer<typeof recoveryRequestSchema>;

export const recoveryCalls = {
  /** Reads every disk that is left, and reports the data loss. Changes nothing. */
  preview: baseCall.input(recoverySchema).output(recoveryPreviewSchema),
  /** Also continues an interrupted recovery. */
  run: baseCall
    .input(recoveryRequestSchema.extend({ acceptDowngrade: acceptedDowngradeSchema }))
    .output(operationStartedSchema),
};
