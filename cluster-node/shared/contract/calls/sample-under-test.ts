/** The sample of a node that has just started alone. Tests override the fields that matter to them. */
import { uncountedSourceAt } from '../clients/former-source.ts';
import type { StandbyReport } from '../clients/standby.ts';
import { summarizeBackupSettings } from '../services/backups.ts';
import type { NodeSample } from './sample.ts';

const latency = { p50Ms: null, p99Ms: null, count: 0 };

/** The settings in a node's report on its backups. */
export const hourlyBackups = { everyMs: 3_600_000, handling: summarizeBackupSettings() };

export const idleNodeSample: NodeSample = {
  nodeId: 'n-00000001',
  memberSlot: 1,
  version: '0.1.0',
  pid: 1,
  startedAtUnixMs: 0,
  role: 'follower',
  believedLeader: 0,
  leaderBallot: 0,
  promised: 0,
  acceptedUpTo: 0,
  decidedUpTo: 0,
  appliedUpTo: 0,
  quorumConnected: false,
  votes: true,
  configuration: { configId: 1, voters: [1], learners: [] },
  behind: null,
  faultySlots: 0,
  snapshotSlot: 0,
  activeAlarms: [],
  isAuthEnabled: false,
  revision: 1,
  keys: 0,
  leases: 0,
  commitLatency: latency,
  fsyncLatency: latency,
  callLatency: latency,
  writePendingMs: 0,
  shortage: null,
  log: { syncedUpTo: 0, foundUpTo: 0, damages: 0 },
  writesTotal: 0,
  readsTotal: 0,
  clients: {
    total: { calls: {}, receivedBytes: 0, sentBytes: 0, refusedHandshakes: {} },
    recent: { calls: {}, refusedHandshakes: {} },
    servedMsAgo: null,
    failedMsAgo: null,
    failingForMs: null,
    connections: 0,
    watchers: 0,
    top: [],
  },
  serving: {
    probes: [],
    servedMsAgo: null,
    refusal: null,
    refusesPuts: false,
    stalledMs: 0,
    limits: [],
    apiServers: [],
  },
  queues: { undecidedSlots: 0, pendingRequests: 0, unsyncedRecords: 0 },
  eventLoopLagMs: null,
  dataBytes: null,
  residentBytes: null,
  store: { bytes: 0, quotaBytes: null },
  certificates: { digest: '', expireAtUnixMs: Date.UTC(2100, 0), trustsSinceUnixMs: 0, revoked: 0 },
  dutiesRevision: 0,
  host: { findings: [], smart: { readAtUnixMs: null, drives: 0, unknown: null, isOverdue: false } },
  maintenance: null,
  peers: [],
  refusals: [],
  faults: [],
};

export const closeStandby: StandbyReport = {
  source: 'old',
  stage: 'following',
  lagMs: 200,
  verifiedMsAgo: 240_000,
  stop: null,
  failure: null,
  isSourceFrozen: false,
  isFirstHand: true,
};

export const unchangedSource = uncountedSourceAt(5, { mayLackMore: false });
