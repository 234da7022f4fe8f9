/** The node as the client API (api/) sees it. Requests wait here until they are answered. */
import { freezeAlarmOf } from '../../kv/admin/admin-state.ts';
import type { RevokedCertificate } from '../../shared/contract/cluster/trust.ts';
import {
  type ClientCall,
  type ClientApiBackend,
  NodeUnavailableError,
  type Requester,
  type SnapshotSource,
  TIME_TO_ANSWER_MS,
} from '../api/backend/backend.ts';
import type { Ballot, MemberSlot, Slot } from '../../shared/contract/cluster/ballot.ts';
import type { ConfigurationChange, Member } from '../../shared/contract/cluster/configuration.ts';
import type { MemberAddress, NodeConfig } from '../../shared/contract/cluster/node-config.ts';
import type { MemberCall } from '../../shared/contract/calls/member-call.ts';
import type { RequestId } from '../../shared/contract/cluster/peer.ts';
import { encodeCommand, type KvOperation } from '../../kv/command.ts';
import type { KvOperationResult } from '../../kv/execute.ts';
import type { KeyValueMachine } from '../../kv/machine.ts';
import { txnHasPut } from '../../kv/transaction.ts';
import { WatchRegistry } from '../../kv/watches.ts';
import type { ClientMeter } from '../../monitoring/metrics/clients/client-meter.ts';
import type { FlightRecorder } from '../../monitoring/recorder/recorder.ts';
import type { ObservedChange } from '../../shared/contract/common/observed-change.ts';
import type { NodeStorage } from '../../storage/storage.ts';
import type { LoadedNodeConfig } from '../startup/load-config.ts';
import { peerReleaseNeededFor, upgradeRefusalOf } from '../api/services/basics/upgrade-guard.ts';
import type { AlarmRegistry } from '../events/alarms.ts';
import { PeriodicTasks } from '../process/periodic-work.ts';
import type { CoreLoop } from '../loop/core-loop.ts';
import type { LogDiskMonitor } from '../loop/log-disk.ts';
import type { PeerLinks } from '../loop/peer-links.ts';
import type { LeaderHandover } from '../members/handover.ts';
import type { LeaderPlacement } from '../members/leader-placement.ts';
import type { MemberChangeForwarder } from '../members/member-changes.ts';
import type { NodeMembership } from '../members/membership.ts';
import { AutoCompactor } from './auto-compactor.ts';
import { CaughtUpMonitor } from './caught-up.ts';
import { LeaseGrantorExchange } from './grantor-exchange.ts';
import { LeaseExpirer } from './lease-expirer.ts';
import { LocalReaderReporter } from './local-readers.ts';
import { type NodeMetricSources, renderNodeMetrics } from '../telemetry/node-metrics.ts';
import { ThreadedPasswordHasher } from './passwords.ts';
import type { PendingClientCalls } from './pending.ts';
import type { MemoryMonitor } from '../telemetry/memory-monitor.ts';
import type { NodeMeters } from '../telemetry/sample.ts';
import { RecoveryGate } from './recovery-gate.ts';
import type { RevisionAgeStore } from './revision-ages.ts';
import type { ServingGate } from './serving-gate.ts';
import { snapshotSource } from './snapshot-source.ts';
import { RevisionStamper } from './stamper.ts';
import type { DivergenceMonitor } from '../state/replica-check.ts';
import type { StateManager } from '../state/state-manager.ts';
import { OutdatedStandbys } from './outdated-standbys.ts';
import { isOnlyServingGeneration, mayProposeHousekeeping } from './own-proposals.ts';

/** Maximum number of client requests that may wait at this node; further requests must retry later. */
const MAX_PENDING_CALLS = 20_000;

export const clientActivatedAlarm = {
  kind: 'activated',
  text: 'puts are refused because a client has activated an alarm; etcdctl alarm disarm clears it',
} as const;

export interface NodeApiBackendDeps {
  readonly config: Pick<
    NodeConfig,
    'clusterId' | 'generation' | 'seed' | 'electionTimeoutMs' | 'autoCompaction' | 'recordChanges'
  >;
  readonly self: MemberAddress;
  readonly boot: number;
  readonly meters: NodeMeters;
  readonly pending: PendingClientCalls;
  readonly membership: Pick<NodeMembership, 'configuration' | 'members' | 'slots'>;
  /** Its machine is replaced when a snapshot comes from a peer. */
  readonly state: Pick<StateManager, 'machine'>;
  readonly check: Pick<DivergenceMonitor, 'isOdd'>;
  readonly gate: Pick<ServingGate, 'isShut' | 'admission'>;
  readonly loop: Pick<CoreLoop, 'status' | 'leaderBallot' | 'submit' | 'reserve' | 'isBacklogged'>;
  readonly storage: Pick<NodeStorage, 'dataBytes'>;
  readonly logDisk: Pick<LogDiskMonitor, 'isFull' | 'isBacklogged'>;
  readonly memory: Pick<MemoryMonitor, 'isShort' | 'quotaBytes'>;
  readonly handover: Pick<LeaderHandover, 'to'>;
  readonly placement: Pick<LeaderPlacement, 'choose'>;
  readonly links: Pick<PeerLinks, 'releaseOf' | 'isConnected' | 'expectAt' | 'isOvertaken' | 'sendCall'>;
  readonly alarms: Pick<AlarmRegistry, 'raise' | 'clear'>;
  readonly memberChanges: Pick<MemberChangeForwarder, 'request'>;
  /** Without the saved ages, periodic compaction starts over at each restart. */
  readonly revisionAges?: RevisionAgeStore;
  readonly recorder?: Pick<FlightRecorder, 'change'>;
  readonly revoked?: () => readonly RevokedCertificate[];
  readonly service?: ClientApiBackend['service'];
  /** Whether a former source may still renew a lease whose time is up here. */
  readonly isLeaseHeld?: (id: bigint) => boolean;
  /** Freezes a cluster that was replaced while it was down. */
  readonly selfFreeze?: { readonly isPending: boolean; poll(): void };
  /** Called once, when the node first has every acknowledged write of a generation that has committed. */
  readonly onServing?: () => void;
  /** What only the metrics need. */
  readonly metricSources: () => Pick<NodeMetricSources, 'host' | 'serving'> & {
    loaded: Pick<LoadedNodeConfig, 'certificates'>;
  };
}

export class NodeClientApiBackend implements ClientApiBackend {
  readonly watches: WatchRegistry;
  readonly passwords = new ThreadedPasswordHasher();
  readonly leases: LeaseExpirer;
  readonly stamper: RevisionStamper;
  readonly grantors = new LeaseGrantorExchange(this, (to, grantors) => this.#deps.links.sendCall(to, { grantors }));
  isStopping = false;
  /** Monotonic. Before the first call, the start of this node. */
  standbyCalledAtMs = performance.now();
  readonly outdatedStandbys = new OutdatedStandbys(() => performance.now());
  readonly #deps: NodeApiBackendDeps;
  readonly #periodic = new PeriodicTasks();
  readonly #caughtUp: CaughtUpMonitor;
  readonly #recovery: RecoveryGate;
  readonly #compactor: AutoCompactor | undefined;
  readonly #localReaders = new LocalReaderReporter({
    hasWatchers: () => this.watches.size > 0,
    report: (hasLocalReaders) => this.#tellPeers({ hasLocalReaders }),
  });
  readonly #leads = () => mayProposeHousekeeping(this.#deps.loop.status(), this.#deps.config);
  /** A standby's source decides about its leases and history. */
  readonly #leadsOpenly = () => this.#isOpen && this.#leads();

  constructor(deps: NodeApiBackendDeps) {
    this.#deps = deps;
    this.#recovery = new RecoveryGate(deps);
    this.leases = new LeaseExpirer(this, {
      ballot: () =>
        isOnlyServingGeneration(this.machine.appliedUpTo, deps.config) && this.#isOpen ? this.leaderBallot : 0,
      leads: this.#leadsOpenly,
      isHeld: (id) => deps.isLeaseHeld?.(id) ?? false,
      tellPeers: (call) => this.#tellPeers(call),
    });
    this.stamper = new RevisionStamper(this, {
      isWanted: deps.config.recordChanges ?? false,
      nowMs: () => performance.now(),
      nowUnixMs: () => Date.now(),
      leads: this.#leads,
      tell: (member, unixMs) => deps.links.sendCall(member, { unixMs }),
    });
    let { onServing } = deps;
    this.#caughtUp = new CaughtUpMonitor({
      read: (timeoutMs) => deps.pending.ownRead(timeoutMs),
      hasLeader: () => this.#refusal() === null && deps.loop.status().believedLeader !== 0,
      nowMs: () => performance.now(),
      nowUnixMs: () => Date.now(),
      onCaughtUp: () => {
        if (!isOnlyServingGeneration(this.machine.appliedUpTo, deps.config)) return;
        onServing?.();
        onServing = undefined;
      },
    });
    const { autoCompaction } = deps.config;
    this.#compactor = autoCompaction && new AutoCompactor(this, autoCompaction, deps.revisionAges);
    this.watches = new WatchRegistry({
      history: () => this.machine.history,
      nowMs: () => performance.now(),
      onAdded: () => this.onLocalRead(),
      later: (delayMs, run) => void (delayMs < 1 ? setImmediate(run) : setTimeout(run, delayMs)),
    });
    this.#periodic.add({
      expireRequests: () => deps.pending.expire(),
      expireLeases: (nowMs) => this.leases.tick(nowMs),
      exchangeClocks: (nowMs) => this.stamper.tick(nowMs),
      fetchGrantors: (nowMs) => this.grantors.tick(nowMs),
      compactHistory: (nowMs) => this.#compactor?.compactIfDue(nowMs, this.#leadsOpenly),
      proveCaughtUp: () => this.#caughtUp.prove(),
      reportLocalReaders: (nowMs) => this.#localReaders.repeat(nowMs),
      checkClientAlarms: (nowMs) => {
        this.#checkAlarms();
        this.#recovery.checkAlarms(nowMs);
      },
    });
  }

  get isFreezing(): boolean {
    return this.#deps.selfFreeze?.isPending ?? false;
  }

  get #isOpen(): boolean {
    return !this.machine.admin.isClosed && !this.isFreezing;
  }

  /** The machine has applied everything up to this slot. */
  onApplied(slot: Slot): void {
    this.#deps.pending.appliedUpTo(slot);
    this.watches.onApplied();
    this.#deps.links.expectAt(this.machine.admin.places);
  }

  /** A connection to a peer was made or lost. A new peer needs this node's clock before its first write. */
  onLink(): void {
    this.#periodic.wake('exchangeClocks');
  }

  /** Call this often; `nowMs` is monotonic. */
  tick(nowMs: number): void {
    this.#deps.selfFreeze?.poll();
    this.#periodic.runDue(nowMs);
  }

  #checkAlarms(): void {
    const { alarms } = this.#deps;
    // A freeze has a condition of its own.
    if (this.machine.admin.alarms.every(freezeAlarmOf))
      alarms.clear({ kind: 'activated', text: "a client's alarm was disarmed" });
    else alarms.raise(clientActivatedAlarm);
  }

  /** For one sample of the flight record. */
  takeFigures() {
    return {
      pendingRequests: this.#deps.pending.size + this.meter.queuedRequests(),
      watchers: this.watches.size,
      generation: this.generation,
      caughtUpAtUnixMs: this.#caughtUp.take(),
      storeBytes: this.machine.held.totalBytes,
      quotaBytes: this.#deps.memory.quotaBytes,
      keys: this.machine.keyCount,
      leases: this.machine.leases.size,
      revision: this.machine.revision,
    };
  }

  get clusterId(): string {
    return this.#deps.config.clusterId;
  }

  get generation(): number {
    return this.#deps.config.generation?.number ?? 1;
  }

  get takenBackTo(): Slot {
    const { standby } = this.machine.admin;
    return Math.max(this.#deps.config.generation?.takenBackTo ?? 0, standby?.isLossy ? standby.openedAt : 0);
  }

  get service(): ClientApiBackend['service'] {
    return this.#deps.service;
  }

  get revoked(): readonly RevokedCertificate[] {
    return this.#deps.revoked?.() ?? [];
  }

  get self(): MemberAddress {
    return this.#deps.self;
  }

  get members(): readonly Member[] {
    return this.#deps.membership.members;
  }

  get machine(): KeyValueMachine {
    return this.#deps.state.machine;
  }

  get quotaBytes(): number | null {
    return this.#deps.memory.quotaBytes;
  }

  /** As in etcd: no lease may expire just because of a failover. */
  get minLeaseSeconds(): number {
    return Math.ceil((1.5 * this.#deps.config.electionTimeoutMs) / 1000);
  }

  leaseSecondsLeft(id: bigint): number | null {
    return this.leases.secondsLeft(id);
  }

  get leaderBallot(): Ballot {
    return this.#deps.loop.leaderBallot;
  }

  get nextMemberSlot(): MemberSlot {
    return this.#deps.membership.configuration.nextMemberSlot;
  }

  changeMembers(change: ConfigurationChange, timeoutMs: number, call?: ClientCall) {
    if (this.#recovery.isShut) return Promise.resolve({ kind: 'notLeader' } as const);
    return this.#deps.memberChanges.request(change, timeoutMs, call);
  }

  isConnected(member: MemberSlot): boolean {
    return this.#deps.links.isConnected(member);
  }

  releaseOf(member: MemberSlot) {
    return this.#deps.links.releaseOf(member);
  }

  get isShut(): boolean {
    return this.#deps.gate.isShut;
  }

  get awaitsCommit(): boolean {
    return this.#recovery.isShut;
  }

  get isDiskBacklogged(): boolean {
    return this.#deps.logDisk.isBacklogged;
  }

  admission(): Promise<void> | null {
    return this.#deps.gate.admission();
  }

  propose(operation: KvOperation, timeoutMs: number, by?: Requester): Promise<KvOperationResult> {
    if (!this.stamper.isUnchecked) return this.#propose(operation, timeoutMs, by);
    // Wait for a read barrier, by which time the peers have reported their clocks. The request needs a leader anyway.
    const deadlineMs = performance.now() + timeoutMs;
    return this.readBarrier(timeoutMs, by).then(
      () => this.#propose(operation, Math.max(0, deadlineMs - performance.now()), by),
      (error: NodeUnavailableError) => {
        this.onWriteFailed(error.reason);
        throw error;
      },
    );
  }

  #propose(operation: KvOperation, timeoutMs: number, by?: Requester): Promise<KvOperationResult> {
    const { pending, loop, meters } = this.#deps;
    const upgradeRefusal = upgradeRefusalOf(this, peerReleaseNeededFor[operation.kind]);
    if (upgradeRefusal) return Promise.reject(upgradeRefusal);
    const refusal = this.#refusal(operation.kind === 'leaseRenew') ?? this.#refusalOfChange(operation, by);
    if (refusal) {
      this.onWriteFailed(refusal.reason);
      return Promise.reject(refusal);
    }
    const { sequence, acknowledgedBelow } = pending.next();
    const request = this.requestId(sequence);
    const stamp = this.stamper.stamp(by?.author, by?.atUnixMs);
    const envelope = { request, acknowledgedBelow, user: by?.user, stamp };
    if (by?.narrow !== undefined) {
      const { narrow } = by;
      loop.reserve(request, () => encodeCommand(envelope, narrow()));
      return pending.proposal(sequence, timeoutMs, by.call);
    }
    const value = encodeCommand(envelope, operation);
    meters.tally.counts.requestBytes += value.length;
    const result = pending.proposal(sequence, timeoutMs, by?.call);
    loop.submit({ kind: 'propose', request, value, waitMs: leaderWaitMs(timeoutMs, by) });
    return result;
  }

  readBarrier(timeoutMs: number, by?: Pick<Requester, 'isPatient'>): Promise<void> {
    const refusal = this.#refusal();
    return refusal ? Promise.reject(refusal) : this.#deps.pending.read(timeoutMs, leaderWaitMs(timeoutMs, by));
  }

  onStandbyCall(): void {
    this.standbyCalledAtMs = performance.now();
  }

  onLocalRead(): void {
    this.#localReaders.onRead();
  }

  onOverload(): void {
    this.leases.onOverload();
  }

  status() {
    const { believedLeader, decidedUpTo, appliedUpTo } = this.#deps.loop.status();
    return { believedLeader, decidedUpTo, appliedUpTo };
  }

  async handOver(to: MemberSlot, timeoutMs: number) {
    this.#deps.placement.choose(to);
    return (await this.#deps.handover.to(to, timeoutMs)).outcome;
  }

  troubles() {
    const { loop, logDisk, memory, check } = this.#deps;
    const { peers } = loop.status();
    return this.members.map(({ nodeId, memberSlot }) => {
      const isFull = peers.some((peer) => peer.member === memberSlot && peer.isDiskFull);
      const noSpace = memberSlot === this.self.memberSlot ? logDisk.isFull || memory.isShort : isFull;
      return { nodeId, noSpace, corrupt: check.isOdd(memberSlot) };
    });
  }

  snapshot(): SnapshotSource {
    const { membership, state } = this.#deps;
    const { configuration } = membership;
    return snapshotSource(state.machine, { clusterId: this.clusterId, configuration });
  }

  metrics(): string {
    const { self, state, meters, pending, loop, storage, logDisk } = this.#deps;
    const { host, serving, loaded } = this.#deps.metricSources();
    return renderNodeMetrics({
      clusterId: this.clusterId,
      self,
      meters,
      machine: state.machine,
      core: loop.status(),
      pendingCalls: pending.size,
      watchers: this.watches.size,
      dataBytes: storage.dataBytes,
      quotaBytes: this.#deps.memory.quotaBytes,
      isDiskFull: logDisk.isFull,
      host,
      serving,
      certificatesEndAtUnixMs: loaded.certificates.loaded.expireAtUnixMs,
    });
  }

  get meter(): ClientMeter {
    return this.#deps.meters.tally.clients;
  }

  observe(kind: 'write' | 'read', latencyMs: number): void {
    this.#deps.meters.observe(kind, latencyMs);
  }

  onChanged(change: ObservedChange): void {
    this.#deps.recorder?.change(change);
  }

  onWriteFailed(reason: NodeUnavailableError['reason']): void {
    this.#deps.meters.tally.onWriteFailed(reason);
  }

  requestId(sequence: number): RequestId {
    const { self, boot } = this.#deps;
    return { origin: self.memberSlot, boot, sequence };
  }

  /** Renewals are few, because they are batched, so a backlog does not refuse them. */
  #refusal(isRenewal = false): NodeUnavailableError | null {
    // A removed member could still forward requests for a while, but its clients should move to the remaining members.
    if (this.isStopping || this.isShut || !this.#isMember() || this.#deps.links.isOvertaken)
      return new NodeUnavailableError('stopping', false);
    const { pending, logDisk, loop } = this.#deps;
    if (isRenewal) return null;
    if (logDisk.isBacklogged) return new NodeUnavailableError('slowDisk', false);
    return pending.size >= MAX_PENDING_CALLS || loop.isBacklogged ? new NodeUnavailableError('busy', false) : null;
  }

  #tellPeers(call: MemberCall): void {
    const { membership, self, links } = this.#deps;
    for (const member of membership.slots) if (member !== self.memberSlot) links.sendCall(member, call);
  }

  #isMember(): boolean {
    const { self, membership } = this.#deps;
    return membership.slots.includes(self.memberSlot);
  }

  #refusalOfChange(operation: KvOperation, by: Requester | undefined): NodeUnavailableError | null {
    if (this.#recovery.refuses(operation, by)) return new NodeUnavailableError('awaitsConsole', false);
    const { kind, request } = operation;
    const { logDisk, memory, state, loop } = this.#deps;
    const isPut =
      kind === 'put' || (kind === 'txn' && txnHasPut(request)) || (kind === 'follow' && txnHasPut(request.txn));
    // Requests that free space are admitted. So is one put after a full compaction: the next compaction needs a newer revision.
    const isTooMuch = memory.isShort && (kind === 'leaseGrant' || (isPut && !state.machine.isCurrentRevisionCompacted));
    const isRefused = isTooMuch || (logDisk.isFull && loop.status().role === 'leader');
    return isRefused ? new NodeUnavailableError('noSpace', false) : null;
  }
}

function leaderWaitMs(timeoutMs: number, by: Pick<Requester, 'isPatient'> | undefined): number {
  return by?.isPatient ? timeoutMs - TIME_TO_ANSWER_MS : 0;
}
