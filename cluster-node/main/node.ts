/**
 * A running node. Everything happens on one thread: every event becomes an input of the core (paxos/), which answers with
 * effects that server/loop/core-loop.ts carries out. This file connects the parts, and opens and closes them in order: the
 * log is read and applied before the node talks to anyone, and synced after its last message.
 */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeExitDetails } from '../shared/contract/common/error-kinds.ts';
import type { RecorderSampler } from '../monitoring/recorder/sampler.ts';
import type { PaxosCoreInput } from '../paxos/interface.ts';
import { adminHandlers } from '../server/admin/admin-handlers.ts';
import { NodeFaults } from '../server/admin/node-faults.ts';
import { type ClientServer, createClientServer } from '../server/api/client-server.ts';
import { clientServerLimitsOf } from '../server/api/limits/server-limits.ts';
import { listenForMetrics } from '../server/api/services/health/metrics-listener.ts';
import { removeStagedInputs } from '../server/startup/staged-inputs.ts';
import { NodeClientApiBackend } from '../server/clients/client-port.ts';
import type { PendingClientCalls } from '../server/clients/pending.ts';
import type { ServingGate } from '../server/clients/serving-gate.ts';
import { ServingMonitor } from '../server/clients/serving-monitor.ts';
import { FileDescriptorMonitor } from '../server/events/descriptor-monitor.ts';
import type { CoreLoop } from '../server/loop/core-loop.ts';
import { LogDiskMonitor } from '../server/loop/log-disk.ts';
import { PeerLinks } from '../server/loop/peer-links.ts';
import { CoreTicker } from '../server/loop/ticker.ts';
import { bestLeaderSuccessor, type LeaderHandover } from '../server/members/handover.ts';
import type { LeaderPlacement } from '../server/members/leader-placement.ts';
import type { Reconfigurer } from '../server/members/reconfiguring.ts';
import { CertificateRevocations } from '../server/members/revocations.ts';
import { explainListenError } from '../server/net/listen.ts';
import { LinkFaultFilter } from '../server/peer/link-filter.ts';
import { residentBytes } from '../server/process/resident-bytes.ts';
import { createPaxosCore } from '../server/startup/create-core.ts';
import { openFormerQuorumDetector } from '../server/members/former-quorum.ts';
import { createAuthMarker } from '../server/state/auth-marker.ts';
import { DataFileGuard } from '../server/state/file-guard.ts';
import {
  hasRoomForSecondState,
  isNearQuota,
  reclaimMemoryAtStart,
  reclaimMemoryOnTick,
} from '../server/state/reclaim.ts';
import type { DivergenceMonitor } from '../server/state/replica-check.ts';
import type { ReplicatedState } from '../server/state/snapshots.ts';
import { StateManager } from '../server/state/state-manager.ts';
import { HealthMonitor } from '../server/telemetry/health-monitor.ts';
import { MemoryMonitor } from '../server/telemetry/memory-monitor.ts';
import { briefNodeSample } from '../server/telemetry/sample.ts';
import { VoterMemory } from '../server/telemetry/voter-memory.ts';
import { JitWarmUp } from '../server/warm-up/warm-up.ts';
import { formatExitNotice } from '../services/alerts/exit-notice.ts';
import { NodeAlerts } from '../services/alerts/node-alerts.ts';
import { VERSION } from '../shared/basics/version.ts';
import type { BriefNodeSample } from '../shared/contract/calls/sample.ts';
import { metricsListenerOf } from '../shared/contract/cluster/cluster-settings.ts';
import { generationHasServed } from '../shared/contract/cluster/generation.ts';
import { createCoreLoop } from './node-loop.ts';
import type { NodeComponents } from './node-parts.ts';
import { startBackups } from './start-backups.ts';
import { startServingGate } from './start-gate.ts';
import { startLeadership } from './start-leadership.ts';
import { startMaintenanceLock } from './start-maintenance-lock.ts';
import { startFlightRecording } from './start-recording.ts';
import { startFairSharing } from './start-sharing.ts';
import { serviceSummaryOf, startSelfFreeze, startStandby } from './start-standby.ts';

const HANDOVER_ON_STOP_MS = 1000;
const CLIENT_GRACE_MS = 500;
/** The time allowed to notify clients that are still connected after the grace period of the shutdown. */
const LAST_WORD_MS = 100;
/** How long a stopping node may spend rewriting lost files. A service manager waits ten seconds for a node to stop. */
const REWRITE_ON_STOP_MS = 6000;

export class SynodNode {
  readonly warmUp = new JitWarmUp({
    isServing: () => this.#pending.size > 0,
    hasCapacity: () =>
      this.#parts.recorder.host.hasCapacity &&
      this.#loop.leaderBallot > 0 &&
      !this.#memory.isShort &&
      !this.#isStopping,
  });
  /** Identifies this run of the node. */
  readonly #boot = randomInt(1, 2 ** 48 - 1);
  readonly #parts: NodeComponents;
  readonly #memory: MemoryMonitor;
  readonly #voterMemory: VoterMemory;
  readonly #faults: NodeFaults;
  readonly #logDisk: LogDiskMonitor;
  readonly #check: DivergenceMonitor;
  readonly #gate: ServingGate;
  readonly #links: PeerLinks;
  readonly #state: StateManager;
  readonly #pending: PendingClientCalls;
  readonly #loop: CoreLoop;
  readonly #files: DataFileGuard;
  readonly #descriptors: FileDescriptorMonitor;
  readonly #health: HealthMonitor;
  readonly #handover: LeaderHandover;
  readonly #placement: LeaderPlacement;
  readonly #port: NodeClientApiBackend;
  readonly #clients: ClientServer;
  readonly #reconfiguring: Reconfigurer;
  readonly #serving: ServingMonitor;
  readonly #sampler: RecorderSampler;
  readonly #alerts: NodeAlerts;
  readonly #backups: ReturnType<typeof startBackups>;
  readonly #locks: ReturnType<typeof startMaintenanceLock>;
  readonly #sharing: ReturnType<typeof startFairSharing>;
  readonly #standby: ReturnType<typeof startStandby>;
  readonly #ticker: CoreTicker;
  #closeMetrics: (() => void) | null = null;
  #isStopping = false;
  #isSweeping = false;
  /** Since the last tick. */
  #hasApplied = false;

  constructor(parts: NodeComponents) {
    const { loaded, recovered, membership, eventLog, alarms } = parts;
    const { config, self } = loaded;
    this.#parts = parts;
    // The components below submit inputs to the core's loop. The loop is built after them, because it needs them to
    // execute effects.
    const submit = (input: PaxosCoreInput) => this.#loop.submit(input);
    this.#voterMemory = new VoterMemory({
      membership,
      self: self.memberSlot,
      isConnected: (member) => this.#links.isConnected(member),
      send: (to, memory) => this.#links.sendCall(to, { memory }),
    });
    this.#memory = new MemoryMonitor({
      quotaBytes: config.quotaBytes,
      voterLimit: () => this.#voterMemory.limit,
      onChange: (isShort, text) => alarms[isShort ? 'raise' : 'clear']({ kind: 'memoryShort', text }),
    });
    const filter = new LinkFaultFilter(self.memberSlot);
    this.#faults = new NodeFaults({
      filter,
      clients: { add: (rule) => this.#clients.filter.add(rule) },
      gate: parts.storage.gate,
      downtime: parts.downtime,
      random: Math.random,
      nowMs: () => performance.now(),
      onEnd: (faultId, how) => eventLog.record({ kind: 'faultEnded', faultId, text: `fault ${faultId} ended: ${how}` }),
    });
    this.#logDisk = new LogDiskMonitor({ ...parts, dataDir: loaded.dataDir });
    const later = { links: () => this.#links, loop: () => this.#loop, port: () => this.#port };
    const { check, gate, pending } = startServingGate(parts, later);
    [this.#check, this.#gate, this.#pending] = [check, gate, pending];
    const revocations = new CertificateRevocations({ ...loaded, logger: parts.logger });
    this.#links = new PeerLinks({
      ...parts,
      check,
      self,
      tls: loaded.peerTls,
      revocations,
      promised: recovered.core.promised,
      filter,
      logDisk: this.#logDisk,
      isLoopBacklogged: () => this.#loop.isBacklogged,
      isAbandoned: ({ boot, sequence }) => boot === this.#boot && !pending.isWanted(sequence),
      submit,
      onLink: () => this.#port.onLink(),
      onBackupConnection: (socket) => (this.#backups ? this.#backups.serve(socket) : socket.destroy()),
      onSuperseded: (generationId) => this.#onSuperseded(generationId),
      formerQuorum: openFormerQuorumDetector(parts),
      hasServed: () => generationHasServed(this.#loop.status().decidedUpTo, loaded.seed),
      onMemberCall: (from, call) => {
        if ('id' in call) memberChanges.onCall(from, call);
        else if ('maintenance' in call) this.#locks.hear(from, call.maintenance);
        else if ('sharing' in call) this.#sharing.onReport(from, call.sharing);
        else if ('memory' in call) this.#voterMemory.hear(from, call.memory);
        else if ('leaseAges' in call || 'leaseGrace' in call) this.#port.leases.hear(call);
        else if ('grantors' in call) this.#port.grantors.hear(from, call.grantors);
        else if ('formerSource' in call) this.#standby.hear(call.formerSource);
        else if ('clientArrival' in call) this.#standby.arrival.hear(call.clientArrival);
        else if ('unixMs' in call) this.#port.stamper.hear(from, call.unixMs);
        else if ('shipping' in call || 'verification' in call) this.#backups?.hear(from, call);
        else this.#placement.onCall(from, call);
      },
      onGossip: (from, gossip) => this.#alerts.hear(from, gossip),
      serveSnapshot: (from, socket) => parts.snapshots.serve(from, socket),
    });
    this.#state = new StateManager(recovered.machine, {
      ...parts,
      check,
      onConfiguration: (configuration, fromSlot) => {
        this.#links.onConfiguration(configuration, fromSlot);
        this.#clients.recheckCertificates();
      },
      isMemoryTight: () => isNearQuota(this.#state.machine, this.#memory, performance.now()),
    });
    this.#ticker = new CoreTicker({
      ...config,
      nowMs: () => performance.now(),
      onTick: this.#onTick.bind(this),
      onProbe: this.#measureLag.bind(this),
    });
    const core = createPaxosCore(loaded, recovered, this.#boot);
    this.#loop = createCoreLoop(core, {
      ...parts,
      boot: this.#boot,
      state: this.#state,
      check,
      pending,
      peers: this.#links.transport,
      ticker: this.#ticker,
      onApplied: (slot) => {
        // Before watchers are notified, because a standby may lack a lease expiry that was decided after its freeze.
        if (this.#state.machine.admin.freeze !== null) this.#clients.endTurnedAway();
        this.#port.onApplied(slot);
        this.#hasApplied = true;
      },
      fitsInMemory: (fileBytes) => hasRoomForSecondState(this.#state.machine, this.#memory, fileBytes),
      // Check for lost files before exiting: if the log file was truncated, the entry's only copy is in memory.
      onEntryDamaged: (damage) => void this.#files.recheck().then((wasLost) => wasLost || parts.onEntryDamaged(damage)),
    });
    this.#files = new DataFileGuard({
      ...parts,
      dataDir: loaded.dataDir,
      state: () => this.#stateNow(),
      acceptedAbove: (slot) => core.acceptedAbove(slot),
      onDurable: (upTo) => submit({ kind: 'durable', upTo }),
    });
    this.#health = new HealthMonitor(this.#ticker.shortestMs, (health) => {
      this.#placement.health = health;
      submit({ kind: 'health', health });
    });
    const stepDown = () => this.#handOverToBest(config.electionTimeoutMs + HANDOVER_ON_STOP_MS);
    const { handover, placement, reconfiguring, memberChanges } = startLeadership(parts, {
      loop: this.#loop,
      links: this.#links,
      hasFault: () => this.#faults.list().length > 0,
      isStrained: () => this.#isStopping || this.#memory.isShort || this.#locks.holder === self.memberSlot,
      stepDown,
    });
    [this.#handover, this.#placement, this.#reconfiguring] = [handover, placement, reconfiguring];
    this.#port = new NodeClientApiBackend({
      ...parts,
      config,
      self,
      boot: this.#boot,
      pending,
      state: this.#state,
      check,
      gate,
      loop: this.#loop,
      logDisk: this.#logDisk,
      memory: this.#memory,
      links: this.#links,
      memberChanges,
      handover: this.#handover,
      placement: this.#placement,
      revoked: () => loaded.certificates.revoked,
      service: { limits: () => this.#clients.sharing.limits.orders(), summary: () => serviceSummaryOf(parts) },
      selfFreeze: startSelfFreeze(parts, later.port),
      isLeaseHeld: (id) => this.#standby.holdsLease(id),
      onServing: () => void removeStagedInputs(parts),
      metricSources: () => ({ host: parts.host, serving: this.#serving.report(), loaded }),
    });
    this.#standby = startStandby(parts, {
      port: this.#port,
      loop: this.#loop,
      links: this.#links,
      revocations,
      limit: (orders) => this.#sharing.merge(orders),
    });
    this.#clients = createClientServer(this.#port, loaded.clientTls, clientServerLimitsOf(config));
    this.#descriptors = new FileDescriptorMonitor(this.#clients.listener, alarms);
    this.#sharing = startFairSharing(parts, { sharing: this.#clients.sharing, loop: this.#loop, links: this.#links });
    this.#serving = new ServingMonitor({
      ...parts,
      status: () => this.#loop.status(),
      limits: this.#clients.sharing.limits,
      admin: () => this.#state.machine.admin,
      standby: () => this.#standby.report(),
      port: this.#port,
    });
    this.#sampler = startFlightRecording(parts, { boot: this.#boot, port: this.#port }, () => ({
      core: this.#loop.status(),
      ...this.#port.takeFigures(),
      dataBytes: parts.storage.dataBytes,
      deletableBackupBytes: this.#backups?.deletableBytes ?? 0,
      inMaintenance: this.#locks.holder,
      isDiskFull: this.#logDisk.isFull,
      isMemoryShort: this.#memory.isShort,
      cgroupMemoryRatio: this.#memory.cgroupRatio,
      serving: this.#serving.report(),
      backupProblem: this.#backups?.problem,
    }));
    const glance = () => this.#glance();
    this.#locks = startMaintenanceLock(parts, {
      port: this.#port,
      loop: this.#loop,
      links: this.#links,
      glance,
      stepDown,
    });
    this.#alerts = new NodeAlerts({ ...parts, glance, links: this.#links, clients: this.#clients });
    const { limits } = this.#clients.sharing;
    const running = { port: this.#port, loop: this.#loop, links: this.#links, standby: this.#standby };
    this.#backups = startBackups(parts, { ...running, gate, filter, limits });
    parts.diskEvents.on('durable', (upTo, tookMs) => {
      this.#parts.meters.onSync(tookMs);
      this.#health.onSync(tookMs);
      this.#files.onWritten(upTo);
    });
    parts.diskEvents.on('stalled', (isStalled, error) => {
      this.#logDisk.onStalled(isStalled, error);
      // While nothing becomes durable this node must not lead.
      this.#health.onDiskFull(this.#logDisk.isFull, performance.now());
    });
  }

  async open(): Promise<void> {
    const { recovered, storage, snapshots, eventLog, admin, logger } = this.#parts;
    const { clientPort, peerPort } = this.#parts.loaded.self;
    const { peer, client: host } = this.#parts.loaded.listen;
    await reclaimMemoryAtStart(this.#state.machine, this.#memory, performance.now());
    this.#check.open(performance.now());
    this.#links.expectAt(this.#state.machine.admin.places);
    await explainListenError({ purpose: 'peer', host: peer, port: peerPort }, this.#links.transport.open(peer));
    const listening = this.#clients.listen({ host, port: clientPort }).then(() => undefined);
    await explainListenError({ purpose: 'client', host, port: clientPort }, listening);
    await this.#clients
      .listenLocally(this.#parts.loaded.apiSocket)
      .catch((err: unknown) => logger.warn({ err }, 'the client API has no unix socket'));
    const metrics = metricsListenerOf(this.#parts.loaded.config, host);
    if (metrics !== null) this.#closeMetrics = await listenForMetrics(this.#port, metrics);
    this.#addPeriodicWork();
    this.#ticker.start();
    const { decidedUpTo } = recovered.core;
    logger.info({ ...storage.found, decidedUpTo }, 'read the log');
    eventLog.onDamages(storage.damages, recovered.core.faulty.length > 0);
    if (snapshots.newest !== null) this.#check.onSnapshot(snapshots.newest);
    eventLog.record({ kind: 'started', text: `started ${VERSION} with ${decidedUpTo} decided slots` });
    this.#alerts.open();
    await this.#parts.duties.loaded;
    admin.serve(
      adminHandlers({
        ...this.#parts,
        boot: this.#boot,
        alerts: this.#alerts,
        locks: this.#locks,
        sharing: this.#sharing,
        faults: this.#faults,
        handover: this.#handover,
        placement: this.#placement,
        reconfiguring: this.#reconfiguring,
        glance: () => this.#glance(),
        serving: this.#serving,
        backups: this.#backups,
        standby: this.#standby,
        port: this.#port,
        status: () => this.#loop.status(),
      }),
    );
  }

  /** Hands over leadership if this node leads, finishes the clients' calls, archives the end of the log, and closes everything. */
  async stop(): Promise<void> {
    if (this.#isStopping) return;
    this.#isStopping = true;
    const archiveTail = this.#backups?.prepareStop();
    await this.#handOverToBest(HANDOVER_ON_STOP_MS);
    this.#port.isStopping = true;
    const lastWord = setTimeout(() => this.#pending.stop(), CLIENT_GRACE_MS);
    await this.#clients.close(CLIENT_GRACE_MS + LAST_WORD_MS);
    clearTimeout(lastWord);
    this.#parts.recorder.finalRevision = this.#state.machine.revision;
    await archiveTail?.();
    this.announceExit({ exitReason: 'stopped' });
    await this.close();
  }

  /** Tells the peers why the process ends. It may exit as soon as this returns. */
  announceExit(exit: NodeExitDetails): void {
    this.#links.sendLastCall({ alerts: formatExitNotice(exit) });
  }

  /** Closes everything at once. */
  async close(): Promise<void> {
    const { snapshots, storage, disks, logNotes, admin } = this.#parts;
    this.#isStopping = this.#port.isStopping = true;
    this.#ticker.stop();
    this.#closeMetrics?.();
    this.#alerts.close();
    this.#backups?.close();
    this.#standby.close();
    this.#pending.stop();
    this.#loop.stop();
    // End injected faults first, because a stalled disk would keep the log from closing.
    this.#faults.close();
    // Rewrite any files that were lost in the last second. Otherwise they would be missing at the next start.
    await Promise.race([this.#files.recheck(), sleep(REWRITE_ON_STOP_MS, null, { ref: false })]);
    await Promise.all([this.#clients.close(0), this.#links.transport.close(), snapshots.close(), disks.close()]);
    await logNotes.close();
    await storage.close();
    await admin.close();
  }

  #addPeriodicWork(): void {
    const { periodic, snapshots, pauses, duties, alarms, host } = this.#parts;
    periodic.add({
      recordSample: (nowMs) => this.#sampler.sample(nowMs),
      compareLogs: (nowMs) => this.#check.logs.tick(nowMs),
      checkServingGate: (nowMs) => this.#gate.tick(nowMs),
      checkServing: (nowMs) => this.#serving.check(nowMs, this.#state.machine.revision),
      awaitClients: () => this.#standby.arrival.check(),
      disconnectRemovedMembers: (nowMs) => this.#links.reach(nowMs),
      reportRevocations: (nowMs) => this.#links.reportRevocations(nowMs),
      placeLeader: (nowMs) => this.#placement.tick(nowMs),
      reportMaintenance: (nowMs) => this.#locks.tick(nowMs),
      reportSharing: (nowMs) => this.#sharing.report(nowMs),
      reportMemory: (nowMs) => {
        const { held } = this.#state.machine;
        this.#voterMemory.exchange(this.#memory.room(held, nowMs), held.totalBytes, nowMs);
      },
      markAuthentication: createAuthMarker(this.#parts, () => this.#state.machine.admin.auth.isEnabled),
      checkDataFiles: () => this.#files.poll(),
      checkDescriptors: () => this.#descriptors.check(),
      takeSnapshots: (nowMs) => {
        snapshots.retry(() => this.#stateNow(), nowMs);
        if (this.#loop.leaderBallot > 0) pauses.tick(this.#state, snapshots, nowMs);
      },
      reloadDuties: () => duties.loaded.then(() => duties.poll()),
      scheduleBackups: () => this.#backups?.schedule(),
      checkMemory: (nowMs) => {
        this.#isSweeping = reclaimMemoryOnTick(this.#state.machine, this.#memory, nowMs, this.#ticker.shortestMs);
      },
      expireAlarms: (nowMs) => alarms.tick(nowMs),
      // A reading that hangs must not delay the other readings.
      checkHardware: () => void host.check(),
    });
  }

  /** Returns how long the log's write in progress has lasted. */
  #measureLag(nowMs: number, plannedMs: number): number {
    const writingForMs = this.#parts.storage.writingForMs(nowMs);
    this.#health.onTick(nowMs, Math.max(writingForMs, this.#files.heldForMs(nowMs)), plannedMs);
    this.#parts.meters.onTick(nowMs, plannedMs, writingForMs);
    return writingForMs;
  }

  #onTick(nowMs: number, plannedMs: number): boolean {
    const writingForMs = this.#measureLag(nowMs, plannedMs);
    this.#loop.submit({ kind: 'tick' });
    if (this.#hasApplied || this.#isSweeping) this.#parts.periodic.wake('checkMemory');
    this.#hasApplied = false;
    this.#parts.periodic.runDue(nowMs);
    this.#port.tick(nowMs);
    return this.#isSweeping || writingForMs > 0 || this.#port.leases.clock.isInPass;
  }

  #stateNow(): ReplicatedState {
    return { machine: this.#state.machine, configuration: this.#parts.membership.configuration };
  }

  #onSuperseded(generationId: string): void {
    if (this.#isStopping) return;
    this.#isStopping = this.#port.isStopping = true;
    this.#loop.stop();
    this.#parts.onSuperseded(generationId);
  }

  #glance(): BriefNodeSample {
    return briefNodeSample({
      ...this.#parts,
      self: this.#parts.loaded.self,
      version: VERSION,
      process: { pid: process.pid, residentBytes: residentBytes() },
      core: this.#loop.status(),
      machine: this.#state.machine,
      alerts: this.#alerts.status,
      snapshotSlot: this.#parts.snapshots.newestSlot,
      alarms: this.#parts.alarms.list(),
      pendingCalls: this.#pending.size,
      watchers: this.#port.watches.size,
      ...this.#links.sampleSources(),
      faults: this.#faults.list(),
      quotaBytes: this.#memory.quotaBytes,
      limitedBy: this.#memory.limitedBy,
      backups: this.#backups?.report(),
      serving: this.#serving.report(),
      maintenance: this.#locks.turn,
      leaderSite: this.#placement.report(),
    });
  }

  /** Waits first for a hand-over that an operator has already started. */
  async #handOverToBest(timeoutMs: number): Promise<void> {
    if (this.#handover.underWay) await Promise.race([this.#handover.underWay, sleep(timeoutMs)]);
    const status = this.#loop.status();
    const target = bestLeaderSuccessor(status, this.#parts.loaded.config.electionTimeoutMs, {
      isPreferred: (member) => this.#placement.isInSite(member),
      inMaintenance: this.#locks.holder,
    });
    if (status.role === 'leader' && target !== undefined) await this.#handover.to(target, timeoutMs);
  }
}
