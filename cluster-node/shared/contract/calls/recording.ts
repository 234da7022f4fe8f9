/**
 * What a node's flight recorder keeps: docs/internals/flight-recorder.md. A figure that could not be read is null, never zero.
 * Files and pages hold figures by position, so add new ones at the end of their list.
 */
import * as z from 'zod';
import { linkProblemSchema } from '../cluster/link-problems.ts';
import { nodeEventSchema } from './admin.ts';
import {
  type CallCounts,
  type HandshakeCounts,
  callOutcomeNames,
  handshakeRefusalNames,
} from '../clients/client-calls.ts';
import { clientLockoutSchema } from '../clients/serving.ts';
import { clientTrafficSchema } from '../clients/traffic.ts';
import { exitReasonSchema } from '../common/exit-codes.ts';
import { observedChangeSchema } from '../common/observed-change.ts';
import { formatBytes, formatPercent } from '../common/wording.ts';
import { hostFindingSchema } from '../host/host-report.ts';
import { revisionStampSchema } from '../clients/stamp.ts';
import { systemErrorSchema } from '../common/system-error.ts';
import { stringOf } from '../common/string-kinds.ts';
import { lastErrorSchema } from '../common/last-error.ts';
import { nodeExitDetailsSchema } from '../common/error-kinds.ts';

/** How the values of several seconds are aggregated. */
export type MetricAggregation = 'last' | 'max' | 'mean' | 'sum';

export const nodeMetricAggregations = {
  /** Member slot; 0: none. */
  believedLeader: 'last',
  leaderBallot: 'last',
  /** 1: the node is connected with a quorum, in both directions. 0: it is not. */
  hasQuorum: 'mean',
  decidedUpTo: 'last',
  appliedUpTo: 'last',
  /** Requests of this node's own clients. `writes` were acknowledged. Failed writes were refused or timed out. */
  writes: 'sum',
  reads: 'sum',
  failedWrites: 'sum',
  requestBytes: 'sum',
  pendingRequests: 'max',
  undecidedSlots: 'max',
  commitP50Ms: 'mean',
  commitP99Ms: 'max',
  fsyncP50Ms: 'mean',
  fsyncP99Ms: 'max',
  /** Includes a sync that has not ended yet. */
  longestSyncMs: 'max',
  /** 1: the log has no room. */
  isDiskFull: 'max',
  /** 1: the node refuses puts to save its memory. */
  isMemoryShort: 'max',
  /** Total and maximum lateness of the event loop's ticks. */
  lateMs: 'sum',
  longestPauseMs: 'max',
  /** How long the main thread ran, and how long it was ready and got no CPU. */
  cpuRunMs: 'sum',
  cpuWaitMs: 'sum',
  dataBytes: 'last',
  residentBytes: 'max',
  heapUsedRatio: 'max',
  // Figures of the host follow.
  cpuRatio: 'mean',
  /** Share of the CPUs' time that the hypervisor took. */
  stolenRatio: 'mean',
  load1: 'mean',
  memoryUsedRatio: 'max',
  /** Processes that the kernel has killed for lack of memory since it booted. */
  oomKills: 'last',
  tcpRetransmits: 'sum',
  diskUsedRatio: 'max',
  /** Mean time of a write and of a cache flush on the device that holds the data. */
  deviceWriteMs: 'mean',
  deviceFlushMs: 'mean',
  deviceBusyRatio: 'mean',
  // Figures of the client port follow (client-calls.ts). Read the first two groups with `callCountsIn` and `handshakeCountsIn`.
  okCalls: 'sum',
  rejectedCalls: 'sum',
  cancelledCalls: 'sum',
  tooLargeCalls: 'sum',
  unauthenticatedCalls: 'sum',
  deniedCalls: 'sum',
  overloadedCalls: 'sum',
  noSpaceCalls: 'sum',
  unavailableCalls: 'sum',
  timedOutCalls: 'sum',
  internalCalls: 'sum',
  expiredHandshakes: 'sum',
  untrustedHandshakes: 'sum',
  noCertificateHandshakes: 'sum',
  abortedHandshakes: 'sum',
  protocolHandshakes: 'sum',
  slowHandshakes: 'sum',
  overLimitHandshakes: 'sum',
  callP50Ms: 'mean',
  callP99Ms: 'max',
  receivedBytes: 'sum',
  sentBytes: 'sum',
  connections: 'max',
  watchers: 'max',
  /** Clients that were served in a second, and those that only failed in it. Consoles are left out. */
  servedClients: 'max',
  failingClients: 'max',
  // The node's `ClientServiceReport` follows (serving.ts). Read it with `clientServiceReportIn`.
  ownProbe: 'last',
  servedMsAgo: 'last',
  clientRefusal: 'last',
  clientRefusedForMs: 'last',
  wasRefusedClientServed: 'last',
  refusesPuts: 'last',
  stalledMs: 'last',
  revokedHandshakes: 'sum',
  /** Slot of the member in maintenance; 0: none. */
  inMaintenance: 'max',
  /** The flight record continues across generations, and a new generation may reuse slot numbers. */
  generation: 'last',
  /** Every write that was acknowledged before this time, by the host's clock, is in a slot up to `decidedUpTo`. */
  caughtUpAtUnixMs: 'last',
  // More of the `ClientServiceReport`.
  lockout: 'last',
  writesTimeOutForMs: 'last',
  wroteMsAgo: 'last',
  /** Size of the database, which counts against `quotaBytes`. */
  storeBytes: 'max',
  quotaBytes: 'last',
  keys: 'max',
  leases: 'max',
  limitedCalls: 'sum',
  /** Seconds in which something unusual began or ended (judgement/anomalies.ts). The recorder sets this figure. */
  transitions: 'sum',
  /** How full the node's fullest control group is, without its page cache. 0: no group has a memory limit. */
  cgroupMemoryRatio: 'max',
  revision: 'last',
  /** Total time that tasks in the node's parent control group have waited for memory. It continues across restarts. */
  memoryWaitTotalMs: 'last',
  // The totals of client-events.ts, without consoles.
  failedComparisons: 'sum',
  abandonedCalls: 'sum',
  emptyReads: 'sum',
  busyLocks: 'sum',
  lockWaitSeconds: 'sum',
  abandonedLockWaits: 'sum',
  watchLagSeconds: 'sum',
  expiredLeases: 'sum',
  deletedKeys: 'sum',
  openedConnections: 'sum',
  brokenConnections: 'sum',
  /** Size of the node's own backups that it would delete to make room. */
  deletableBackupBytes: 'max',
  oversizedTransactions: 'sum',
  delayedCalls: 'sum',
  /** TCP segments that reached the host out of order. They indicate incoming loss, as retransmissions indicate outgoing loss. */
  tcpOutOfOrder: 'sum',
  /** Why the requests of the client in `lockout` are rejected. Read it with `rejectionReasonOf`. */
  rejection: 'last',
  turnedAwayCalls: 'sum',
  /** 1: the cluster is a standby or frozen. */
  isClosed: 'last',
} as const satisfies Record<string, MetricAggregation>;

/** What a node measures of each other member. */
export const peerMetricAggregations = {
  /** Longest time without a heartbeat from the peer. The silence may have begun in an earlier interval. */
  silentMs: 'max',
  heartbeats: 'sum',
  /** Heartbeats that never came although a later one did. */
  lostHeartbeats: 'sum',
  roundTripMs: 'mean',
  /** What the peer says of its own disk. A node with a bad disk may be unable to record that itself. */
  syncMs: 'max',
  isDiskFull: 'max',
  /** The path to the peer's client port. Read it with `probePathStateOf`. */
  probe: 'last',
} as const satisfies Record<string, MetricAggregation>;

const figure = z.number().nullable().default(null);
const namesOf = <Name extends string>(figures: Record<Name, MetricAggregation>) => Object.keys(figures) as Name[];

/** An object with one value for each figure. */
export function mapMetrics<Name extends string, Value>(
  figures: Record<Name, MetricAggregation>,
  valueFor: (name: Name, position: number) => Value,
): Record<Name, Value> {
  return Object.fromEntries(namesOf(figures).map((name, at) => [name, valueFor(name, at)])) as Record<Name, Value>;
}

/** Covers the `spanMs` that end at `atUnixMs`: a second, ten seconds, a minute or an hour, or longer if the process was stalled. */
export const recordedSampleSchema = z.object({
  atUnixMs: z.number(),
  spanMs: z.number(),
  ...mapMetrics(nodeMetricAggregations, () => figure),
  peers: z.array(z.object({ memberSlot: z.number(), ...mapMetrics(peerMetricAggregations, () => figure) })),
});
export type RecordedSample = z.infer<typeof recordedSampleSchema>;
export type UntimedSample = Omit<RecordedSample, 'atUnixMs'>;

/** Whether the sample combines several seconds, so that times and counts derived from it are approximate. */
export function isCoarseSample({ spanMs, longestPauseMs }: Pick<UntimedSample, 'spanMs' | 'longestPauseMs'>): boolean {
  return spanMs - (longestPauseMs ?? 0) > 5000;
}

/** A node keeps the one-second samples of commits that are slow by these thresholds. */
export const SLOW_COMMIT_THRESHOLDS = { slowFactor: 4, slowFloorMs: 25 } as const;

/** null: not measured. */
export function callCountsIn(sample: UntimedSample): CallCounts | null {
  if (sample.okCalls === null) return null;
  return Object.fromEntries(callOutcomeNames.map((name) => [name, sample[`${name}Calls`] ?? 0]));
}

/** Refused handshakes. null: not measured. */
export function handshakeCountsIn(sample: UntimedSample): HandshakeCounts | null {
  if (sample.okCalls === null) return null;
  return Object.fromEntries(handshakeRefusalNames.map((name) => [name, sample[`${name}Handshakes`] ?? 0]));
}

/** Checked in one loop, because a page has tens of thousands of values. */
const valuesSchema = z.custom<(number | null)[]>(
  (values) => Array.isArray(values) && values.every((value) => value === null || Number.isFinite(value)),
);
/** A measurement without its names: the span, the node's figures, and each peer's member slot and figures. */
export const packedSampleSchema = z.tuple([z.number(), valuesSchema, z.array(z.tuple([z.number(), valuesSchema]))]);
export type PackedSample = z.infer<typeof packedSampleSchema>;

const [nodeNames, peerNames] = [namesOf(nodeMetricAggregations), namesOf(peerMetricAggregations)];

export function packSample(measured: UntimedSample): PackedSample {
  const short = (value: number | null) =>
    value === null || Number.isInteger(value) ? value : Math.round(value * 1000) / 1000;
  return [
    Math.round(measured.spanMs),
    nodeNames.map((name) => short(measured[name])),
    measured.peers.map((peer) => [peer.memberSlot, peerNames.map((name) => short(peer[name]))]),
  ];
}

/** Copies of one object share its layout, which takes far less time and memory than adding each figure. */
const blankSample = { atUnixMs: 0, spanMs: 0, ...mapMetrics(nodeMetricAggregations, () => null), peers: [] };
const blankPeer = { memberSlot: 0, ...mapMetrics(peerMetricAggregations, () => null) };

export function unpackSample(atUnixMs: number, [spanMs, values, peers]: PackedSample): RecordedSample {
  const sample: RecordedSample = { ...blankSample, atUnixMs, spanMs };
  let position = 0;
  for (const name of nodeNames) sample[name] = values[position++] ?? null;
  sample.peers = peers.map(([memberSlot, own]) => {
    const peer: RecordedSample['peers'][number] = { ...blankPeer, memberSlot };
    for (const [at, name] of peerNames.entries()) peer[name] = own[at] ?? null;
    return peer;
  });
  return sample;
}

/** How a run of the node ended. `failed`: it crashed, or exited with an error. `killed`: it ended without recording an exit. */
export const nodeRunEndSchema = z.object({
  way: z.enum(['stopped', 'failed', 'killed', 'outOfMemory', 'hostRestarted']).catch('killed'),
  /** A phrase to print after the node's name, such as "was killed". */
  text: stringOf('text'),
  /** With `failed`: the name of its exit code. Missing: not recorded. */
  exitReason: exitReasonSchema.optional(),
  systemError: systemErrorSchema,
  lastError: lastErrorSchema,
  /** Set if starts have failed since the run ended. `agoMs`: time since the first failed start. */
  failedStart: nodeExitDetailsSchema.extend({ agoMs: z.number() }).optional(),
  /** With `hostRestarted`: the node was not stopped first. */
  isUnclean: z.boolean().optional(),
  /** The revision at which the node stopped serving clients, if it was stopped. */
  revision: z.number().optional(),
  /** Time since the last line of that run. */
  agoMs: z.number(),
  /** Time since the process last existed, if that is known. A frozen process outlives its last line. */
  existedMsAgo: z.number().optional(),
});
export type NodeRunEnd = z.infer<typeof nodeRunEndSchema>;

/** Whether a run ended although nobody had asked the node to stop. */
export function isCrash({ way, exitReason, isUnclean }: Omit<NodeRunEnd, 'agoMs'>): boolean {
  return way === 'hostRestarted' ? isUnclean === true : way !== 'stopped' && exitReason !== 'superseded';
}

/** Another program on the host. `amount` is in CPUs, in bytes written a second, or in bytes of memory. */
export const neighbourProcessSchema = z.object({
  resource: z.enum(['cpu', 'disk', 'memory']),
  kind: z.enum(['process', 'unit']),
  name: stringOf('name'),
  /** The systemd unit of the process. */
  unit: stringOf('name').optional(),
  amount: z.number(),
});
export type NeighbourProcess = z.infer<typeof neighbourProcessSchema>;

export function describeNeighbourProcess({ resource, kind, name, unit, amount }: NeighbourProcess): string {
  const did = {
    cpu: `used ${formatPercent(amount)} of a CPU`,
    disk: `wrote ${formatBytes(amount)} per second`,
    memory: `held ${formatBytes(amount)}`,
  };
  return `the ${kind} "${name}"${unit ? ` of ${unit}` : ''} ${did[resource]}`;
}

/** Many keys deleted by one author. `prefix`: their common folder, or empty. `stamp`: the first revision's stamp. */
const massDeletionSchema = z.object({
  keys: z.number(),
  /** There were too many changes to count, so `keys` is how far the number of all keys fell. */
  isAtLeast: z.boolean(),
  prefix: stringOf('key'),
  fromRevision: z.number(),
  toRevision: z.number(),
  stamp: revisionStampSchema.nullable(),
});
export type MassDeletion = z.infer<typeof massDeletionSchema>;

/** A standby does not follow its source, or backups or log archiving fail. */
const dutyFailureSchema = z.object({
  condition: z.enum(['standbyStopped', 'standbyBehind', 'backupFailed', 'backupOverdue']),
  /** Whole sentences. */
  text: stringOf('text'),
  lastError: lastErrorSchema,
});
export type DutyFailure = z.infer<typeof dutyFailureSchema>;

/** A client or a duty that keeps failing is recorded again at this interval, so a reader need not search further back. */
export const FAILURE_REPEAT_MS = 240_000;

/** Events that only the recorder has. It also keeps every `NodeEvent`. */
export type RecorderEventKind =
  | 'runBegan'
  | 'runEnded'
  | 'slowSync'
  | 'loopPaused'
  | 'clockStepped'
  | 'writesFailed'
  | 'pathChanged'
  | 'snapshotTaken'
  | 'snapshotFetched'
  | 'linkFlawed'
  | 'connectFailed'
  | 'alarmStands'
  | 'busyNeighbour'
  | 'massDeletion'
  | 'change'
  | 'hostFinding'
  | 'hostMended'
  | 'clientFails'
  | 'dutyFailed'
  | 'dutyStillFails'
  | 'dutyResumed'
  | 'recordLost';

export const recordedEventSchema = z.object({
  /** For an event with a duration, this is its end. */
  atUnixMs: z.number(),
  /** A `RecorderEventKind`, a kind of `NodeEvent`, or an unknown kind. */
  kind: stringOf('safe'),
  /** A phrase to print after the node's name. It contains no stored key or value. */
  text: stringOf('text'),
  /** The event's duration; for `clockStepped` the step, which is negative when the clock was set back. */
  ms: z.number().optional(),
  /** Only `runBegan` has these: how the run before ended, and the figure `oomKills`. */
  lastRun: nodeRunEndSchema.optional(),
  oomKills: z.number().nullable().optional(),
  /** Only `runEnded` has these. */
  exitCode: z.number().optional(),
  revision: z.number().optional(),
  /** Only `linkFlawed` has this. `memberSlot` is the peer. */
  flaw: linkProblemSchema.optional().catch(undefined),
  /** Only `busyNeighbour` has this. */
  neighbour: neighbourProcessSchema.optional().catch(undefined),
  /** Only `massDeletion` has this. */
  deletion: massDeletionSchema.optional().catch(undefined),
  /** Only `change` has this. `ms` is the time since the change. */
  change: observedChangeSchema.optional().catch(undefined),
  /** Only `hostFinding` and `hostMended` have this. */
  finding: hostFindingSchema.optional().catch(undefined),
  /** Only `clientFails` has this. */
  lockout: clientLockoutSchema.optional().catch(undefined),
  /** Only `dutyFailed`, `dutyStillFails` and `dutyResumed` have this. */
  duty: dutyFailureSchema.optional().catch(undefined),
  /** Fields of a `NodeEvent`, as the admin socket gives them. */
  boot: z.number().optional(),
  ...nodeEventSchema.omit({ atUnixMs: true, kind: true, text: true }).partial().shape,
});
export type RecordedEvent = z.infer<typeof recordedEventSchema>;

export const recordedPeriodSchema = z.object({ fromUnixMs: z.number(), toUnixMs: z.number() });
export type RecordedPeriod = z.infer<typeof recordedPeriodSchema>;

export const MAX_FLIGHT_SUMMARY_PERIODS = 4000;
const periodsSchema = z.array(recordedPeriodSchema);

/** An overview of a record. Each list is oldest first, on the host's present clock, and may exceed the requested period. */
export const flightRecordSummarySchema = z.object({
  /** The record has samples, or knows that the node was down. */
  recorded: periodsSchema,
  /** Something unusual began or ended. */
  transitions: periodsSchema,
  /** There were transitions, but only samples of minutes or hours are left. */
  summarized: periodsSchema,
  /** Where the next page begins; null: this is the last page. */
  nextUnixMs: z.number().nullable(),
});
export type FlightRecordSummary = z.infer<typeof flightRecordSummarySchema>;

export const flightRecordRequestSchema = recordedPeriodSchema.extend({
  withTraffic: z.boolean().optional(),
  withoutSamples: z.boolean().optional(),
  /** Adds the findings on the host that were already present when the period began. */
  withFindings: z.boolean().optional(),
  /** Combines samples and traffic into steps of this length. Without it, the page has the finest samples that exist. */
  stepMs: z.number().min(1000).max(3_600_000).optional(),
  /** With `stepMs`: does not combine the samples around transitions. */
  withDetail: z.boolean().optional(),
});
export type FlightRecordRequest = z.infer<typeof flightRecordRequestSchema>;

/** Oldest first, on the host's present clock. */
export const flightRecordPageSchema = z.object({
  samples: z.array(z.tuple([z.number(), packedSampleSchema])),
  events: z.array(recordedEventSchema),
  /** Only on request: one entry for each five-second interval in which clients called. */
  traffic: z.array(clientTrafficSchema).optional(),
  /** Where the next page begins; null: this is the last one. */
  nextUnixMs: z.number().nullable(),
  /** How the newest run ended; null: its process is still there, or the record does not say. */
  lastRun: nodeRunEndSchema.nullable(),
});
export type FlightRecordPage = z.infer<typeof flightRecordPageSchema>;
