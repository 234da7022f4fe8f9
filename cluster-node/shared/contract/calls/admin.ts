/**
 * The admin API of a node: line-delimited JSON over a unix socket that only the node's user can open. One request a line,
 * one answer a line, matched by `id`.
 */
import * as z from 'zod';
import { activeClientLimitSchema, clientLimitRequestSchema } from '../clients/client-limits.ts';
import { clientNeedsSchema } from '../clients/needs.ts';
import { clientTrafficSchema, prefixSizesSchema } from '../clients/traffic.ts';
import { configurationChangeSchema, configurationSchema, memberChangeRefusalSchema } from '../cluster/configuration.ts';
import { slotWindowSchema, storedSlotsSchema, storedSlotValueSchema } from '../cluster/stored-slots.ts';
import { alarmKindSchema } from '../common/alarms.ts';
import { exitReasonSchema } from '../common/exit-codes.ts';
import { reportedWorkProgressSchema } from '../common/node-work.ts';
import { stringOf } from '../common/string-kinds.ts';
import { systemErrorSchema } from '../common/system-error.ts';
import { lastErrorSchema } from '../common/last-error.ts';
import { activeNodeFaultSchema, nodeFaultLeaseSchema } from '../faults/fault.ts';
import { driveBaselineSchema } from '../host/hardware.ts';
import { hostReportSchema } from '../host/host-report.ts';
import { ALERT_SEND_TIMEOUT_MS, alertTestOutcomeSchema } from '../services/alerts.ts';
import { missingBackupSettingSchema } from '../services/backup-jobs.ts';
import { backupMetadataSchema } from '../services/backups.ts';
import {
  acquireMaintenanceLockSchema,
  maintenanceLockResultSchema,
  releaseMaintenanceLockSchema,
} from '../services/maintenance.ts';
import { promotionOrderSchema, promotionResultSchema, requestSizeSchema } from '../services/standby.ts';
import { briefNodeSampleSchema, nodeSampleSchema } from './sample.ts';

const nothing = z.object({});
export const nodeEventSchema = z.object({
  /** Consecutive from 1 within one run of the node. */
  sequence: z.number().int(),
  atUnixMs: z.number(),
  kind: z.enum([
    'started',
    'electionStarted',
    'becameLeader',
    'steppedDown',
    'leaderChanged',
    'transferFailed',
    'configurationChanged',
    'reconfigureRefused',
    'handingOver',
    'peerUp',
    'peerDown',
    'faultInjected',
    'faultEnded',
    'alarm',
  ]),
  ballot: z.number().int().nullable(),
  memberSlot: z.number().int().nullable(),
  /** One sentence in words. */
  text: stringOf('text'),
  /** Only `alarm` has this. */
  alarm: z.object({ kind: alarmKindSchema, isOver: z.boolean() }).optional(),
  /** The system error that caused an alarm or, in a flight record, an exit. */
  systemError: systemErrorSchema,
  /** A post-mortem lists the error of any event in its period. */
  lastError: lastErrorSchema,
  /** Only `faultInjected` and `faultEnded` have this. */
  faultId: stringOf('safe').optional(),
  /** Only for `steppedDown` after a stall of the process: how much earlier the node had stopped leading. */
  lateMs: z.number().optional(),
});
export type NodeEvent = z.infer<typeof nodeEventSchema>;

/** Every admin call with the schema of its parameters and of its result. */
export const adminCalls = {
  /** Percentiles cover the time since the previous `sample` call. */
  sample: { params: nothing, result: nodeSampleSchema },
  /** The sample without percentiles, so asking for it begins no new interval. */
  glance: { params: nothing, result: briefNodeSampleSchema },
  /** Who called in about the last minute. */
  traffic: { params: nothing, result: clientTrafficSchema },
  clientNeeds: { params: nothing, result: clientNeedsSchema },
  /** Sets or removes a limit, which the node passes on to its peers. Returns the limits that are in effect. */
  limitClient: {
    params: clientLimitRequestSchema,
    result: z.object({
      limits: z.array(activeClientLimitSchema),
      isStored: z.boolean(),
      /** The limit that this node had on the client before. */
      replaced: activeClientLimitSchema.optional(),
    }),
  },
  /** Scans all keys, about a million a second. */
  prefixSizes: { params: z.object({ timeoutMs: z.number().int().min(50).max(60_000) }), result: prefixSizesSchema },
  /** Events after `afterSequence`, oldest first, at most 500. */
  events: {
    params: z.object({ boot: z.number().nullable(), afterSequence: z.number().int().min(0) }),
    /**
     * `boot` differs from the requested one if the node restarted; events are then returned from the first of the new
     * run.
     */
    result: z.object({ boot: z.number(), events: z.array(nodeEventSchema) }),
  },
  /** Answers once another member leads or the attempt is over. */
  transferLeadership: {
    params: z.object({
      target: z.number().int().min(1),
      timeoutMs: z.number().int().min(50).max(60_000),
      /** The transfer is part of an operation such as a restart, so leadership may return to the preferred site. */
      isPassing: z.boolean().optional(),
    }),
    result: z.object({
      outcome: z.enum(['transferred', 'notLeader', 'failed', 'unknown']),
      believedLeader: z.number().int(),
      reason: z.string(),
    }),
  },
  /** For this long, leadership does not move to the preferred site. */
  holdLeader: { params: z.object({ ms: z.number().int().min(0).max(60_000) }), result: nothing },
  /** The configuration in force at this node. */
  configuration: { params: nothing, result: z.object({ configuration: configurationSchema }) },
  /**
   * One step to the next configuration; only the leader does it. `changed`: decided, and in force at this node. `refused`: it would be
   * unsafe or makes no sense, and nothing has changed. `unknown`: it may still be decided; ask for the configuration.
   */
  reconfigure: {
    params: z.object({ change: configurationChangeSchema, timeoutMs: z.number().int().min(50).max(60_000) }),
    result: z.object({
      outcome: z.enum(['changed', 'refused', 'unknown']),
      believedLeader: z.number().int(),
      refusal: memberChangeRefusalSchema.optional(),
      reason: z.string(),
      configuration: configurationSchema,
    }),
  },
  /** Stops monitoring the paths to client ports that are broken now. Returns their target members. */
  unwatchPorts: { params: nothing, result: z.object({ memberSlots: z.array(z.number().int()) }) },
  /** Sends a test message to one or all alert receivers. While any is `waiting`, repeat the call with the same id. */
  testAlerts: {
    params: z.object({
      receiver: z.string().nullable(),
      timeoutMs: z.literal(ALERT_SEND_TIMEOUT_MS),
      testId: z.string().max(100),
    }),
    result: z.object({ results: z.array(alertTestOutcomeSchema) }),
  },
  /** Makes the drives' current values their baselines. `seen`: the values that the console has read, by drive. */
  acceptDrives: { params: z.object({ seen: z.record(z.string(), driveBaselineSchema) }), result: hostReportSchema },
  /** Takes a scheduled backup now. While it is `running` after `timeoutMs`, ask again with the same id. */
  testBackup: {
    params: z.object({ testId: z.string().max(100), timeoutMs: z.number().int().min(50).max(30_000) }),
    result: z.discriminatedUnion('state', [
      z.object({ state: z.literal('running') }),
      z.object({
        state: z.literal('taken'),
        note: backupMetadataSchema,
        isOnOwnDisk: z.boolean().optional(),
        /** The node on another host that has read the backup from the destination. */
        verifiedBy: z.string().optional(),
        warning: z.string().optional(),
      }),
      z.object({
        state: z.literal('failed'),
        reason: z.string(),
        nextStep: z.string().optional(),
        lack: missingBackupSettingSchema.optional().catch(undefined),
      }),
    ]),
  },
  /** Copies a backup from another voter. Repeat the call while the answer is `running`. */
  copyBackup: {
    params: z.object({ name: backupMetadataSchema.shape.name, timeoutMs: z.number().int().min(50).max(30_000) }),
    result: z.discriminatedUnion('state', [
      z.object({ state: z.enum(['running', 'copied']) }),
      z.object({ state: z.literal('failed'), reason: z.string() }),
    ]),
  },
  /** The largest request that a standby's data shows, up to the node's last revision. */
  measureRequests: { params: nothing, result: requestSizeSchema },
  /** Only the leader promotes. Repeat the call while the answer is `running`. */
  promoteStandby: {
    params: promotionOrderSchema.extend({ timeoutMs: z.number().int().min(50).max(30_000) }),
    result: promotionResultSchema,
  },
  /** Acquires or releases the cluster's maintenance lock. Both calls can be repeated. */
  takeTurn: { params: acquireMaintenanceLockSchema, result: maintenanceLockResultSchema },
  releaseTurn: { params: releaseMaintenanceLockSchema, result: maintenanceLockResultSchema },
  injectFault: { params: nodeFaultLeaseSchema, result: activeNodeFaultSchema },
  /** Heals one fault; healing an unknown fault is not an error. */
  healFault: { params: z.object({ faultId: z.string() }), result: z.object({ healed: z.boolean() }) },
  listFaults: { params: nothing, result: z.object({ faults: z.array(activeNodeFaultSchema) }) },
  /** What this node's disk holds in these slots, and the node's progress. */
  heldSlots: { params: slotWindowSchema, result: storedSlotsSchema },
  /** The value of one slot, decoded. */
  heldValue: { params: z.object({ slot: z.number().int().min(1) }), result: storedSlotValueSchema },
} as const;

export type AdminCalls = typeof adminCalls;
export type AdminCall = keyof AdminCalls;
export type AdminParams<C extends AdminCall> = z.infer<AdminCalls[C]['params']>;
export type AdminResult<C extends AdminCall> = z.infer<AdminCalls[C]['result']>;

export const adminRequestSchema = z.object({ id: z.number().int(), call: z.string(), params: z.unknown() });
export type AdminRequest = z.infer<typeof adminRequestSchema>;

export const callErrorSchema = z.object({
  /** `starting`: the node reads its data folder and answers no call yet; the message reports its progress. */
  kind: z.enum(['badRequest', 'notFound', 'notRunning', 'starting', 'refused', 'timeout', 'failed']),
  message: z.string(),
  nextStep: z.string().optional(),
  /** How the node ended, if it did not start. */
  exitReason: exitReasonSchema.optional(),
  /** The node's progress, if `kind` is `starting`. */
  work: reportedWorkProgressSchema,
});
export type CallError = z.infer<typeof callErrorSchema>;

export const adminReplySchema = z.union([
  z.object({ id: z.number().int(), ok: z.literal(true), result: z.unknown() }),
  z.object({ id: z.number().int(), ok: z.literal(false), error: callErrorSchema }),
]);
export type AdminReply = z.infer<typeof adminReplySchema>;
