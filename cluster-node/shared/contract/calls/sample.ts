/**
 * What an agent reports once a second. A figure that could not be read is null (unknown), never zero.
 */
import * as z from 'zod';
import { networkPathProblemsSchema, peerRefusalSchema } from '../cluster/link-problems.ts';
import { alarmSchema, isStoppedByAlarm } from '../common/alarms.ts';
import { alertStatusSchema } from '../services/alerts.ts';
import { backupReportSchema } from '../services/backups.ts';
import { clientsSampleSchema } from '../clients/client-calls.ts';
import { hostDevicesSchema } from '../host/devices.ts';
import { parseAlarmKind, withParsedExitReason, withParsedSupervision } from './earlier-releases.ts';
import { exitReasonSchema } from '../common/exit-codes.ts';
import { storageGrowthSchema } from '../common/growth.ts';
import { drivesSchema, hardwareReadingsSchema } from '../host/hardware.ts';
import { leaderSiteReportSchema } from '../cluster/leader-site.ts';
import { maintenanceLockSchema } from '../services/maintenance.ts';
import { reportedWorkProgressSchema } from '../common/node-work.ts';
import { clientServiceReportSchema } from '../clients/serving.ts';
import { hostReportSchema } from '../host/host-report.ts';
import { systemErrorSchema } from '../common/system-error.ts';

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
  /** Whether the peer last reported a full disk. Nodes of earlier releases do not report this. */
  isDiskFull: z.boolean().optional(),
});

/** The certificates that a node uses, which it loads from its files while it runs. */
const loadedCertificatesSchema = z.object({
  /** SHA-256 (hex) of the concatenated CA certificates, peer certificate, client API certificate and `TRUST_STORE_FILE`. */
  digest: z.string(),
  /** The earliest expiry among these certificates and the CAs that signed them. */
  expireAtUnixMs: z.number(),
  /** When the oldest CA that the node trusts became valid. Missing for earlier releases. */
  trustsSinceUnixMs: z.number().optional(),
  /** How many revoked certificates the node knows. Missing for earlier releases, which do not read `TRUST_STORE_FILE`. */
  revoked: z.number().optional(),
});
export type LoadedCertificates = z.infer<typeof loadedCertificatesSchema>;

/** `last` says how the last run ended, as a phrase to print after the node's name. */
export const repeatedCrashesSchema = z.object({ count: z.number(), withinMs: z.number(), last: z.string() });
export type RepeatedCrashes = z.infer<typeof repeatedCrashesSchema>;

/** What a node's detectors have found; see judgement/detectors/. Nodes of earlier releases report only some of this. */
export const detectorVerdictsSchema = z.object({
  /** The duration of a sync. Present only while the node's syncs have been slow for some seconds. */
  slowSyncMs: z.number().min(0).optional(),
  /** The latest long pause of the event loop during slow syncs. */
  slowSyncPauseMs: z.number().min(0).optional(),
  /** The resource for which the node stalls. null: none. */
  shortage: resourceShortageSchema.nullable().optional().catch(undefined),
  /** The shortage during slow syncs, which is all that earlier releases report and read. */
  slowSyncShortage: resourceShortageSchema.optional().catch(undefined),
  /** The members from which nothing has arrived for longer than packet loss would explain. */
  longSilent: z.array(z.number().int()).optional(),
  /** The members whose heartbeats keep being late. `isProven`: a stall of that member cannot be the reason. */
  lossyLinks: z.array(z.object({ memberSlot: z.number().int(), isProven: z.boolean() })).optional(),
  /** The process has just resumed after a freeze. */
  wasFrozen: z.boolean().optional(),
});
export type DetectorVerdicts = z.infer<typeof detectorVerdictsSchema>;

const nodeClaimsSchema = z.object({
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
  votes: z.boolean().default(true),
  /** The configuration in effect on this node. */
  configuration: z.object({
    configId: z.number().int().min(1),
    voters: z.array(z.number().int()),
    learners: z.array(z.number().int()),
  }),
  /** Number of the cluster's generation that the node is in. Missing: the first. */
  generation: z.number().int().min(1).optional(),
  /** See `hasServed` in generation.ts. Missing in the first generation, and from earlier releases. */
  hasServed: z.boolean().optional(),
  /** Why this node does not keep up with what is decided, in words; null when it does. */
  behind: z.string().nullable(),
  work: reportedWorkProgressSchema,
  /** Slots whose value the disk lost and that must still be fetched from peers. */
  faultySlots: z.number().int().min(0),
  /** The newest snapshot on disk covers everything up to this slot; 0: there is none. */
  snapshotSlot: z.number().int().min(0),
  /** What is wrong with this node now; empty when nothing is. */
  activeAlarms: z.array(alarmSchema).default([]),
  /** The texts of `activeAlarms`. Nodes of earlier releases send only these. */
  alarms: z.array(z.string()),
  /** Revision of the key-value machine. */
  revision: z.number().int().min(0),
  keys: z.number().int().min(0),
  /** Missing for nodes of earlier releases. */
  leases: z.number().int().min(0).optional(),
  /** Time from request to answer, for writes received by this node. */
  commitLatency: latencyPercentilesSchema,
  /** Duration of a group commit: one synchronous write. */
  fsyncLatency: latencyPercentilesSchema,
  /** How long the log's current write has taken so far; 0: there is none. Nodes of earlier releases do not report this. */
  writePendingMs: z.number().min(0).optional(),
  ...detectorVerdictsSchema.shape,
  /**
   * The number of the last synced log record, the number of the last record found at startup, and the damaged places
   * before that record. Nodes of earlier releases do not report this.
   */
  log: z.object({ syncedUpTo: z.number(), foundUpTo: z.number(), damages: z.number() }).optional(),
  /** Writes that this node has acknowledged to clients since its start. */
  writesTotal: z.number().int().min(0),
  readsTotal: z.number().int().min(0),
  /** Calls at the client port. Nodes of earlier releases do not report this. */
  clients: clientsSampleSchema.optional(),
  /** Time from the headers of a unary call to its end. Missing for nodes of earlier releases. */
  callLatency: latencyPercentilesSchema.optional(),
  /** Probes, and whether clients keep failing. Nodes of earlier releases do not report this. */
  serving: clientServiceReportSchema.optional(),
  queues: z.object({
    undecidedSlots: z.number().int().min(0),
    pendingRequests: z.number().int().min(0),
    unsyncedRecords: z.number().int().min(0),
  }),
  eventLoopLagMs: z.number().min(0).nullable(),
  dataBytes: nullableCount,
  residentBytes: nullableCount,
  /** Memory of keys, history and leases, and the size above which puts are refused. Missing for nodes of earlier releases. */
  store: z.object({ bytes: z.number().min(0), quotaBytes: nullableCount }).optional(),
  /** Missing for nodes of earlier releases, and in the first seconds after a start. */
  growth: storageGrowthSchema.optional(),
  /** Missing for nodes of earlier releases, which load certificates only when they start. */
  certificates: loadedCertificatesSchema.optional(),
  /** Revision of the node's duties; 0: none. Missing for nodes of earlier releases, which have no duties. */
  dutiesRevision: z.number().int().min(0).optional(),
  /** Absent: the node's release ignores the proxy, and the tokens and formats of receivers. */
  knowsProxy: z.boolean().optional(),
  /** Missing: the node has no alert receivers. */
  alerts: alertStatusSchema.optional(),
  /** Missing: the node takes no backups. */
  backups: backupReportSchema.optional(),
  /** The node's findings about its host. Missing for nodes of earlier releases. */
  host: hostReportSchema.optional(),
  /** The node knows of a write that earlier releases cannot read. Missing for nodes of those releases. */
  hasLargeWrites: z.boolean().optional(),
  /** Missing: the node knows of no preferred site. */
  leaderSite: leaderSiteReportSchema.optional(),
  /** The member in maintenance; null: none. Missing for nodes of earlier releases. */
  maintenance: maintenanceLockSchema.nullable().optional(),
  /** The node grants the maintenance lock for planned stops. Missing for nodes of earlier releases. */
  guardsStops: z.boolean().optional(),
  peers: z.array(peerSampleSchema),
  /** Missing for nodes of earlier releases. */
  refusals: z.array(peerRefusalSchema).optional(),
  pathFlaws: networkPathProblemsSchema,
  /** Only while the node keeps crashing. */
  crashes: repeatedCrashesSchema.optional(),
  faults: z.array(z.object({ faultId: z.string(), remainingMs: z.number().min(0) })),
});

/** What a node reports about itself and the cluster at one point in time. */
export const nodeSampleSchema = nodeClaimsSchema.overwrite((sample) => {
  if (sample.activeAlarms.length === sample.alarms.length) return sample;
  const activeAlarms = sample.alarms.map((text) => ({ kind: parseAlarmKind(text), text }));
  return { ...sample, activeAlarms, votes: sample.votes && !isStoppedByAlarm(activeAlarms, 'votes') };
});
export type NodeSample = z.infer<typeof nodeSampleSchema>;

const percentiles = { commitLatency: true, fsyncLatency: true, callLatency: true, eventLoopLagMs: true } as const;
/** The figures of a sample that cover the time since the previous one. */
export type NodeSamplePercentiles = Pick<NodeSample, keyof typeof percentiles>;
export const briefNodeSampleSchema = nodeClaimsSchema.omit(percentiles);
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
  // Agents of earlier releases do not report the following fields.
  /** The kernel's name of the device, such as "sda1"; null: the kernel has no counters for it. */
  name: z.string().nullable().default(null),
  /** The file system accepts no writes: it was mounted read-only, or became so after an error. */
  readOnly: z.boolean().nullable().default(null),
  inodesTotal: nullableCount.default(null),
  inodesFree: nullableCount.default(null),
  /** Mean milliseconds of a cache flush of the device; null when there was none, or where the kernel does not count them. */
  flushLatencyMs: z.number().min(0).nullable().default(null),
  /** Mean number of requests in flight. */
  queueDepth: z.number().min(0).nullable().default(null),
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
  hardware: hardwareReadingsSchema.nullable().default(null),
  /** Read every ten minutes; null: no new reading since the last one was sent. */
  drives: drivesSchema.nullable().default(null),
  /** One for each node. Missing: no new reading, or an agent of an earlier release. */
  devices: z.array(hostDevicesSchema).optional(),
});
export type HostSample = z.infer<typeof hostSampleSchema>;

/** State of the process as the service manager on the host sees it. */
export const serviceStateSchema = z
  .object({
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
    /** Only in samples, while the process runs and gives no sample of its own. */
    work: reportedWorkProgressSchema,
    /** What the node's control group is waiting for. Only in samples, while the node stalls or does not answer. */
    shortage: resourceShortageSchema.optional().catch(undefined),
    /**
     * The event that would stop the node and leave it down. Only in samples. Missing: there is none, or an earlier
     * release sent the sample.
     */
    endsAt: z.enum(['logout', 'reboot']).optional().catch(undefined),
    /** The node runs, but its supervisor has died, so nothing would start it after a crash. */
    isUnsupervised: z.boolean().optional(),
  })
  .overwrite((service) => withParsedSupervision(withParsedExitReason(service, service.reason ?? '')));
export type ServiceState = z.infer<typeof serviceStateSchema>;

/** One second on one host. `capturedAtUnixMs` is the host's own clock. */
export const agentSampleSchema = z.object({
  capturedAtUnixMs: z.number(),
  host: hostSampleSchema,
  nodes: z.array(
    z.object({
      service: serviceStateSchema,
      /** null: the node did not answer on its admin socket. */
      node: nodeSampleSchema.nullable(),
      /** The node's admin socket accepted the call but sent no response, not even `starting`. */
      isMute: z.boolean().optional(),
      /** The size of the node's copy of the audit log, which tells a console when to read it. Missing: unknown. */
      auditBytes: z.number().optional(),
      /** Faults that the host holds on the node. The node's own are in `node.faults`. */
      hostFaults: nodeSampleSchema.shape.faults.default([]),
    }),
  ),
  /** The clusters that have a record in this installation, each with the record's SHA-256. Missing: unknown. */
  records: z.array(z.object({ clusterId: z.string(), digest: z.string(), isLocked: z.boolean() })).optional(),
});
export type AgentSample = z.infer<typeof agentSampleSchema>;
