/**
 * The current state of the fleet: the desired hosts and clusters from the store, with what agents and connections
 * report. Keeps an agent on every host of the monitored clusters. Once a second it records history and ends what has
 * reached its deadline.
 */
import type { FleetSnapshot } from '../contract/fleet.ts';
import type { ClusterView, Failure, HostView, Operation } from '../contract/model/model.ts';
import { backupDamageFoundAt } from './changes/generations/restore/point-in-time/last-rehearsals.ts';
import { attachHostAgent } from './hosts/agents/host-agent.ts';
import { isPlannedOperationKind } from './incidents/tracking/pure/planned.ts';
import type { HostHealthMonitor } from './monitoring/health/host-health.ts';
import type { PortProbes } from './monitoring/health/port-probes.ts';
import type { LiveFleetContext } from './monitoring/live/context.ts';
import { clusterStatusOf } from './monitoring/status/cluster-status.ts';
import {
  type IncidentTrends,
  isBlockingFailure,
  type ObservedCluster,
  type OtherConsoleActivity,
} from './monitoring/status/observed-cluster.ts';
import { replacedEvidenceOf, successorEvidenceOf } from './monitoring/status/successor.ts';
import { clusterView, type HostObservation, hostView } from './monitoring/status/views.ts';
import { lastRecoveryPoint, saveLastSeen } from './monitoring/telemetry/last-seen.ts';
import { saveMemberships } from './monitoring/telemetry/memberships.ts';
import { followPairStages } from './monitoring/telemetry/pair-stages.ts';
import { streamLatestValues } from './state/basics/latest.ts';
import { failureOf } from './state/failures/failure.ts';
import { otherClusterIdsOf } from './state/store/pure/pairs.ts';
import { generationOf, type StoredCluster } from './state/store/records.ts';
import { unfinishedChangesOf } from './state/store/unfinished-change.ts';
import { upgradeNeedOf } from './state/store/upgrade-need.ts';

const SECOND_MS = 1000;
/** Milliseconds between two snapshots, so that a sample is on the screen within 400 ms. */
const SNAPSHOT_INTERVAL_MS = 250;
const EARLY_INTERVAL_MS_PER_HOST = 10;
const EARLY_PERIOD_MS = 2000;
/** If its timer fires this late, the console counts as slow until its hosts have had time to report again. */
const LATE_MS = 1500;
const RECOVERY_MS = 8000;
const LAST_SEEN_MS = 10_000;
const ENDED_OPERATIONS_SHOWN = 20;

interface LiveFleetOptions extends LiveFleetContext {
  readonly health: HostHealthMonitor;
  readonly otherConsoles: (clusterId: string) => OtherConsoleActivity;
  readonly probes: Pick<PortProbes, 'paths'>;
}

export class LiveFleet {
  readonly #options: LiveFleetOptions;
  readonly #listeners = new Set<() => void>();
  /** Keyed by cluster: the last agreed leader with its ballot, and since when. */
  readonly #leaders = new Map<string, { claim: string; sinceUnixMs: number }>();
  readonly #knownMembers = new Map<string, readonly string[]>();
  /** Clusters that were provisioned before. An apply makes them `provisioning` again. */
  readonly #established = new Set<string>();
  readonly #generations = new Map<string, number>();
  readonly #trends = new Map<string, IncidentTrends>();
  /** Keyed by operation, oldest first. */
  readonly #runningChanges = new Map<string, Pick<Operation, 'clusterId' | 'title'> & { who: string | undefined }>();
  /** Clusters that no caller has needed yet. Their hosts are not connected, and their state is unknown. */
  readonly #unmonitored = new Set<string>();
  #tickedAtUnixMs: number | null = null;
  #slowUntilUnixMs = 0;

  constructor(options: LiveFleetOptions) {
    this.#options = options;
  }

  /** Monitors all clusters. `isOnDemand`: monitors a cluster only once one of its hosts is contacted. */
  start({ isOnDemand = false } = {}): void {
    const { store, hosts, agents, operations, observations, ledger, timeline, health, background } = this.#options;
    const changed = () => this.#changed();
    this.#noticeMembers();
    const stops = [
      store.onChange(() => {
        this.#noticeMembers();
        changed();
      }),
      hosts.onChange((hostId) => {
        // An agent reports all nodes of its host, and a cluster can be judged only as a whole.
        for (const { clusterId } of store.listMembersOnHost(hostId)) this.monitor(clusterId);
        this.#attachAgain(hostId);
        changed();
      }),
      operations.onChange((operation) => {
        timeline.takeOperation(operation);
        this.#noticeChange(operation);
        changed();
      }),
      agents.listen({
        onSample: (received) => {
          observations.take(received);
          followPairStages(this.#options, received.hostId);
          health.take(received);
          ledger.observe(received);
          this.#options.marks.takeSample(received);
          this.#options.history.takeIfLate(received, observations);
          changed();
        },
        onNodeEvents: (received) => {
          timeline.takeNodeEvents(received);
          ledger.takeNodeEvents(received);
        },
        onState: (hostId, state) => {
          timeline.takeAgentState(hostId, state);
          changed();
        },
      }),
    ];
    for (const stop of [...stops, () => this.#unmonitored.clear()]) background.onStop(stop);
    background.every(SECOND_MS, 'record the metrics for this second', () => this.#everySecond());
    background.every(LAST_SEEN_MS, 'save what a restore must know', () => this.#saveLastSeen());
    background.onStop(() => this.#saveLastSeen());
    if (isOnDemand) for (const { clusterId } of store.listClusters()) this.#unmonitored.add(clusterId);
    else for (const host of store.listHosts()) this.#attach(host.hostId);
  }

  /** Starts the agents on the hosts of the cluster and of its other sides, unless it is monitored already. */
  monitor(clusterId: string): void {
    if (!this.#unmonitored.delete(clusterId)) return;
    const { store, agents } = this.#options;
    for (const { hostId } of store.listNodes(clusterId)) if (agents.stateOf(hostId) === null) this.#attach(hostId);
    const cluster = store.getCluster(clusterId);
    for (const other of cluster ? otherClusterIdsOf(cluster) : []) this.monitor(other);
    // A pair is stored once the standby's nodes have reported, so a source may not know of its standby yet.
    for (const one of store.listClusters())
      if (one.pairs === undefined && one.duties?.standby?.clusterId === clusterId) this.monitor(one.clusterId);
  }

  monitorAll(): void {
    for (const clusterId of this.#unmonitored) this.monitor(clusterId);
  }

  monitored(): StoredCluster[] {
    const { store } = this.#options;
    return store.listClusters().filter((one) => !this.#unmonitored.has(one.clusterId) && !upgradeNeedOf(store, one));
  }

  /**
   * Attaches the agent at once, without waiting for the next retry, if the host is reachable again or its key or secret
   * was just given.
   */
  #attachAgain(hostId: string): void {
    const { hosts, agents } = this.#options;
    const isReachable = hosts.view(hostId).reachability.state === 'reachable';
    if (isReachable && agents.stateOf(hostId)?.kind === 'lost') this.#attach(hostId);
  }

  /** Retries the hosts that refused the login or sudo. Their state is unknown until they answer. */
  logInAgain(): void {
    const { store, hosts, agents } = this.#options;
    for (const { hostId } of store.listHosts()) {
      if (agents.stateOf(hostId)?.kind !== 'lost') continue;
      if (!hosts.forgetRefusal(hostId) && this.#silenceOf(hostId)?.kind !== 'sudoPasswordNeeded') continue;
      agents.detachSoon(hostId);
      this.#attach(hostId);
    }
  }

  #attach(hostId: string): void {
    attachHostAgent(this.#options, hostId);
  }

  /** Forgets the observations of nodes that were removed from the store. */
  #noticeMembers(): void {
    const { store, ledger, leaders, observations, timeline } = this.#options;
    const before = new Map(this.#knownMembers);
    this.#noticeGenerations();
    try {
      saveMemberships(this.#options);
    } catch (err) {
      this.#options.log.warn({ err }, 'could not save the history of members');
    }
    this.#knownMembers.clear();
    for (const { clusterId, lifecycle } of store.listClusters())
      if (lifecycle !== 'provisioning') this.#established.add(clusterId);
    for (const { clusterId } of store.listClusters())
      this.#knownMembers.set(
        clusterId,
        store.listMembers(clusterId).map((member) => member.nodeId),
      );
    const now = new Set([...this.#knownMembers.values()].flat());
    for (const [clusterId, nodeIds] of before) {
      for (const nodeId of nodeIds.filter((one) => !now.has(one))) {
        observations.forgetNode(nodeId);
        timeline.forget(nodeId);
      }
      if (this.#knownMembers.has(clusterId)) continue;
      this.#leaders.delete(clusterId);
      this.#established.delete(clusterId);
      this.#trends.delete(clusterId);
      leaders.forget(clusterId);
      timeline.forget(clusterId);
      ledger.forgetCluster(clusterId);
      this.#options.marks.forgetCluster(clusterId);
    }
  }

  /** Ballots begin again in each generation, so the previous generation's leaders must be forgotten. */
  #noticeGenerations(): void {
    const { store, leaders, timeline } = this.#options;
    for (const cluster of store.listClusters()) {
      const { clusterId } = cluster;
      const before = this.#generations.get(clusterId) ?? generationOf(cluster);
      this.#generations.set(clusterId, generationOf(cluster));
      if (before === generationOf(cluster)) continue;
      this.#leaders.delete(clusterId);
      leaders.forget(clusterId);
      timeline.forget(clusterId);
    }
  }

  #noticeChange({ operationId, kind, clusterId, title, endedAtUnixMs }: Operation): void {
    if (endedAtUnixMs === null && (isPlannedOperationKind(kind) || kind === 'clusterDestroy'))
      this.#runningChanges.set(operationId, { clusterId, title, who: this.#options.operations.startedBy(operationId) });
    else this.#runningChanges.delete(operationId);
  }

  noteTrends(clusterId: string, trends: IncidentTrends): void {
    this.#trends.set(clusterId, trends);
  }

  #isLate(nowUnixMs: number): boolean {
    return nowUnixMs - (this.#tickedAtUnixMs ?? nowUnixMs) > SECOND_MS + LATE_MS;
  }

  #everySecond(): void {
    const { store, history, health, agents, ledger, timeline, observations, log, clock } = this.#options;
    if (this.#isLate(clock())) this.#slowUntilUnixMs = clock() + RECOVERY_MS;
    this.#tickedAtUnixMs = clock();
    try {
      ledger.tick();
      timeline.tick();
      const hosts = new Map<string, HostObservation>();
      for (const { hostId } of store.listHosts()) {
        const seen = observations.host(hostId);
        if (seen) hosts.set(hostId, seen);
      }
      const observedClusters = this.monitored().map((cluster) => this.#observedOf(cluster));
      const besides = (hostId: string) => ({
        ...health.figures(hostId),
        clockOffsetMs: agents.clockOffsetMs(hostId),
        clockDoubtMs: agents.clockDoubtMs(hostId),
      });
      history.record(clock(), { observedClusters, hosts, besides });
    } catch (error) {
      // A failure must not stop the recording. It tries again in the next second.
      log.error({ err: error }, 'could not record the metrics for this second');
    }
    this.#changed();
  }

  #saveLastSeen(): void {
    const { store, log } = this.#options;
    try {
      for (const cluster of this.monitored()) saveLastSeen(store, clusterStatusOf(this.#observedOf(cluster)));
    } catch (err) {
      log.warn({ err }, 'could not save what a restore must know');
    }
  }

  /** Throws FailureError `notFound`. */
  observed(clusterId: string): ObservedCluster {
    return this.#observedOf(this.#options.store.cluster(clusterId));
  }

  #observedOf(cluster: StoredCluster): ObservedCluster {
    const observed = this.#observedAlone(cluster);
    const statusOf = (clusterId: string) => {
      if (clusterId === cluster.clusterId) return clusterStatusOf(observed);
      const other = this.#options.store.getCluster(clusterId);
      return other && clusterStatusOf(this.#observedAlone(other));
    };
    return {
      ...observed,
      successor: successorEvidenceOf(cluster, statusOf),
      replaced: replacedEvidenceOf(cluster, statusOf),
      leaderSinceUnixMs: this.#leaderSince(observed),
    };
  }

  /** Without what the other sides of its pairs show. */
  #observedAlone(cluster: StoredCluster): ObservedCluster {
    const { store, audit, agents, observations, ledger, dates, clock } = this.#options;
    const members = store.listMembers(cluster.clusterId);
    const leaving = store.listLeaving(cluster.clusterId);
    const others = this.#options.otherConsoles(cluster.clusterId);
    const running = [...this.#runningChanges.values()].find(({ clusterId }) => clusterId === cluster.clusterId);
    return {
      ...others,
      nowUnixMs: clock(),
      cluster,
      upgrade: upgradeNeedOf(store, cluster),
      members,
      hosts: new Map(
        [...members, ...leaving].map(({ hostId }) => {
          const { name = hostId, facts = null, labels } = store.getHost(hostId) ?? {};
          const agentConnected = agents.stateOf(hostId)?.kind === 'ready';
          const foundNodeIds = observations.nodesFoundOn(hostId, clock());
          const agent = { agentConnected, isAgentStarting: this.#isAgentStarting(hostId) };
          return [hostId, { name, facts, labels, ...agent, foundNodeIds, failure: this.#failureOf(hostId) }];
        }),
      ),
      fleet: store.listHosts(),
      observations: observations.nodes,
      faults: ledger.list(cluster.clusterId),
      leaderSinceUnixMs: null,
      consoleProbes: this.#options.probes.paths(cluster.clusterId),
      runningChange: (others.runningElsewhere ?? running)?.title,
      runningChangeBy: (others.runningElsewhere ?? running)?.who,
      operations: audit.logs.operations(cluster.clusterId),
      stops: audit.logs.stops(cluster.clusterId),
      storedChanges: unfinishedChangesOf(store, cluster.clusterId, clock()),
      backupDamageFoundAtUnixMs:
        cluster.duties?.backups?.store && backupDamageFoundAt(this.#options, cluster.clusterId),
      recoveryPointUnixMs: lastRecoveryPoint(store, cluster),
      isConsoleSlow: this.#isLate(clock()) || clock() < this.#slowUntilUnixMs,
      trends: this.#trends.get(cluster.clusterId),
      isNew: cluster.lifecycle === 'provisioning' && !this.#established.has(cluster.clusterId),
      certificatesExpireAtUnixMs: dates.expireAtUnixMs(cluster.clusterId),
      keys: dates.keysState(cluster.clusterId),
      leaving,
    };
  }

  #leaderSince(observed: ObservedCluster): number | null {
    const { leader } = clusterStatusOf(observed);
    const { clusterId } = observed.cluster;
    if (leader === null) return null;
    const reported = this.#options.leaders.sinceUnixMs(clusterId, leader.ballot);
    if (reported !== null) return reported;
    const claim = `${leader.memberSlot}/${leader.ballot}`;
    const known = this.#leaders.get(clusterId);
    if (known?.claim === claim) return known.sinceUnixMs;
    this.#leaders.set(clusterId, { claim, sinceUnixMs: observed.nowUnixMs });
    return observed.nowUnixMs;
  }

  hostView(hostId: string): HostView {
    const { hosts, observations, agents, clock } = this.#options;
    const view = hosts.view(hostId);
    return hostView({
      nowUnixMs: clock(),
      host: hosts.get(hostId),
      reachability: view.reachability,
      silence: this.#silenceOf(hostId),
      observation: observations.host(hostId),
      clockOffsetMs: agents.clockOffsetMs(hostId) ?? view.clockOffsetMs,
      nodeIds: view.nodeIds,
    });
  }

  #isAgentStarting(hostId: string): boolean {
    const { store, hosts, agents, observations } = this.#options;
    const state = agents.stateOf(hostId)?.kind;
    if (state === 'ready') return observations.host(hostId) === null;
    return (
      state === 'connecting' && store.getHost(hostId) !== null && hosts.view(hostId).reachability.state === 'reachable'
    );
  }

  /** Why the agent cannot be asked now. null: it answers. */
  #failureOf(hostId: string): Failure | null {
    const { store, hosts } = this.#options;
    if (store.getHost(hostId) === null) return null;
    return hosts.view(hostId).reachability.failure ?? this.#silenceOf(hostId);
  }

  #silenceOf(hostId: string): Failure | null {
    const state = this.#options.agents.stateOf(hostId);
    if (state?.kind !== 'lost') return null;
    const failure = failureOf(state.reason, { host: this.#options.hosts.get(hostId).name });
    // A timeout while opening the channel also counts as a silent host.
    return failure.kind === 'silent' || failure.kind === 'timeout' || isBlockingFailure(failure) ? failure : null;
  }

  clusterViews(): ClusterView[] {
    return this.#options.store.listClusters().map((cluster) => clusterView(this.#observedOf(cluster)));
  }

  snapshot(): FleetSnapshot {
    const { store, operations, resources, clock } = this.#options;
    return {
      atUnixMs: clock(),
      engineVersion: resources.nodeBundleVersion,
      hosts: store.listHosts().map((host) => this.hostView(host.hostId)),
      clusters: this.clusterViews(),
      operations: operations.recent(ENDED_OPERATIONS_SHOWN),
    };
  }

  /** The snapshot now and after changes. */
  watch(signal?: AbortSignal, intervalMs?: number): AsyncGenerator<FleetSnapshot, void, void> {
    const { store, clock } = this.#options;
    // A command waits for the first report of each host, so it gets those sooner. A snapshot's cost grows with the fleet.
    const earlyMs = Math.min(SNAPSHOT_INTERVAL_MS, EARLY_INTERVAL_MS_PER_HOST * Math.max(3, store.listHosts().length));
    const earlyUntilUnixMs = clock() + EARLY_PERIOD_MS;
    const minIntervalMs = intervalMs ?? (() => (clock() < earlyUntilUnixMs ? earlyMs : SNAPSHOT_INTERVAL_MS));
    return streamLatestValues({
      read: () => this.snapshot(),
      subscribe: (onChange) => {
        this.#listeners.add(onChange);
        return () => this.#listeners.delete(onChange);
      },
      minIntervalMs,
      signal,
    });
  }

  #changed(): void {
    for (const listener of this.#listeners) listener();
  }
}
