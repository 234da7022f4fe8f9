/** The figures that a node reports once a second. */
import type { PeerRefusal } from '../../shared/contract/cluster/link-problems.ts';
import { type Alarm, isStoppedByAlarm } from '../../shared/contract/common/alarms.ts';
import type { MemberRole } from '../../shared/contract/cluster/configuration.ts';
import type { ActiveNodeFault } from '../../shared/contract/faults/fault.ts';
import type { LeaderSiteReport } from '../../shared/contract/cluster/leader-site.ts';
import type { MemberAddress, NodeConfig } from '../../shared/contract/cluster/node-config.ts';
import type { LoadedCertificates, BriefNodeSample, NodeSamplePercentiles } from '../../shared/contract/calls/sample.ts';
import type { ClientServiceReport } from '../../shared/contract/clients/serving.ts';
import type { KeyValueMachine } from '../../kv/machine.ts';
import { Histogram } from '../../monitoring/metrics/histogram.ts';
import { LatencyWindow } from '../../monitoring/metrics/latency.ts';
import type { PaxosCoreStatus } from '../../paxos/interface.ts';
import { RecorderSampleCounters } from '../../monitoring/recorder/tally.ts';
import { logDamageAlarms } from '../../storage/log/damage.ts';
import type { NodeStorage } from '../../storage/storage.ts';
import { generationHasServed } from '../../shared/contract/cluster/generation.ts';
import { NodeDetectors } from '../../shared/judgement/detectors/node-detectors.ts';
import { WorkProgressMeter } from './work-meter.ts';
import { type RunningSettings, runningSettingsSchema } from '../../shared/contract/cluster/cluster-settings.ts';

export class NodeMeters {
  readonly startedAtUnixMs = Date.now();
  /** From a client's request to its answer. */
  readonly #commit = new LatencyWindow();
  readonly #fsync = new LatencyWindow();
  readonly commitSinceStart = new Histogram();
  readonly fsyncSinceStart = new Histogram();
  /** How late the event loop ran the node's ticks. A node that stalls misses heartbeats. */
  readonly #lag = new LatencyWindow();
  readonly detectors = new NodeDetectors();
  readonly work = new WorkProgressMeter();
  readonly snapshotSyncs = new Histogram();
  /** For the flight recorder, whose intervals are not those of a console. */
  readonly tally = new RecorderSampleCounters();
  writesTotal = 0;
  readsTotal = 0;
  /** Changes of leader that this node has seen. */
  leaderChanges = 0;
  growth: BriefNodeSample['growth'];

  observe(kind: 'write' | 'read', latencyMs: number): void {
    if (kind === 'read') {
      this.readsTotal += 1;
      this.tally.counts.reads += 1;
    } else {
      this.writesTotal += 1;
      this.#commit.record(latencyMs);
      this.tally.commits.record(latencyMs);
      this.commitSinceStart.record(latencyMs);
    }
  }

  /** One group commit. */
  onSync(tookMs: number): void {
    this.#fsync.record(tookMs);
    this.tally.onSync(tookMs);
    this.fsyncSinceStart.record(tookMs);
  }

  /** `tickMs` is the interval at which this should be called. `syncingForMs` is the age of the sync in progress. */
  onTick(nowMs: number, tickMs: number, syncingForMs: number): void {
    this.#lag.record(Math.max(0, this.tally.onTick(nowMs, tickMs, syncingForMs)));
  }

  /** Percentiles of the interval since the previous call. */
  takePercentiles(): NodeSamplePercentiles {
    const eventLoopLagMs = this.#lag.take().p99Ms;
    return {
      commitLatency: this.#commit.take(),
      fsyncLatency: this.#fsync.take(),
      callLatency: this.tally.clients.takeLatency(),
      eventLoopLagMs,
    };
  }
}

export interface NodeSampleSources {
  readonly loaded: {
    readonly config: Pick<NodeConfig, 'generation' | 'seed'> & RunningSettings;
    readonly certificates: { readonly loaded: LoadedCertificates };
  };
  readonly self: MemberAddress;
  readonly version: string;
  readonly process: { readonly pid: number; readonly residentBytes: number };
  readonly core: PaxosCoreStatus;
  readonly machine: KeyValueMachine;
  readonly storage: Pick<
    NodeStorage,
    'damages' | 'writingForMs' | 'syncedUpTo' | 'foundUpTo' | 'unsyncedRecords' | 'dataBytes'
  >;
  readonly meters: NodeMeters;
  readonly duties: { readonly revision: number };
  readonly alerts: BriefNodeSample['alerts'];
  readonly host: { readonly report: BriefNodeSample['host'] };
  readonly backups?: BriefNodeSample['backups'];
  readonly snapshotSlot: number;
  readonly alarms: readonly Alarm[];
  readonly pendingCalls: number;
  readonly watchers: number;
  readonly isConnected: (member: number) => boolean;
  readonly isPortClosed?: (member: number) => boolean;
  readonly lastErrorOf?: (member: number) => string | undefined;
  readonly refusalOf?: (member: number) => PeerRefusal | null;
  readonly pathFlaws?: BriefNodeSample['pathFlaws'];
  readonly crashes?: { repeated(): BriefNodeSample['crashes'] };
  readonly faults: readonly ActiveNodeFault[];
  readonly serving: ClientServiceReport;
  readonly leaderSite?: LeaderSiteReport | undefined;
  readonly maintenance: BriefNodeSample['maintenance'];
  readonly quotaBytes: number | null;
  readonly limitedBy?: number | 'self' | null;
}

export function briefNodeSample(sources: NodeSampleSources): BriefNodeSample {
  const { self, core, machine, storage, meters, process } = sources;
  const slotsWith = (role: MemberRole) =>
    core.configuration.members.filter((member) => member.role === role).map(({ memberSlot }) => memberSlot);
  const limitedBy = sources.limitedBy === 'self' ? self.memberSlot : (sources.limitedBy ?? undefined);
  const activeAlarms = [...(core.faultySlots > 0 ? logDamageAlarms(storage.damages) : []), ...sources.alarms];
  return {
    nodeId: self.nodeId,
    memberSlot: self.memberSlot,
    version: sources.version,
    pid: process.pid,
    startedAtUnixMs: meters.startedAtUnixMs,
    role: core.role,
    believedLeader: core.believedLeader,
    leaderBallot: core.leaderBallot,
    promised: core.promised,
    acceptedUpTo: core.acceptedUpTo,
    decidedUpTo: core.decidedUpTo,
    appliedUpTo: core.appliedUpTo,
    quorumConnected: core.quorumConnected,
    votes: !isStoppedByAlarm(activeAlarms, 'votes'),
    configuration: {
      configId: core.configuration.configId,
      voters: slotsWith('voter'),
      learners: slotsWith('learner'),
    },
    generation: sources.loaded.config.generation?.number,
    generationStartedAtUnixMs: sources.loaded.config.generation?.startedAtUnixMs,
    hasServed: sources.loaded.config.generation && generationHasServed(core.decidedUpTo, sources.loaded.config.seed),
    behind: core.behind,
    work: meters.work.current,
    faultySlots: core.faultySlots,
    snapshotSlot: sources.snapshotSlot,
    activeAlarms,
    alarms: activeAlarms.map(({ text }) => text),
    revision: machine.revision,
    keys: machine.keyCount,
    leases: machine.leases.size,
    writePendingMs: Math.round(storage.writingForMs(performance.now())),
    ...meters.detectors.verdicts,
    log: {
      syncedUpTo: storage.syncedUpTo,
      foundUpTo: storage.foundUpTo,
      damages: storage.damages.filter(({ kind }) => kind !== 'tornTail').length,
    },
    writesTotal: meters.writesTotal,
    readsTotal: meters.readsTotal,
    clients: meters.tally.clients.sample(sources.watchers),
    serving: sources.serving,
    leaderSite: sources.leaderSite,
    maintenance: sources.maintenance,
    queues: {
      undecidedSlots: core.undecidedSlots,
      pendingRequests: Math.max(core.pendingRequests, sources.pendingCalls) + meters.tally.clients.queuedRequests(),
      unsyncedRecords: storage.unsyncedRecords,
    },
    dataBytes: storage.dataBytes,
    residentBytes: process.residentBytes,
    store: { bytes: machine.held.totalBytes, quotaBytes: sources.quotaBytes, limitedBy },
    isAuthEnabled: machine.admin.auth.isEnabled,
    settings: runningSettingsSchema.parse(sources.loaded.config),
    growth: meters.growth,
    dutiesRevision: sources.duties.revision,
    alerts: sources.alerts,
    host: sources.host.report,
    ...(sources.backups && { backups: sources.backups }),
    certificates: sources.loaded.certificates.loaded,
    peers: core.peers.map((peer) => ({
      memberSlot: peer.member,
      connected: sources.isConnected(peer.member),
      roundTripMs: peer.roundTripMs,
      heardMsAgo: peer.heardMsAgo,
      decidedUpTo: peer.decidedUpTo,
      isDiskFull: peer.isDiskFull,
      ...(sources.isPortClosed?.(peer.member) && { isPortClosed: true }),
    })),
    refusals: core.peers.flatMap(({ member }) => sources.refusalOf?.(member) ?? []),
    pathFlaws: sources.pathFlaws,
    linkErrors: linkErrorsIn(sources),
    crashes: sources.crashes?.repeated(),
    faults: sources.faults.map(({ faultId, remainingMs, fault }) => ({ faultId, remainingMs, kind: fault.kind })),
  };
}

function linkErrorsIn({ core, lastErrorOf }: NodeSampleSources): BriefNodeSample['linkErrors'] {
  const errors = core.peers.flatMap(({ member: memberSlot }) => {
    const lastError = lastErrorOf?.(memberSlot);
    return lastError === undefined ? [] : { memberSlot, lastError };
  });
  return errors.length === 0 ? undefined : errors;
}
