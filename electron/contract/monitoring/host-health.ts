/** Health of a host and its disks. Every level comes with its reasons, and everything unknown is listed. */
import { eventIterator } from '@orpc/contract';
import * as z from 'zod';
import {
  type NetworkCard,
  hostDevicesSchema,
  formatLinkSpeed,
} from '../../../cluster-node/shared/contract/host/devices.ts';
import { driveHealthSchema, hardwareReadingsSchema } from '../../../cluster-node/shared/contract/host/hardware.ts';
import {
  type NeighbourProcess,
  neighbourProcessSchema,
} from '../../../cluster-node/shared/contract/calls/recording.ts';
import { diskSampleSchema } from '../../../cluster-node/shared/contract/calls/sample.ts';
import { hostReportSchema } from '../../../cluster-node/shared/contract/host/host-report.ts';
import { formatBytes, formatPercent } from '../../../cluster-node/shared/contract/common/wording.ts';
import { call, ownData } from '../model/call.ts';
import { jsonDiffSchema } from '../basics/json-diff.ts';
import { healthSchema } from '../model/diagnoses.ts';
import { hostIdSchema, nodeIdSchema } from '../model/model.ts';
import type { TableColumns } from '../basics/table-columns.ts';

export const healthReasonSchema = z.object({
  level: z.enum(['warn', 'bad']),
  /** Such as "disk /srv/data", "memory" or "drive /dev/sda". */
  subject: z.string(),
  /** The figure of the host's row that this reason is about. */
  figure: z.enum(['clockOffset', 'cpu', 'memory', 'diskSpace']).optional().catch(undefined),
  /** The affected network card. */
  card: z.string().optional(),
  text: z.string(),
  nextStep: z.string(),
});
export type HealthReason = z.infer<typeof healthReasonSchema>;

export const diskForecastSchema = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('fills'),
    fullAtUnixMs: z.number(),
    /** Bounds for `fullAtUnixMs` if the trend continues. */
    earliestUnixMs: z.number(),
    latestUnixMs: z.number(),
    /** Length of the observed period. */
    observedMs: z.number(),
  }),
  /** No forecast, with the reason. */
  z.object({ kind: z.literal('none'), why: z.string() }),
]);
export type DiskForecast = z.infer<typeof diskForecastSchema>;

export const hostHealthSummarySchema = z.object({
  hostId: hostIdSchema,
  level: healthSchema.shape.level,
  /** "The host is well." or the worst reason. */
  headline: z.string(),
  reasons: z.array(healthReasonSchema),
  /** What could not be checked, with the reason. */
  unknowns: z.array(z.object({ subject: z.string(), why: z.string() })),
  /** Time on the engine's clock. null: the host does not answer. */
  sampledAtUnixMs: z.number().nullable(),
  hottestCelsius: z.number().nullable(),
  /** The worst level among the host's drives. null: no drive is known. */
  driveLevel: z.enum(['ok', 'warn', 'bad']).nullable(),
});
export type HostHealthSummary = z.infer<typeof hostHealthSummarySchema>;

export type DriveHealth = z.infer<typeof driveHealthSchema>;

/** The hardware monitoring that one node performs on this host, without a console. */
const hardwareMonitoringSchema = z.object({
  nodeId: nodeIdSchema,
  node: z.string(),
  cluster: z.string(),
  /** The node's cluster has an alert receiver other than a heartbeat. */
  sendsAlerts: z.boolean(),
  /** null: the node does not answer. */
  report: hostReportSchema.nullable(),
});
export type HardwareMonitoring = z.infer<typeof hardwareMonitoringSchema>;

export function describeHardwareMonitoring({ node, cluster, sendsAlerts, report }: HardwareMonitoring): string {
  const who = `${node} of ${cluster}`;
  if (report === null) return `It is unknown what ${who} monitors: the node does not respond.`;
  const { drives, unknown } = report.smart;
  const smart = drives === 0 ? '' : `, and the SMART data of ${drives === 1 ? 'one drive' : `${drives} drives`}`;
  return [
    `${who} monitors its disk space and the storage devices, network interfaces, memory errors and temperatures that the kernel reports${smart}.`,
    ...(unknown === null
      ? []
      : [`${drives === 0 ? 'SMART data is not read' : 'Some drives report no SMART data'}: ${unknown}.`]),
    sendsAlerts ? 'Critical findings are sent as alerts.' : `No alerts are sent: ${cluster} has no alert receiver.`,
  ].join(' ');
}

export const hostHealthSchema = hostHealthSummarySchema.extend({
  disks: z.array(diskSampleSchema.extend({ forecast: diskForecastSchema })),
  hardware: hardwareReadingsSchema.nullable(),
  /** null if `hardware` is null. */
  hardwareAtUnixMs: z.number().nullable(),
  drives: z.array(driveHealthSchema),
  drivesAtUnixMs: z.number().nullable(),
  /** Why some or all drives could not be read. null: all were read, or nobody tried. */
  drivesUnknown: z.string().nullable(),
  /** One for each node on the host. Missing: not read, or too long ago. */
  devices: z.array(hostDevicesSchema).optional(),
  devicesAtUnixMs: z.number().optional(),
  watches: z.array(hardwareMonitoringSchema),
  /** How long each node waits for a sync, compared with its device. */
  syncs: z.array(
    z.object({
      nodeId: nodeIdSchema,
      node: z.string(),
      mountPoint: z.string().nullable(),
      /** 99th percentile of the duration of a group commit. */
      nodeP99Ms: z.number().nullable(),
      deviceFlushMs: z.number().nullable(),
      deviceWriteMs: z.number().nullable(),
      /** Explains where the time goes. */
      text: z.string(),
    }),
  ),
});
export type HostHealth = z.infer<typeof hostHealthSchema>;

export const networkCardColumns: TableColumns<NetworkCard> = {
  interface: (one) => one.name,
  bond: (one) => one.bond ?? '–',
  link: ({ link, isOutsideAggregator }) => (link === 'down' && isOutsideAggregator ? 'not aggregated' : link),
  speed: ({ link, speed, bestSpeed }) => {
    if (link !== 'up') return '–';
    return (
      speed && `${formatLinkSpeed(speed)}${bestSpeed && bestSpeed > speed ? `, was ${formatLinkSpeed(bestSpeed)}` : ''}`
    );
  },
  'errors since boot': (one) => one.errors,
};

export function describeProcessUsage({ resource, amount }: NeighbourProcess): string {
  return resource === 'cpu' ? formatPercent(amount) : `${formatBytes(amount)}${resource === 'disk' ? '/s' : ''}`;
}

export const hostHealthCalls = {
  /** The health of every host. */
  list: call({ role: 'viewer', ...ownData }).output(z.array(hostHealthSummarySchema)),
  /** The result of `list`, now and after each change, at most every two seconds. Read it with `fromJsonDiffs`. */
  changes: call({ role: 'viewer', ...ownData }).output(eventIterator(jsonDiffSchema)),
  /** One host in detail, with its disks, forecasts and drives. */
  get: call({ role: 'viewer', ...ownData })
    .input(z.object({ hostId: hostIdSchema }))
    .output(hostHealthSchema),
  /** The programs that use most CPU, memory and disk, measured over a second. `unknown`: why there is no list. */
  busiest: call({ role: 'viewer', ...ownData })
    .input(z.object({ hostId: hostIdSchema }))
    .output(z.object({ programs: z.array(neighbourProcessSchema), unknown: z.string().nullable() })),
  /** Makes the drives' current values the baseline against which the console and the host's nodes report changes. */
  acceptDrives: call({ role: 'admin', ...ownData })
    .input(z.object({ hostId: hostIdSchema }))
    .output(
      z.object({
        drives: z.number().int(),
        /** One sentence for each node that may still compare with the earlier values. */
        warnings: z.array(z.string()).optional(),
      }),
    ),
};
