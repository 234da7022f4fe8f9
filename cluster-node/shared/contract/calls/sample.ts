/**
 * What an agent reports once a second. A figure that could not be read is null (unknown), never zero.
 */
import * as z from 'zod';
import { networkPathProblemsSchema, peerRefusalSchema, linkErrorsSchema } from '../cluster/link-problems.ts';
import { alarmSchema } from '../common/alarms.ts';
import { faultKindSchema } from '../faults/fault.ts';
import { alertStatusSchema } from '../services/alerts.ts';
import { backupReportSchema } from '../services/backups.ts';
import { clientsSampleSchema } from '../clients/client-calls.ts';
import { hostDevicesSchema } from '../host/devices.ts';
import { exitReasonSchema } from '../common/exit-codes.ts';
import { storageGrowthSchema } from '../common/growth.ts';
import { drivesSchema, hardwareReadingsSchema } from '../host/hardware.ts';
import { leaderSiteReportSchema } from '../cluster/leader-site.ts';
import { maintenanceLockSchema } from '../services/maintenance.ts';
import { reportedWorkProgressSchema } from '../common/node-work.ts';
import { clientServiceReportSchema } from '../clients/serving.ts';
import { hostReportSchema } from '../host/host-report.ts';
import { stringOf } from '../common/string-kinds.ts';
import { systemErrorSchema } from '../common/system-error.ts';
import { lastErrorSchema } from '../common/last-error.ts';
import { runningSettingsSchema } from '../cluster/cluster-settings.ts';

export const resourceShortageSchema = z.enum(['cpu', 'memory']);
export type ResourceShortage = z.infer<typeof resourceShortageSchema>;

const ratio = z.number().min(0).max(1);
const nullableCount = z.number().min(0).nullable();

/** Percentiles over the last sampling interval; null when nothing happened in it. */
export const latencyPercentilesSchema = z.object({
  p50Ms: z.number().min(0).nullable(),
  p99Ms: z.number().min(0).nullable(),
  /** The number of measurements in the interval. */
  count: z.number().int().min(0),
});
export type LatencyPercentiles = z.infer<typeof latencyPercentilesSchema>;

export const peerSampleSchema = z.object({
  memberSlot: z.number().int(),
  /** A transport connection in the direction this node → peer is up. */
  connected: z.boolean(),
  roundTripMs: z.number().min(0).nullable(),
  /** Milliseconds since anything was received from this peer; null: never. */
  heardMsAgo: z.number().min(0).nullable(),
  decidedUpTo: z.number().int().min(0),
  /** Whether the peer last reported a full disk. */
  isDiskFull: z.boolean(),
  /** The peer's host responds, but nothing listens on its peer port. */
  isPortClosed: z.boolean().optional(),
});

/** The certificates that a node uses, which it loads from its files while it runs. */
const loadedCertificatesSchema = z.object({
  /** SHA-256 (hex) of the concatenated CA certificates, peer certificate, client API certificate and `TRUST_STORE_FILE`. */
  digest: z.string(),
  /** The earliest expiry among these certificates and the CAs that signed them. */
  expireAtUnixMs: z.number(),
  /** When the oldest CA that the node trusts became valid. */
  trustsSinceUnixMs: z.number(),
  /** How many revoked certificates the node knows. */
  revoked: z.number(),
  /** The names that the node shows to clients, besides its address and loopback. Missing: unknown. */
  otherNames: z.array(stringOf('address')).optional(),
});
export type LoadedCertificates = z.infer<typeof loadedCertificatesSchema>;

/** `last` says how the last run ended, as a phrase to print after the node's name. */
export const repeatedCrashesSchema = z.object({
  count: z.number(),
  withinMs: z.number(),
  last: z.string(),
  lastError: lastErrorSchema,
});
export type RepeatedCrashes = z.infer<typeof repeatedCrashesSchema>;

/** What a node's detectors have found; see judgement/detectors/. */
export const detectorVerdictsSchema = z.object({
  /** The duration of a sync. Present only while the node's syncs have been slow for some seconds. */
  slowSyncMs: z.number().min(0).optional(),
  /** The latest long pause of the event loop during slow syncs. */
  slowSyncPauseMs: z.number().min(0).optional(),
  /** The resource for which the node stalls. null: none. */
  shortage: resourceShortageSchema.nullable().catch(null),
  /** The members from which nothing has arrived for longer than packet loss would explain. */
  longSilent: z.array(z.number().int()).optional(),
  /** The members whose heartbeats keep being late. `isProven`: a stall of that member cannot be the reason. */
  lossyLinks: z.array(z.object({ memberSlot: z.number().int(), isProven: z.boolean() })).optional(),
  /** The members to which round trips keep taking most of the election timeout, or longer. */
  slowLinks: z.array(z.object({ memberSlot: z.number().int(), roundTripMs: z.number() })).optional(),
  /** The process has just resumed after a freeze. */
  wasFrozen: z.boolean().optional(),
});
export type DetectorVerdicts = z.infer<typeof detectorVerdictsSchema>;

/** What a node reports about itself and the cluster at one point in time. */
export const nodeSampleSchema = z.object({
  nodeId: z.string(),
  memberSlot: z.number().int(),
  version: z.string(),
  pid: z.number().int(),
  startedAtUnixMs: z.number(),
  role: z.enum(['leader', 'candidate', 'follower']),
  /** 0: the node knows of no leader. */
  believedLeader: z.number().int().min(0),
  leaderBallot: z.number().int().min(0),
  promised: z.number().int().min(0),
  acceptedUpTo: z.number().int().min(0),
  decidedUpTo: z.number().int().min(0),
  appliedUpTo: z.number().int().min(0),
  quorumConnected: z.boolean(),
  /** Whether the node promises and accepts. false: its disk accepts no writes, which an alarm reports. */
  votes: z.boolean(),
  /** The configuration in effect on this node. */
  configuration: z.object({
    configId: z.number().int().min(1),
    voters: z.array(z.number().int()),
    learners: z.array(z.number().int()),
  }),
  /** Number of the cluster's generation that the node is in. Missing: the first. */
  generation: z.number().int().min(1).optional(),
  /** With the number, it identifies the generation. Missing: the first, or unknown. */
  generationStartedAtUnixMs: z.number().int().optional(),
  /** See `hasServed` in generation.ts. Missing in the first generation. */
  hasServed: z.boolean().optional(),
  isAuthEnabled: z.boolean(),
  /** What the node has read at its start. Missing: unknown. */
  settings: runningSettingsSchema.optional().catch(undefined),
  /** Why this node does not keep up with what is decided, in words; null when it does. */
  behind: z.string().nullable(),
  work: reportedWorkProgressSchema,
  /** Slots whose value the disk lost and that must still be fetched from peers. */
  faultySlots: z.number().int().min(0),
  /** The newest snapshot on disk covers everything up to this slot; 0: there is none. */
  snapshotSlot: z.number().int().min(0),
  /** What is wrong with this node now; empty when nothing is. */
  activeAlarms: z.array(alarmSchema),
  /** Revision of the key-value machine. */
  revision: z.number().int().min(0),
  keys: z.number().int().min(0),
  leases: z.number().int().min(0),
  /** Time from request to answer, for writes received by this node. */
  commitLatency: latencyPercentilesSchema,
  /** Duration of a group commit: one synchronous write. */
  fsyncLatency: latencyPercentilesSchema,
  /** How long the log's current write has taken so far; 0: there is none. */
  writePendingMs: z.number().min(0),
  ...detectorVerdictsSchema.shape,
  /**
   * The number of the last synced log record, the number of the last record found at startup, and the damaged places
   * before that record.
   */
  log: z.object({ syncedUpTo: z.number(), foundUpTo: z.number(), damages: z.number() }),
  /** Writes that this node has acknowledged to clients since its start. */
  writesTotal: z.number().int().min(0),
  readsTotal: z.number().int().min(0),
  /** Calls at the client port. */
  clients: clientsSampleSchema,
  /** Time from the headers of a unary call to its end. */
  callLatency: latencyPercentilesSchema,
  /** Probes, and whether clients keep failing. */
  serving: clientServiceReportSchema,
  queues: z.object({
    undecidedSlots: z.number().int().min(0),
    pendingRequests: z.number().int().min(0),
    unsyncedRecords: z.number().int().min(0),
  }),
  eventLoopLagMs: z.number().min(0).nullable(),
  dataBytes: nullableCount,
  residentBytes: nullableCount,
  /** Memory of keys, history and leases, and the size above which puts are refused. */
  store: z.object({
    bytes: z.number().min(0),
    quotaBytes: nullableCount,
    /** The member whose memory sets the quota. Missing: the operator has set it. */
    limitedBy: z.number().int().optional(),
  }),
  /** Missing in the first seconds after a start. */
  growth: storageGrowthSchema.optional(),
  certificates: loadedCertificatesSchema,
  /** Revision of the node's duties; 0: none. */
  dutiesRevision: z.number().int().min(0),
  /** Missing: the node has no alert receivers. */
  alerts: alertStatusSchema.optional(),
  /** Missing: the node takes no backups. */
  backups: backupReportSchema.optional(),
  /** The node's findings about its host. */
  host: hostReportSchema,
  /** Missing: the node knows of no preferred site. */
  leaderSite: leaderSiteReportSchema.optional(),
  /** The member in maintenance; null: none. */
  maintenance: maintenanceLockSchema.nullable(),
  peers: z.array(peerSampleSchema),
  refusals: z.array(peerRefusalSchema),
  pathFlaws: networkPathProblemsSchema,
  linkErrors: linkErrorsSchema,
  /** Only while the node keeps crashing. */
  crashes: repeatedCrashesSchema.optional(),
  faults: z.array(
    z.object({
      faultId: z.string(),
      remainingMs: z.number().min(0),
      kind: faultKindSchema.optional().catch(undefined),
    }),
  ),
  /** The texts of `activeAlarms`. Nothing reads them, but the console that downgrades a cluster requires the field. */
  alarms: z.array(z.string()).optional(),
});
export type NodeSample = z.infer<typeof nodeSampleSchema>;

const percentiles = { commitLatency: true, fsyncLatency: true, callLatency: true, eventLoopLagMs: true } as const;
/** The figures of a sample that cover the time since the previous one. */
export type NodeSamplePercentiles = Pick<NodeSample, keyof typeof percentiles>;
export const briefNodeSampleSchema = nodeSampleSchema.omit(percentiles);
export type BriefNodeSample = z.infer<typeof briefNodeSampleSchema>;

export const diskSampleSchema = z.object({
  /** Mount point that holds what is named in `role`. */
  mountPoint: z.string(),
  device: z.string(),
  fileSystem: z.string(),
  totalBytes: nullableCount,
  freeBytes: nullableCount,
  /** Mean milliseconds per read or write over the interval, from the kernel's counters; null when idle or unknown. */
  readLatencyMs: z.number().min(0).nullable(),
  writeLatencyMs: z.number().min(0).nullable(),
  readBytesPerSecond: nullableCount,
  writeBytesPerSecond: nullableCount,
  busyRatio: ratio.nullable(),
  holdsData: z.boolean(),
  /** The kernel's name of the device, such as "sda1"; null: the kernel has no counters for it. */
  name: z.string().nullable(),
  /** The file system accepts no writes: it was mounted read-only, or became so after an error. */
  readOnly: z.boolean().nullable(),
  inodesTotal: nullableCount,
  inodesFree: nullableCount,
  /** Mean milliseconds of a cache flush of the device; null when there was none, or where the kernel does not count them. */
  flushLatencyMs: z.number().min(0).nullable(),
  /** Mean number of requests in flight. */
  queueDepth: z.number().min(0).nullable(),
});
export type DiskSample = z.infer<typeof diskSampleSchema>;

const pressureSchema = z.object({ someAvg10: z.number(), fullAvg10: z.number().nullable() }).nullable();

export const hostSampleSchema = z.object({
  uptimeSeconds: z.number().min(0).nullable(),
  cpuRatio: ratio.nullable(),
  cpuCount: z.number().int().min(1),
  load1: z.number().min(0).nullable(),
  memoryTotalBytes: nullableCount,
  memoryAvailableBytes: nullableCount,
  pressure: z.object({ cpu: pressureSchema, memory: pressureSchema, io: pressureSchema }),
  networkReceiveBytesPerSecond: nullableCount,
  networkSendBytesPerSecond: nullableCount,
  disks: z.array(diskSampleSchema),
  /** Read every ten seconds; null: no new reading since the last one was sent. */
  hardware: hardwareReadingsSchema.nullable(),
  /** Read every ten minutes; null: no new reading since the last one was sent. */
  drives: drivesSchema.nullable(),
  /** One for each node. Missing: no new reading. */
  devices: z.array(hostDevicesSchema).optional(),
});
export type HostSample = z.infer<typeof hostSampleSchema>;

/** State of the process as the service manager on the host sees it. */
export const serviceStateSchema = z.object({
  nodeId: z.string(),
  state: z.enum(['running', 'stopped', 'restarting', 'failed', 'unknown']),
  pid: z.number().int().nullable(),
  /** How often the service manager has restarted the node since the last requested start. */
  restarts: z.number().int().min(0),
  /** Why the node is not running or not responding yet. null: it responds, or was stopped on request. */
  reason: z.string().nullable(),
  /** How the node's last run ended, if that is why the node is down. */
  exitReason: exitReasonSchema.optional(),
  systemError: systemErrorSchema,
  lastError: lastErrorSchema,
  /** Only in samples, while the process runs and gives no sample of its own. */
  work: reportedWorkProgressSchema,
  /** What the node's control group is waiting for. Only in samples, while the node stalls or does not answer. */
  shortage: resourceShortageSchema.optional().catch(undefined),
  /** The event that would stop the node and leave it down. Only in samples. Missing: there is none. */
  endsAt: z.enum(['logout', 'reboot']).optional().catch(undefined),
  /** The node runs, but its supervisor has died, so nothing would start it after a crash. */
  isUnsupervised: z.boolean().optional(),
});
export type ServiceState = z.infer<typeof serviceStateSchema>;

/** One second on one host. `capturedAtUnixMs` is the host's own clock. */
export const agentSampleSchema = z.object({
  capturedAtUnixMs: z.number(),
  host: hostSampleSchema,
  nodes: z.array(
    z.object({
      service: serviceStateSchema,
      /** null: the node gave no valid answer on its admin socket. That must not hide the host's other nodes. */
      node: nodeSampleSchema.nullable().catch(null),
      /** The node's admin socket accepted the call but sent no response, not even `starting`. */
      isMute: z.boolean().optional(),
      /** The size of the node's copy of the audit log, which tells a console when to read it. Missing: unknown. */
      auditBytes: z.number().optional(),
      /** Faults that the host holds on the node. The node's own are in `node.faults`. */
      hostFaults: nodeSampleSchema.shape.faults,
    }),
  ),
  /** The clusters that have a record in this installation, each with the record's SHA-256. Missing: unknown. */
  records: z.array(z.object({ clusterId: z.string(), digest: z.string(), isLocked: z.boolean() })).optional(),
});
export type AgentSample = z.infer<typeof agentSampleSchema>;
