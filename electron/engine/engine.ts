/**
 * The engine is the control plane of Synod and runs in plain Node. It owns one state folder, where it stores the wanted
 * fleet. It talks to the hosts over SSH and answers the contract's calls. The shells (desktop, serve, CLI) create an
 * engine and connect its router to their transport. Closing it leaves all nodes running.
 *
 * This file only creates the parts and connects them.
 */
import { createRouterClient } from '@orpc/server';
import type { Logger } from 'pino';
import { Acceptors } from './acceptors/acceptors.ts';
import { slotHandlers } from './acceptors/slot-calls.ts';
import { accessHandlers } from './access/access-calls.ts';
import { caHandlers } from './access/ca-calls.ts';
import { actionHandlers } from './actions/action-calls.ts';
import { Actions } from './actions/actions.ts';
import { holdLeaders } from './actions/leader-holds.ts';
import { natureOf } from './actions/registry.ts';
import { Agents } from './agents/agents.ts';
import { alertHandlers } from './alerts/alert-calls.ts';
import { Audit } from './audit/audit.ts';
import { auditHandlers } from './audit/audit-calls.ts';
import { backupHandlers } from './backup/backup-calls.ts';
import { Backups } from './backup/backups.ts';
import { Fetched } from './backup/fetched.ts';
import { bundleHandlers } from './bundles/bundle-calls.ts';
import { Callers } from './callers.ts';
import { causeHandlers } from './causes/cause-calls.ts';
import { Causes } from './causes/causes.ts';
import { CertificateDates } from './certificates/certificate-dates.ts';
import { KeptCas } from './certificates/kept-cas.ts';
import { clientHandlers } from './clients/client-calls.ts';
import { ClientLists } from './clients/client-lists.ts';
import { clusterFileHandlers } from './cluster-file/cluster-file-calls.ts';
import type { EngineResources } from './computer/resources.ts';
import { consoleHandlers } from './console-calls.ts';
import { drillHandlers } from './drills/drill-calls.ts';
import { Drills } from './drills/drills.ts';
import { CommandFaults } from './faults/command-faults.ts';
import { FaultLedger } from './faults/ledger.ts';
import { fleetHandlers } from './fleet-calls.ts';
import { healthHandlers } from './health/health-calls.ts';
import { HostHealths } from './health/host-health.ts';
import { PortProbes } from './health/port-probes.ts';
import { probeHandlers } from './health/probe-calls.ts';
import { hostHandlers } from './hosts/host-calls.ts';
import { Hosts } from './hosts/hosts.ts';
import { Privileges } from './hosts/privileges.ts';
import { promptHandlers } from './hosts/prompt-calls.ts';
import { Prompts } from './hosts/prompts.ts';
import { keepingOnlyAnswers, memorySecretStore, type SecretStore } from './hosts/secrets.ts';
import { whatIfHandlers } from './what-if/what-if-calls.ts';
import { incidentHandlers } from './incidents/incident-calls.ts';
import { IncidentWatch } from './incidents/incident-watch.ts';
import { KeptIncidents } from './incidents/kept-incidents.ts';
import { inventoryHandlers } from './inventory/inventory-calls.ts';
import { journalHandlers, nodeHandlers } from './journal/journal-calls.ts';
import { disarmAlarms } from './kv/disarm.ts';
import { kvHandlers, leaseHandlers } from './kv/kv-calls.ts';
import { nodesOfClusters } from './kv/nodes-to-ask.ts';
import { labRootFor } from './lab/lab-place.ts';
import { labLayout } from './lab/lab-state.ts';
import { LiveFleet } from './live-fleet.ts';
import { maintenanceHandlers } from './maintenance/maintenance-calls.ts';
import { operationHandlers } from './operations/operation-calls.ts';
import { Operations } from './operations/operations.ts';
import { closedPathsTo } from './preflight/new-address.ts';
import { preflightHandlers } from './preflight/preflight-calls.ts';
import { Runtimes } from './provision/apply/runtimes.ts';
import { Seeds } from './provision/apply/seeds.ts';
import { Shipping } from './provision/apply/shipped-files.ts';
import { configureBackups } from './provision/backup-settings.ts';
import { clusterHandlers } from './provision/cluster-calls.ts';
import { Clusters } from './provision/clusters.ts';
import { hostChangeHandlers } from './provision/host-change-calls.ts';
import { labHandlers } from './provision/lab-calls.ts';
import { LabFleet } from './provision/lab-fleet.ts';
import { abandonIn } from './provision/members/leftovers.ts';
import { LOCK_SECONDS } from './provision/record/lock-file.ts';
import { recoveryHandlers } from './provision/recovery/recovery-calls.ts';
import { restoreHandlers } from './provision/restoring/restore-calls.ts';
import { GapFiller } from './recordings/gap-filler.ts';
import { Recordings } from './recordings/recordings.ts';
import { createRouter, type EngineRouter } from './router.ts';
import { type ConfigWorld, realWorld } from './ssh/config/world.ts';
import { clusterStatusOf } from './status/cluster-status.ts';
import { eventHandlers } from './store/event-calls.ts';
import { openStateFolder, type StateFolder } from './store/state-folder.ts';
import { FleetStore } from './store/store.ts';
import { glanceAt } from './telemetry/glances.ts';
import { History } from './telemetry/history.ts';
import { HistoryAnswers } from './telemetry/history-answers.ts';
import { historyHandlers } from './telemetry/history-calls.ts';
import { LeaderChanges } from './telemetry/leader-changes.ts';
import { Observations } from './telemetry/observations.ts';
import { HistoryStore } from './telemetry/store/history-store.ts';
import { Timeline } from './telemetry/timeline.ts';
import { terminalHandlers } from './terminals/terminal-calls.ts';
import { Terminals } from './terminals/terminals.ts';

export type { EngineResources };

export interface EngineOptions {
  /** Created with mode 0700. One engine per folder. */
  readonly stateDir: string;
  readonly resources: EngineResources;
  readonly log: Logger;
  /** Milliseconds since 1970; default Date.now. */
  readonly clock?: () => number;
  /** Where passwords and passphrases are kept; default: in memory. */
  readonly secrets?: SecretStore;
  /** The command or application that started the engine, as other commands show it. Default: `unknown`. */
  readonly startedAs?: string;
  readonly isDemo?: boolean;
  /** For tests: a different home folder and different SSH configuration files. */
  readonly sshWorld?: Partial<ConfigWorld>;
  /** Seconds until an operation lock on a host expires, unless it is renewed. Default: LOCK_SECONDS. */
  readonly lockSeconds?: number;
}

export interface Engine {
  /** Implements the whole contract. Pass it to an oRPC handler. */
  readonly router: EngineRouter;
  readonly callers: Callers;
  /** Stops running operations and closes all connections. Nodes keep running. */
  close(): Promise<void>;
}

const PARTING_MS = 2000;
const STAND_DOWN_MS = 10_000;

/** Throws FailureError: `stateFolderInUse`, `stateFolderUnusable`, `storeCorrupt`, `storeTooNew`. */
export async function createEngine(options: EngineOptions): Promise<Engine> {
  const clock = options.clock ?? Date.now;
  const folder = openStateFolder(options.stateDir, clock());
  try {
    return compose(options, folder, clock);
  } catch (error) {
    folder.release();
    throw error;
  }
}

function compose(options: EngineOptions, folder: StateFolder, clock: () => number): Engine {
  const { log, resources, lockSeconds = LOCK_SECONDS } = options;
  const labRoot = labRootFor(folder.path);
  const store = new FleetStore({ path: folder.file('fleet.db'), clock });
  const operations = new Operations({ store, log, clock });
  const audit = new Audit({ store, clock });
  audit.follow(operations);
  const secrets = keepingOnlyAnswers(options.secrets ?? memorySecretStore(), (reason) => {
    const text = `could not store a password, so Synod will ask for it again after the next start: ${reason}`;
    store.appendEvent({ clusterId: null, hostId: null, nodeId: null, level: 'warn', subject: 'The keyring', text });
  });
  const prompts = new Prompts();
  const world = realWorld(options.sshWorld);
  const hosts = new Hosts({
    store,
    prompts,
    world,
    secrets,
    knownHostsPath: folder.file('known_hosts'),
    labKnownHostsPath: labLayout(labRoot).knownHosts,
    nodePath: resources.nodeExecutable,
    log,
    clock,
  });
  const privileges = new Privileges({ hosts, secrets, prompts });
  const agents = new Agents({
    open: (target, signal) => privileges.channel(target.hostId, target, signal),
    log,
    clock,
  });
  const observations: Observations = new Observations((clusterId, ended) =>
    glanceAt(store.listMembers(clusterId), { agents, observations, clock }, ended),
  );
  const historyPath = folder.file('history.db');
  const history = new History(
    openHistory({ program: resources.historyThreadPath, path: historyPath, store, clock, log }),
  );
  const answers = new HistoryAnswers({ history, fleet: store, path: historyPath, clock });
  const ledger = new FaultLedger({ store, agents, natureOf, log, clock });
  const leaders = new LeaderChanges(clock);
  const timeline = new Timeline({ store, leaders });
  const recordings = new Recordings({ store, agents, clock });
  const votersOf = (clusterId: string): readonly number[] => nodes.status(clusterId).voters;
  const gaps = new GapFiller({ store, agents, recordings, history, timeline, votersOf, log, clock });
  const incidents = new KeptIncidents(store);
  const certificatesExpireAt = (clusterId: string) => dates.expireAtUnixMs(clusterId);
  const keysState = (clusterId: string) => dates.keysState(clusterId);
  const settled = (): Promise<void> => probes.settle();
  const causes = new Causes({
    store,
    recordings,
    audit,
    ledger,
    incidents,
    observations,
    certificatesExpireAt,
    keysState,
    settled,
  });
  const clustersDir = folder.file('clusters');
  const shipping = new Shipping({ resources, runtimes: new Runtimes(resources) });
  // Only called after all parts exist.
  const observed = (clusterId: string) => fleet.observed(clusterId);
  const nodes = { agents, observations, leaders, clock, status: (id: string) => clusterStatusOf(observed(id)) };
  const dates = new CertificateDates({ clustersDir });
  const seeds = new Seeds({ store, clustersDir });
  const shared = { store, operations, audit, hosts, agents, resources, log, clock };
  const cas = new KeptCas({ dir: folder.file('cas'), clock });
  const clusters = new Clusters({
    ...shared,
    cas,
    privileges,
    shipping,
    clustersDir,
    dates,
    seeds,
    nodes,
    lockSeconds,
  });
  const backups = new Backups({ store, operations, audit, ways: clusters.ways, nodes, clock });
  const scheduled = { ...shared, privileges, nodes, dutiesOf: (clusterId: string) => clusters.duties.of(clusterId) };
  const fetched = new Fetched(scheduled, folder.file('fetched'));
  const lab = new LabFleet({ root: labRoot, resources, store, hosts, agents, clusters, operations });
  const acceptors = new Acceptors({ agents, store, observations, history: answers, clock });
  const health = new HostHealths({ store, agents, observations, history, clock });
  const accessOf = (id: string) => clusters.keysOf(id).access();
  const probes = new PortProbes({ store, observations, accessOf, ways: clusters.ways, log, clock });
  const engineVersion = resources.nodeBundleVersion;
  const fleet = new LiveFleet({
    store,
    hosts,
    agents,
    operations,
    observations,
    history,
    health,
    probes,
    ledger,
    leaders,
    timeline,
    keysState,
    certificatesExpireAt,
    engineVersion,
    log,
    clock,
  });
  const commands = new CommandFaults({ store, hosts, ledger, clock });
  const faults = { agents, ledger, commands, observations, clock, observed };
  const refuseWhileHeld = (clusterId: string) => clusters.refuseWhileHeld(clusterId);
  const actions = new Actions({
    operations,
    faults,
    nodes,
    refuseWhileHeld,
    abandon: (clusterId, what) => abandonIn({ store, keys: clusters.keysOf(clusterId) }, clusterId, what),
    disarm: async (clusterId) => disarmAlarms(await data.nodesFor({ clusterId })),
    destroyCluster: ({ clusterId, confirmName }) => clusters.destroy(clusterId, confirmName),
  });
  const drills = new Drills({
    store,
    operations,
    audit,
    clusters,
    nodes,
    faults,
    resources,
    hosts,
    answers,
    privileges,
  });
  const hostView = (hostId: string) => fleet.hostView(hostId);
  const hostParts = { store, hosts, privileges, operations, audit, hostView };
  const watch = new IncidentWatch({ store, incidents, fleet, health, causes, log, clock });
  const incidentParts = { ...shared, incidents, watch, gaps, observations };
  const data = { nodesFor: nodesOfClusters({ store, clusters, nodes }), audit };
  const clients = new ClientLists({ store, agents, recordings, observations, clock });
  const handlers = {
    console: consoleHandlers({
      engineVersion,
      stateFolder: folder.path,
      startedAs: options.startedAs ?? 'unknown',
      startedAtUnixMs: clock(),
      isDemo: options.isDemo ?? false,
    }),
    fleet: fleetHandlers(fleet),
    hosts: {
      ...hostHandlers({ ...hostParts, forgetNodesOn: (...about) => clusters.forgetNodesOn(...about) }),
      ...hostChangeHandlers({
        ...hostParts,
        clusters,
        nodes,
        closedPathsTo: (...to) => closedPathsTo(hostParts, ...to),
      }),
      ...inventoryHandlers({ targets: hosts.targets, world }),
      ...preflightHandlers(hostParts),
    },
    maintenance: maintenanceHandlers({ ...shared, privileges, nodes, refuseWhileHeld }),
    prompts: promptHandlers(prompts),
    clusters: clusterHandlers({ clusters, audit, store, history, clock }),
    backups: backupHandlers({
      ...scheduled,
      backups,
      fetched,
      restore: (request) => clusters.restore(request),
      configure: (request) => configureBackups(clusters, request),
    }),
    restores: restoreHandlers(clusters.restores),
    kv: kvHandlers(data),
    leases: leaseHandlers(data),
    access: accessHandlers({ ...data, store, clusters, clients, observations, clock }),
    cas: caHandlers({ cas, clusters, audit, clock }),
    recoveries: recoveryHandlers(clusters.recoveries),
    drills: { ...drillHandlers(drills), ...whatIfHandlers({ store, nodes, causes, drills }) },
    actions: actionHandlers({ actions, audit }),
    operations: operationHandlers(operations),
    audit: auditHandlers(audit),
    events: eventHandlers(store),
    health: healthHandlers({ health, hosts }),
    probes: probeHandlers({ probes, agents, audit, status: nodes.status }),
    history: historyHandlers({ history, answers, recordedFaults: (question) => ledger.recorded(question) }),
    causes: causeHandlers(causes),
    alerts: alertHandlers({ ...shared, clusters, status: nodes.status }),
    incidents: incidentHandlers(incidentParts),
    bundles: bundleHandlers({ ...incidentParts, privileges, clusters, causes, answers, fleet }),
    clients: clientHandlers(clients),
    slots: slotHandlers({ acceptors, store }),
    journal: journalHandlers({ store, agents, hosts, clock }),
    terminals: terminalHandlers(new Terminals({ hosts, audit })),
    nodes: nodeHandlers({ store, agents }),
    lab: labHandlers(lab),
  };
  const clusterFiles = clusterFileHandlers({
    ...shared,
    clusters,
    cas,
    nodes,
    world,
    calls: createRouterClient(handlers),
  });
  const router = createRouter({ ...handlers, clusterFiles });
  fleet.start();
  commands.start();
  const stopHolding = holdLeaders({ operations, nodes });
  return {
    router,
    callers: new Callers({ operations, prompts, fleet }),
    close: async () => {
      // This aborts running operations. Some wait for calls on connections, which end when those are closed below.
      const ended = operations.close();
      fleet.stop();
      stopHolding();
      probes.stop();
      gaps.stop();
      watch.stop();
      prompts.close();
      await Promise.all([drills.close(), clusters.formerWatch.close(STAND_DOWN_MS)]);
      // Enough time to delete the keys of a drill and to release locks on hosts. Closing the connections ends the rest.
      await Promise.race([ended, new Promise((resolve) => setTimeout(resolve, PARTING_MS).unref())]);
      commands.close();
      await agents.close();
      hosts.close();
      await ended;
      fetched.clear();
      await history.store?.close();
      store.close();
      folder.release();
    },
  };
}

/** Returns null if history is kept in memory only. */
function openHistory({
  program,
  path,
  store,
  clock,
  log,
}: {
  readonly program: string | null;
  readonly path: string;
  readonly store: FleetStore;
  readonly clock: () => number;
  readonly log: Logger;
}): HistoryStore | null {
  if (program === null) return null;
  const about = { clusterId: null, hostId: null, nodeId: null, level: 'warn', subject: 'History' } as const;
  const onNotice = (text: string) => {
    try {
      store.appendEvent({ ...about, text });
    } catch (error) {
      // Storing the event may fail because of the same full disk.
      log.warn({ err: error }, text);
    }
  };
  return new HistoryStore({ program, path, nowUnixMs: clock(), onNotice });
}
