/**
 * Connects the real parts of a node, as node.ts does, to a simulated disk and network. Left out are faults, alerts,
 * scheduled backups, probes, the comparison of replicas and the node's own snapshots: no simulated log gets long enough.
 */
import { posix } from 'node:path';
import { pino } from 'pino';
import type { PaxosCoreEvent, PaxosCoreInput } from '../../../../cluster-node/paxos/interface.ts';
import { MaintenanceLockFile } from '../../../../cluster-node/programs/maintenance/lock-file.ts';
import {
  MAINTENANCE_REPLY_TIMEOUT_MS,
  MaintenanceLockManager,
} from '../../../../cluster-node/programs/maintenance/lock-manager.ts';
import type { VirtualTimeScheduler } from '../../../../cluster-node/programs/simulator/scheduler.ts';
import { NodeClientApiBackend } from '../../../../cluster-node/server/clients/client-port.ts';
import { PendingClientCalls } from '../../../../cluster-node/server/clients/pending.ts';
import { AlarmRegistry } from '../../../../cluster-node/server/events/alarms.ts';
import { NodeEventLog } from '../../../../cluster-node/server/events/event-log.ts';
import { CoreLoop } from '../../../../cluster-node/server/loop/core-loop.ts';
import { LogDiskMonitor } from '../../../../cluster-node/server/loop/log-disk.ts';
import { bestLeaderSuccessor, LeaderHandover } from '../../../../cluster-node/server/members/handover.ts';
import { LeaderPlacement } from '../../../../cluster-node/server/members/leader-placement.ts';
import { MemberChangeForwarder } from '../../../../cluster-node/server/members/member-changes.ts';
import { NodeMembership } from '../../../../cluster-node/server/members/membership.ts';
import { Reconfigurer } from '../../../../cluster-node/server/members/reconfiguring.ts';
import { createPaxosCore } from '../../../../cluster-node/server/startup/create-core.ts';
import { StateManager } from '../../../../cluster-node/server/state/state-manager.ts';
import { MemoryMonitor } from '../../../../cluster-node/server/telemetry/memory-monitor.ts';
import { NodeMeters } from '../../../../cluster-node/server/telemetry/sample.ts';
import { SelfFreeze } from '../../../../cluster-node/services/standby/self-freeze.ts';
import type { Random } from '../../../../cluster-node/shared/basics/random.ts';
import type { Replacement } from '../../../../cluster-node/shared/contract/clients/standby.ts';
import { firstConfiguration } from '../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { generationHasServed } from '../../../../cluster-node/shared/contract/cluster/generation.ts';
import { membersInConfig } from '../../../../cluster-node/shared/contract/cluster/node-config.ts';
import type { ExitReason } from '../../../../cluster-node/shared/contract/common/exit-codes.ts';
import { nodeLayout, stagedInputsFolder } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { Certificates, Tls } from './certificates.ts';
import { type Installed, type Recovered, stateOf } from './data-folder.ts';
import { Links, type Peer } from './links.ts';
import { LogFile } from './log-file.ts';
import { type Machine, textAt } from './machine.ts';
import type { Network } from './network.ts';
import type { Revocations } from './revocations.ts';
import { parseSnapshot, type Snapshot, snapshotFile } from './snapshot-bytes.ts';
import type { SourceNode } from './source-connection.ts';
import { StandbyWork } from './standby-work.ts';

export const HANDOVER_ON_STOP_MS = 1000;
const PROPOSAL_MS = 7000;
const MEMORY = { heapBytes: 2 ** 32, machineBytes: 2 ** 33, takenBytes: 0 };
const logger = pino({ enabled: false });
const nothing = () => undefined;

export interface WiringDeps {
  readonly scheduler: VirtualTimeScheduler;
  readonly random: Random;
  readonly network: Network<Peer & SourceNode>;
  readonly machine: Machine;
  readonly node: Installed;
  readonly recovered: Recovered;
  readonly replacement: Replacement | null;
  readonly boot: number;
  readonly tls: () => Tls;
  readonly certificates: () => Certificates;
  readonly revocations: Revocations;
  readonly isAlive: () => boolean;
  readonly isStopping: () => boolean;
  readonly onSuperseded: (generationId: string) => void;
  readonly exit: (reason: ExitReason) => void;
}

export class Wiring {
  readonly meters = new NodeMeters();
  readonly membership: NodeMembership;
  readonly eventLog: NodeEventLog;
  readonly alarms: AlarmRegistry;
  readonly memory: MemoryMonitor;
  readonly log: LogFile;
  readonly links: Links;
  readonly pending: PendingClientCalls;
  readonly state: StateManager;
  readonly loop: CoreLoop;
  readonly handover: LeaderHandover;
  readonly placement: LeaderPlacement;
  readonly reconfiguring: Reconfigurer;
  readonly port: NodeClientApiBackend;
  readonly turns: MaintenanceLockManager;
  readonly standby: StandbyWork;
  snapshot: Snapshot | null;
  readonly #deps: WiringDeps;
  readonly #submit = (input: PaxosCoreInput) => this.loop.submit(input);

  constructor(deps: WiringDeps) {
    const { node, recovered, boot } = deps;
    const { config, self } = node;
    const { meters } = this;
    this.#deps = deps;
    this.snapshot = recovered.snapshot;
    const membership = new NodeMembership(firstConfiguration(config.members), {
      named: membersInConfig(config),
      contacts: config.contacts,
    });
    membership.change({ ...recovered, fromSlot: recovered.configurationFrom }, performance.now());
    const nameOf = (member: number) => membership.nameOf(member);
    const eventLog = new NodeEventLog({ logger, meters, nameOf });
    const alarms = new AlarmRegistry(eventLog);
    [this.membership, this.eventLog, this.alarms] = [membership, eventLog, alarms];
    const onChange = (isShort: boolean, text: string) =>
      alarms[isShort ? 'raise' : 'clear']({ kind: 'memoryShort', text });
    this.memory = new MemoryMonitor({ quotaBytes: config.quotaBytes, onChange }, () => MEMORY);
    this.log = new LogFile({
      ...deps,
      ...node,
      content: recovered.log,
      slowness: deps.network.slowness.hosts,
      snapshotSlot: () => this.snapshot?.slot ?? 0,
      onDurable: (upTo) => this.#submit({ kind: 'durable', upTo }),
      onLost: () => deps.exit('diskFailed'),
    });
    this.links = this.#createLinks();
    this.pending = new PendingClientCalls({
      nowMs: () => performance.now(),
      abandon: (sequence) => this.#submit({ kind: 'abandon', request: this.port.requestId(sequence) }),
      startRead: (sequence) => this.#submit({ kind: 'read', request: this.port.requestId(sequence) }),
      onWriteFailed: nothing,
      mayAnswer: () => true,
    });
    this.state = new StateManager(recovered.machine, {
      membership,
      alarms,
      snapshots: { take: nothing, renew: nothing },
      check: { onApplied: nothing, onInstalled: nothing, onSnapshotDue: nothing, onSnapshot: nothing },
      onConfiguration: (configuration, fromSlot) => this.links.onConfiguration(configuration, fromSlot),
    });
    this.loop = this.#createLoop();
    const following = {
      self: self.memberSlot,
      status: () => this.loop.status(),
      configuration: () => membership.configuration,
      submit: this.#submit,
      onEvent: (listener: (event: PaxosCoreEvent) => void) => eventLog.listen(listener),
      nameOf,
    };
    this.handover = new LeaderHandover(following);
    this.placement = new LeaderPlacement({
      ...following,
      config,
      eventLog,
      handover: this.handover,
      send: (to, call) => this.links.sendCall(to, call),
      hasFault: () => false,
      isStrained: () => deps.isStopping() || this.turns.holder === self.memberSlot,
    });
    this.reconfiguring = new Reconfigurer(following);
    const stepDown = () => this.handOverToBest(config.electionTimeoutMs + HANDOVER_ON_STOP_MS);
    const { pending, state, loop, links, handover, placement, reconfiguring, log: storage } = this;
    this.port = new NodeClientApiBackend({
      config,
      self,
      boot,
      meters,
      pending,
      membership,
      state,
      loop,
      storage,
      handover,
      placement,
      links,
      alarms,
      check: { isOdd: () => false },
      gate: { isShut: false, admission: () => null },
      logDisk: new LogDiskMonitor({ dataDir: node.dataDir, storage, alarms, logger }),
      memory: this.memory,
      memberChanges: new MemberChangeForwarder({ ...following, reconfiguring, links, stepDown }),
      revoked: () => deps.revocations.all,
      service: { limits: () => [], summary: () => this.standby.serviceSummary() },
      selfFreeze: new SelfFreeze(deps.replacement, {
        admin: () => this.port.machine.admin,
        propose: (operation, user) => this.port.propose(operation, PROPOSAL_MS, { user, isPatient: true }),
      }),
      isLeaseHeld: (id) => this.standby.holdsLease(id),
      onServing: () => node.files.remove(stagedInputsFolder(posix.dirname(node.firstStartPath))),
      metricSources: () => {
        throw new Error('a simulated node has no metrics');
      },
    });
    this.turns = this.#createTurns(stepDown);
    this.standby = new StandbyWork({ ...deps, membership, port: this.port, loop, links, logger });
  }

  async handOverToBest(timeoutMs: number): Promise<void> {
    const { scheduler, node } = this.#deps;
    const { underWay } = this.handover;
    if (underWay) await Promise.race([underWay, new Promise<void>((resolve) => scheduler.after(timeoutMs, resolve))]);
    const status = this.loop.status();
    const target = bestLeaderSuccessor(status, node.config.electionTimeoutMs, {
      isPreferred: (member) => this.placement.isInSite(member),
      inMaintenance: this.turns.holder,
    });
    if (status.role === 'leader' && target !== undefined) await this.handover.to(target, timeoutMs);
  }

  #createLinks(): Links {
    const { node, recovered, random } = this.#deps;
    const { membership, eventLog, alarms } = this;
    return new Links({
      ...this.#deps,
      membership,
      alarms,
      delayMs: random.between(0.2, 2) * this.#deps.network.slowness.links,
      disk: () => ({ incarnation: recovered.superblock.incarnation, syncedUpTo: this.log.syncedUpTo }),
      hasServed: () => generationHasServed(this.loop.status().decidedUpTo, node.config.seed),
      onLink: (member, up) => {
        const text = `${up ? 'connected to' : 'lost the connection to'} ${membership.nameOf(member)}`;
        eventLog.record({ kind: up ? 'peerUp' : 'peerDown', memberSlot: member, text });
        this.#submit({ kind: 'link', member, up });
      },
      onMessage: (from, message) => this.#submit({ kind: 'message', from, message }),
      onCall: (from, call) => {
        if ('maintenance' in call) this.turns.hear(from, call.maintenance);
        else if ('leaseAges' in call || 'leaseGrace' in call) this.port.leases.hear(call);
        else if ('grantors' in call) this.port.grantors.hear(from, call.grantors);
        else if ('formerSource' in call) this.standby.hear(call.formerSource);
        else if ('unixMs' in call) this.port.stamper.hear(from, call.unixMs);
        else if ('siteNote' in call || 'chosenLeader' in call) this.placement.onCall(from, call);
      },
    });
  }

  #createLoop(): CoreLoop {
    const { node, recovered, boot } = this.#deps;
    const { pending, state } = this;
    return new CoreLoop(createPaxosCore(node, recovered, boot), {
      nowMs: () => performance.now(),
      log: this.log,
      peers: this.links,
      apply: (slot, value) => state.apply(slot, value),
      decidesAlone: () => false,
      onApplied: ({ request, result }) => {
        if (request.origin === node.self.memberSlot && request.boot === boot) pending.applied(request.sequence, result);
      },
      onAppliedUpTo: (slot) => this.port.onApplied(slot),
      onReadTaken: () => pending.readTaken(),
      onReadReady: ({ sequence }, readSlot) => {
        pending.readReady(sequence, readSlot);
        pending.appliedUpTo(state.machine.appliedUpTo);
      },
      onRefused: ({ sequence }, reason) => pending.refused(sequence, reason),
      onLost: ({ sequence }) => pending.lost(sequence),
      onEvent: (event) => this.eventLog.onCoreEvent(event),
      onLogUnreadable: nothing,
      onEntryDamaged: nothing,
      onTicked: nothing,
      snapshotSlot: () => this.snapshot?.slot ?? 0,
      offersSnapshot: () => false,
      onFetchSnapshot: (from, slot) => void this.#fetchSnapshot(from, slot),
      onInstall: (slot) => {
        state.install(slot);
        this.port.onApplied(state.machine.appliedUpTo);
      },
    });
  }

  async #fetchSnapshot(from: number, minSlot: number): Promise<void> {
    const { files, dataDir, config } = this.#deps.node;
    const bytes = this.links.peerOf(from)?.snapshotBytes;
    if (!bytes) return this.#submit({ kind: 'snapshotFailed', slot: minSlot });
    const snapshot = (this.snapshot = parseSnapshot(bytes));
    files.write(`${dataDir}/${snapshotFile(snapshot.slot)}`, bytes);
    const fetched = await stateOf(snapshot, config);
    this.state.prepare(fetched);
    this.#submit({
      kind: 'snapshotInstalled',
      slot: snapshot.slot,
      configuration: fetched.configuration,
      barrier: fetched.machine.barrier,
      restFrom: from,
    });
  }

  #createTurns(stepDown: () => Promise<void>): MaintenanceLockManager {
    const { node, random, isAlive } = this.#deps;
    const { membership, links } = this;
    const path = `${posix.dirname(node.firstStartPath)}/${nodeLayout.maintenance}`;
    const note = new MaintenanceLockFile({
      kept: textAt(node.files, path),
      write: async (text) => (isAlive() ? node.files.write(path, text) : undefined),
      isMember: (nodeId) => membership.members.some((member) => member.nodeId === nodeId),
      monotonicMs: () => performance.now(),
      unixMs: () => Date.now(),
    });
    return new MaintenanceLockManager({
      cluster: node.config.clusterName,
      self: node.self,
      note,
      configuration: () => membership.configuration,
      isConnected: (member) => links.isConnected(member),
      send: (to, maintenance) => links.sendCall(to, { maintenance }),
      obstacle: () =>
        this.port.readBarrier((MAINTENANCE_REPLY_TIMEOUT_MS * 2) / 3).then(
          () => null,
          () => 'has no leader or has not caught up',
        ),
      leader: () => this.loop.status().believedLeader,
      stepDown: () => void stepDown(),
      newId: () => `turn-${random.integer(0, 2 ** 32 - 1)}`,
    });
  }
}
