/** Queries for the stored history, and the state of its file. */
import { eventIterator } from '@orpc/contract';
import * as z from 'zod';
import { call, ownData } from '../model/call.ts';
import { seriesKeySchema } from './metrics.ts';
import {
  clusterIdSchema,
  faultIdSchema,
  faultViewSchema,
  hostIdSchema,
  nameSchema,
  nodeIdSchema,
} from '../model/model.ts';
import type { Period } from '../basics/period.ts';
import { seriesBatchSchema } from './series.ts';
import { stringOf } from '../../../cluster-node/shared/contract/common/string-kinds.ts';

/** Enough for all charts of a cluster that had 64 members in the period. */
const MAX_SERIES = 2000;

export const historySourceSchema = z.enum(['own', 'prometheus']);

export const historyQuerySchema = z
  .object({
    keys: z.array(seriesKeySchema).min(1).max(MAX_SERIES),
    fromUnixMs: z.number().int().min(0),
    toUnixMs: z.number().int().min(0),
    maxPoints: z.number().int().min(2).max(600).default(600),
    /** Where samples are merged, return their mean instead of the minimum and maximum. Not for Prometheus. */
    mean: z.boolean().default(false),
    source: historySourceSchema.default('own'),
    /** Waits until the period's gaps are filled from the nodes' flight records. For callers that ask only once. */
    fillsGaps: z.boolean().optional(),
  })
  .refine(({ mean, source }) => !mean || source === 'own', {
    message: "the mean is only available from Synod's own history",
  })
  .refine(({ fromUnixMs, toUnixMs }) => fromUnixMs <= toUnixMs, {
    message: 'the period must not end before it starts',
  });
export type HistoryQuery = z.infer<typeof historyQuerySchema>;

export const historyBatchSchema = z.object({
  atUnixMs: z.array(z.number()),
  /** Values by series key. null: unknown at that time. */
  series: z.record(z.string(), z.array(z.number().nullable())),
  /** Interval between the stored samples that this was computed from. */
  resolutionMs: z.number(),
  source: historySourceSchema,
  /** What is missing, and why. null: nothing. */
  notice: z.string().nullable(),
});
export type HistoryBatch = z.infer<typeof historyBatchSchema>;

export const faultPeriodsQuerySchema = z.object({
  clusterId: clusterIdSchema,
  fromUnixMs: z.number().int().min(0),
  toUnixMs: z.number().int().min(0),
});
export type FaultPeriodsQuery = z.infer<typeof faultPeriodsQuerySchema>;

/** Something that charts name on their time axis. */
export const chartMarkSchema = z.object({
  title: stringOf('text'),
  fromUnixMs: z.number(),
  /** null: the event may still be in progress. */
  toUnixMs: z.number().nullable(),
});
export type ChartMark = z.infer<typeof chartMarkSchema>;

/** When a fault was active. An unknown kind is read as a command, whose effects Synod does not know. */
export const faultPeriodSchema = chartMarkSchema.extend({
  faultId: faultIdSchema,
  kind: faultViewSchema.shape.kind.catch('command'),
  nodeIds: z.array(stringOf('safe')),
});
export type FaultPeriod = z.infer<typeof faultPeriodSchema>;

export const historyStatusSchema = z.object({
  /** `unusable`: only the last hour is kept, in memory. */
  state: z.enum(['opening', 'ready', 'unusable', 'closed']),
  notice: z.string().nullable(),
  /** Seconds not written since the engine started, because the disk was slow, full or faulty. */
  droppedSeconds: z.number().int(),
  waitingSeconds: z.number().int(),
  lastFailure: z.string().nullable(),
  /** Number of batches that held several seconds because the reader was slow. */
  lateBatches: z.number().int(),
  memoryBytes: z.number(),
  /** null: the file cannot be read. */
  file: z.object({ path: z.string(), bytes: z.number(), oldestUnixMs: z.number().nullable() }).nullable(),
  /** Prometheus server that scrapes the nodes, the second source of history. null: not set. */
  prometheusUrl: z.string().nullable(),
  tiers: z.array(z.object({ stepSeconds: z.number(), keptSeconds: z.number() })),
});
export type HistoryStatus = z.infer<typeof historyStatusSchema>;

/** Address of a Prometheus server. User and password are refused because the URL is stored and shown in plain text. */
export const prometheusUrlSchema = z
  .url({ protocol: /^https?$/ })
  .max(500)
  .refine((text) => URL.canParse(text) && new URL(text).username === '' && new URL(text).password === '', {
    message: 'specify the address without a user or password',
  });

export const memberTenureSchema = z.object({
  /** Missing: the node was a member from the beginning. */
  joinedAtUnixMs: z.number().optional(),
  /** Missing: the node is still a member. */
  leftAtUnixMs: z.number().optional(),
});
export type MemberTenure = z.infer<typeof memberTenureSchema>;

export function wasMemberDuring(
  { joinedAtUnixMs = 0, leftAtUnixMs = Infinity }: MemberTenure,
  period: Period,
): boolean {
  return joinedAtUnixMs <= period.toUnixMs && leftAtUnixMs >= period.fromUnixMs;
}

/** A present or former member of a cluster, on its host. */
export const membershipPeriodSchema = memberTenureSchema.extend({
  memberSlot: z.number().int().min(1).max(1023),
  nodeId: nodeIdSchema,
  name: nameSchema,
  hostId: hostIdSchema,
  hostName: nameSchema,
});
export type MembershipPeriod = z.infer<typeof membershipPeriodSchema>;

const coverageSchema = z.object({
  clusterId: clusterIdSchema,
  members: z.array(membershipPeriodSchema),
  /** The periods that are still being read from the nodes' flight records. */
  loading: z.array(z.object({ fromUnixMs: z.number(), toUnixMs: z.number() })),
});

export const historyCatalogueSchema = z.object({
  metrics: z.array(z.object({ kind: z.string(), metric: z.string(), unit: z.string(), help: z.string() })),
  /** Everything that has a history. */
  subjects: z.array(memberTenureSchema.extend({ subject: z.string(), kind: z.string(), name: z.string() })),
});
export type HistoryCatalogue = z.infer<typeof historyCatalogueSchema>;

export const historyCalls = {
  /** Everything that has a history, and its metrics. */
  catalogue: call({ role: 'viewer', ...ownData }).output(historyCatalogueSchema),
  /** For each cluster: who its members were, and which parts of its history have yet to arrive. */
  coverage: call({ role: 'viewer', ...ownData }).output(z.array(coverageSchema)),
  /** Any period of the last `HISTORY_RETENTION_DAYS`, in the finest resolution that is still stored. */
  query: call({ role: 'viewer', ...ownData })
    .input(historyQuerySchema)
    .output(historyBatchSchema),
  /** The cluster's faults in a period, oldest first. They are kept for 31 days after their end. */
  faults: call({ role: 'viewer', ...ownData })
    .input(faultPeriodsQuerySchema)
    .output(z.array(faultPeriodSchema)),
  /** The cluster's latest changes, such as restores, replacements, upgrades and reboots. */
  marks: call({ role: 'viewer', ...ownData })
    .input(z.object({ clusterId: clusterIdSchema }))
    .output(z.array(chartMarkSchema)),
  /** First the history of the last `windowMs`, then one sample a second. */
  live: call({ role: 'viewer', ...ownData })
    .input(
      z.object({
        keys: z.array(seriesKeySchema).min(1).max(MAX_SERIES),
        windowMs: z.number().int().min(60_000).max(3_600_000),
      }),
    )
    .output(eventIterator(seriesBatchSchema)),
  /** Everything stored for a period, as chunks of OpenMetrics text that end with "# EOF". */
  export: call({ role: 'viewer', ...ownData })
    .input(z.object({ fromUnixMs: z.number().int().min(0), toUnixMs: z.number().int().min(0) }))
    .output(eventIterator(z.string())),
  status: call({ role: 'viewer', ...ownData }).output(historyStatusSchema),
  /** Sets the Prometheus server that scrapes the nodes, after checking that it answers. null: none. */
  setPrometheus: call({ role: 'admin', ...ownData })
    .input(z.object({ url: prometheusUrlSchema.nullable() }))
    .output(z.object({ version: z.string().nullable() })),
};
