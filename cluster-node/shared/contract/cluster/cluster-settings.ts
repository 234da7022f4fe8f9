/**
 * Settings that an operator chooses for all nodes of a cluster. Each may be absent, and none changes how a log entry is
 * executed. So nodes with different settings work together.
 */
import * as z from 'zod';
import { stringOf, withStringKind } from '../common/string-kinds.ts';

const HOUR_MS = 3_600_000;

/** etcd's defaults. A request that exceeds either of them is marked as large in the log. */
export const DEFAULT_MAX_TXN_OPS = 128;
export const DEFAULT_MAX_REQUEST_BYTES = 1.5 * 2 ** 20;
/** An entry must fit into one frame between nodes and one segment of the log, which have 16 MiB. */
export const MAX_REQUEST_BYTES = 10 * 2 ** 20;
export const MAX_TXN_OPS = 65_536;
export const DEFAULT_MAX_CONNECTIONS = 2048;

/** Addresses that every host has: loopback, and all interfaces. */
const listenAddresses = ['127.0.0.1', '::1', '0.0.0.0', '::'] as const;

/** The value of a host's label, such as the name of its site. */
export const hostLabelValueSchema = stringOf('name').regex(
  /^[a-z0-9][a-z0-9._-]{0,31}$/,
  'a value must have 1 to 32 lower-case letters, digits, ".", "_" or "-"',
);

export const MAX_TLS_SANS = 32;
/**
 * A lower-case DNS name. Rejects an all-digit last label, which is a mistyped IP address, and a wildcard such as
 * `*.com`, which clients refuse.
 */
const DNS_NAME = /^(\*\.(?=.*\.))?((?!-)[a-z0-9_-]{1,63}(?<!-)\.)*(?!\d+$|-)[a-z0-9-]{1,63}(?<!-)$/;

const autoCompactionSchema = z.discriminatedUnion('mode', [
  z.object({
    mode: z.literal('periodic'),
    retentionMs: z
      .number()
      .int()
      .min(1000)
      .max(365 * 24 * HOUR_MS),
  }),
  z.object({ mode: z.literal('revision'), revisions: z.number().int().min(1) }),
]);
export type AutoCompaction = z.infer<typeof autoCompactionSchema>;

export const clusterSettingsSchema = z.object({
  /** How much history the leader keeps when it compacts. Absent: only clients compact. */
  autoCompaction: autoCompactionSchema.optional(),
  /** Memory limit for keys, history and leases. Absent: what the host can spare, which also caps a higher quota. */
  quotaBytes: z
    .number()
    .int()
    .min(8 * 2 ** 20)
    .optional(),
  /** Interval of progress notices to idle watchers that ask for them. Absent: `DEFAULT_WATCH_PROGRESS_MS`. */
  watchProgressMs: z
    .number()
    .int()
    .min(100)
    .max(24 * HOUR_MS)
    .optional(),
  /** Serves health and metrics in plain HTTP, without client certificates. Absent: off. */
  listenMetrics: z
    .object({
      /** Absent: where the node listens for clients. */
      address: z.enum(listenAddresses).optional(),
      port: z.number().int().min(1024).max(65535),
    })
    .optional(),
  /**
   * The maximum number of comparisons or operations in each list of a transaction. Absent: `DEFAULT_MAX_TXN_OPS`, the least
   * that the console needs.
   */
  maxTxnOps: z.number().int().min(DEFAULT_MAX_TXN_OPS).max(MAX_TXN_OPS).optional(),
  /** Size of a request that changes keys. Absent: `DEFAULT_MAX_REQUEST_BYTES`. */
  maxRequestBytes: z.number().int().min(65_536).max(MAX_REQUEST_BYTES).optional(),
  /** Connections of clients to one node. Absent: `DEFAULT_MAX_CONNECTIONS`. A node's unit allows 65,536 open files. */
  maxConnections: z.number().int().min(64).max(60_000).optional(),
  /** While authentication is on, clients without a certificate may log in. Absent: every client needs one. */
  clientCertificates: z.literal('optional').optional(),
  /** How often the nodes take a backup (backups.ts). Absent: never. */
  backupEveryMs: z
    .number()
    .int()
    .min(60_000)
    .max(7 * 24 * HOUR_MS)
    .optional(),
  /** Commands get a time and an author, and the log is archived to the backup destination. Absent: off. */
  recordChanges: z.literal(true).optional(),
  /** The leader should be on a host whose label `site` has this value. Absent: anywhere. */
  leaderSite: hostLabelValueSchema.optional(),
  /** Further names and IP addresses in the certificates that nodes show to clients, such as a load balancer's. */
  tlsSans: z
    .array(withStringKind('address', z.union([z.ipv4(), z.ipv6(), z.string().max(253).regex(DNS_NAME)])))
    .min(1)
    .max(MAX_TLS_SANS)
    .optional(),
});
export type ClusterSettings = z.infer<typeof clusterSettingsSchema>;

/** The timeouts and settings that a node reads at its start. `tlsSans` is only in its certificates. */
export const runningSettingsSchema = clusterSettingsSchema
  .omit({ tlsSans: true })
  .extend({ heartbeatMs: z.number().int(), electionTimeoutMs: z.number().int() });
export type RunningSettings = z.infer<typeof runningSettingsSchema>;

/** As in etcd. */
export const DEFAULT_WATCH_PROGRESS_MS = 600_000;

/** What a cluster is created with, unless the operator chooses otherwise. */
export const newClusterSettings: ClusterSettings = {
  autoCompaction: { mode: 'periodic', retentionMs: HOUR_MS },
  backupEveryMs: 6 * HOUR_MS,
  recordChanges: true,
};

/** Where the node that listens for clients at `nodeAddress` serves health and metrics without certificates. null: nowhere. */
export function metricsListenerOf(
  settings: ClusterSettings | undefined,
  nodeAddress: string,
): { readonly address: string; readonly port: number } | null {
  const wanted = settings?.listenMetrics;
  return wanted === undefined ? null : { address: wanted.address ?? nodeAddress, port: wanted.port };
}

/** The settings that clients can outgrow. */
export const capacitySettingsSchema = clusterSettingsSchema.pick({
  quotaBytes: true,
  maxConnections: true,
  maxRequestBytes: true,
  maxTxnOps: true,
});
export type CapacitySettings = z.infer<typeof capacitySettingsSchema>;

/**
 * Suggests a higher value for the setting, with room to grow. Limits on requests rise further, because the size of a
 * refused request is unknown. null: the setting is at its maximum.
 */
export function suggestedCapacity(setting: keyof CapacitySettings, settings: CapacitySettings): number | null {
  const { quotaBytes = Infinity, maxConnections = DEFAULT_MAX_CONNECTIONS, maxTxnOps = DEFAULT_MAX_TXN_OPS } = settings;
  const wanted = {
    quotaBytes: 2 * quotaBytes,
    maxConnections: Math.max(DEFAULT_MAX_CONNECTIONS, 2 * maxConnections),
    maxRequestBytes: MAX_REQUEST_BYTES,
    maxTxnOps: 8 * maxTxnOps,
  }[setting];
  const value = Math.min(wanted, capacitySettingsSchema.shape[setting].unwrap().maxValue ?? Infinity);
  return wanted === Infinity || value === settings[setting] ? null : value;
}
