/**
 * The engine is the control plane of Synod and runs in plain Node. It owns one state folder, where it stores the
 * fleet's desired state. It talks to the hosts over SSH and answers the contract's calls. The shells (desktop, serve,
 * CLI) create an engine and connect its router to their transport. Closing it leaves all nodes running.
 *
 * This file only creates the parts and connects them. Those that change clusters are in `control.ts`.
 */
import type { Logger } from 'pino';
import { installValidationMessages } from '../../cluster-node/shared/contract/common/validation-messages.ts';
import { EngineCallers } from './callers.ts';
import { userHandlers } from './keys/users/access-calls.ts';
import { kvHandlers, leaseHandlers } from './keys/kv/kv-calls.ts';
import { OPERATION_LOCK_TTL_SECONDS } from './changes/sharing/record/lock-file.ts';
import { labHandlers, preflightHandlers } from './changes/routes.ts';
import { composeControlPlane, type EngineEnvironment } from './control.ts';
import { DrillService } from './drills/library/drills.ts';
import { drillHandlers, whatIfHandlers } from './drills/routes.ts';
import { AgentPool } from './hosts/agents/agents.ts';
import { labRootFor } from './hosts/lab/lab-place.ts';
import { labLayout } from './hosts/lab/lab-state.ts';
import { createHostAccess } from './hosts/port/host-port.ts';
import { sshTransport } from './hosts/port/ssh-transport.ts';
import { HostRegistry } from './hosts/registry/hosts.ts';
import { HostPrivileges } from './hosts/registry/privileges.ts';
import { PromptQueue } from './hosts/registry/prompts.ts';
import { layeredSecretStore, memorySecretStore, type SecretStore } from './hosts/registry/secrets.ts';
import { inventoryHandlers, promptHandlers, terminalHandlers } from './hosts/routes.ts';
import { type SshConfigEnvironment, localSshConfigEnvironment } from './hosts/ssh/config/world.ts';
import { Terminals } from './hosts/terminals/terminals.ts';
import { bundleHandlers } from './incidents/bundles/bundle-calls.ts';
import { gatherIncidentFacts } from './incidents/causes/causes.ts';
import { CrashMonitor } from './incidents/tracking/crash-monitor.ts';
import { gatherFactsWithChanges } from './incidents/tracking/period-changes.ts';
import { causeHandlers, incidentHandlers } from './incidents/routes.ts';
import { IncidentMonitor } from './incidents/tracking/incident-monitor.ts';
import { IncidentStore } from './incidents/tracking/incident-store.ts';
import { PostMortems } from './incidents/tracking/post-mortems.ts';
import { PortProbes } from './monitoring/health/port-probes.ts';
import { probeHandlers } from './monitoring/health/probe-calls.ts';
import { HistoryGapFiller } from './monitoring/recordings/gap-filler.ts';
import {
  clientHandlers,
  healthHandlers,
  historyHandlers,
  journalHandlers,
  nodeHandlers,
  slotHandlers,
} from './monitoring/routes.ts';
import { MetricHistory } from './monitoring/telemetry/history.ts';
import { openHistoryStore } from './monitoring/telemetry/open-history.ts';
import { consoleHandlers, createRouter, type EngineRouter } from './routes.ts';
import type { EngineResources } from './state/computer/resources.ts';
import { People } from './state/people/people.ts';
import { eventHandlers, peopleHandlers } from './state/routes.ts';
import { openStateFolder, type StateFolder } from './state/store/state-folder.ts';
import { FleetStore } from './state/store/store.ts';
import { copyStateBeforeUpgrade } from './state/store/state-copy.ts';
import { isUnsupportedRelease } from './migrations/minimum-release.ts';
import { shownToCaller } from './viewer-filter.ts';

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
  /** Connects to a cluster's hosts only when a call needs one of them. Default: to all hosts with nodes, at once. */
  readonly isOnDemand?: boolean;
  /** For tests: a different home folder and different SSH configuration files. */
  readonly sshWorld?: Partial<SshConfigEnvironment>;
  /** Seconds until an operation lock on a host expires, unless it is renewed. Default: OPERATION_LOCK_TTL_SECONDS. */
  readonly lockSeconds?: number;
  /** For tests: the timeouts of a new cluster whose request specifies none. */
  readonly timeouts?: EngineEnvironment['timeouts'];
}

export interface Engine {
  /** Implements the whole contract. Pass it to an oRPC handler, with a `CallContext`. */
  readonly router: EngineRouter;
  readonly callers: EngineCallers;
  readonly people: People;
  /** Stops running operations and closes all connections. Nodes keep running. */
  close(): Promise<void>;
}

/** Throws FailureError: `stateFolderInUse`, `stateFolderUnusable`, `storeCorrupt`, `storeTooNew`. */
export async function createEngine(options: EngineOptions): Promise<Engine> {
  installValidationMessages();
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
  const { log, resources, lockSeconds = OPERATION_LOCK_TTL_SECONDS } = options;
  const labRoot = labRootFor(folder.path);
  const notices: string[] = [];
  copyStateBeforeUpgrade(folder, (text) => {
    log.warn(text);
    notices.push(text);
  });
  const store = new FleetStore({ path: folder.file('fleet.db'), clock });
  for (const text of notices)
    store.appendEvent({ clusterId: null, hostId: null, nodeId: null, level: 'warn', subject: 'The console', text });
  const secrets = layeredSecretStore(options.secrets ?? memorySecretStore(), (reason) => {
    const text = `could not store a password, so Synod will ask for it again after the next start: ${reason}`;
    store.appendEvent({ clusterId: null, hostId: null, nodeId: null, level: 'warn', subject: 'The keyring', text });
  });
  const prompts = new PromptQueue();
  const world = localSshConfigEnvironment(options.sshWorld);
  const hosts = new HostRegistry({
    store,
    prompts,
    world,
    secrets,
    knownHostsPath: folder.file('known_hosts'),
    labKnownHostsPath: labLayout(labRoot).knownHosts,
    nodePath: resources.nodeExecutable,
    hasSudoPassword: (hostId): Promise<boolean> => privileges.hasPassword(hostId),
    log,
    clock,
  });
  const privileges = new HostPrivileges({ hosts, secrets, prompts });
  const port = createHostAccess(hosts, sshTransport(hosts, privileges));
  const agents = new AgentPool({
    open: (target, signal) => privileges.channel(target.hostId, target, signal),
    hostOf: (nodeId) => store.getMember(nodeId)?.hostId,
    isIgnored: (nodeId) =>
      isUnsupportedRelease(store.getCluster(store.getMember(nodeId)?.clusterId ?? '')?.releaseVersion ?? ''),
    log,
    clock,
  });
  const historyPath = folder.file('history.db');
  const history = new MetricHistory(openHistoryStore({ store, clock, log }, resources.historyThreadPath, historyPath));
  const control = composeControlPlane({
    folder,
    store,
    hosts,
    privileges,
    port,
    agents,
    history,
    prompts,
    // Only called after all parts exist.
    probes: { paths: (clusterId) => probes.paths(clusterId) },
    resources,
    log,
    clock,
    lockSeconds,
    timeouts: options.timeouts,
  });
  const { shared, data, faults, fleet, health } = control;
  const { operations, ledger } = shared;
  const probes: PortProbes = new PortProbes(shared, () => fleet.monitored());
  const gaps = new HistoryGapFiller(shared);
  const judging = { ...shared, incidents: new IncidentStore(store), fleet, health };
  const drills = new DrillService({
    ...shared,
    faults,
    gatherFacts: (period) => gatherIncidentFacts(judging, period, { withTraffic: false }),
  });
  const watch = new IncidentMonitor(judging);
  new CrashMonitor(judging).start();
  const postMortems = new PostMortems({
    ...judging,
    gather: (period) => probes.settle(period.clusterId).then(() => gatherFactsWithChanges(judging, period)),
    isReachable: (hostId) => agents.stateOf(hostId)?.kind === 'ready',
    isMonitored: (clusterId) => fleet.monitored().some((one) => one.clusterId === clusterId),
  });
  const people = new People({ path: folder.file('people.json'), audit: shared.audit, clock });
  const handlers = {
    ...control.handlers,
    console: consoleHandlers({
      engineVersion: resources.nodeBundleVersion,
      stateFolder: folder.path,
      startedAs: options.startedAs ?? 'unknown',
      startedAtUnixMs: clock(),
      isDemo: options.isDemo ?? false,
    }),
    hosts: {
      ...control.handlers.hosts,
      ...inventoryHandlers({ targets: hosts.targets, world }),
      ...preflightHandlers(shared),
    },
    prompts: promptHandlers(prompts),
    keys: kvHandlers(data, control.archives),
    leases: leaseHandlers(data),
    users: userHandlers({ ...shared, ...data }),
    drills: { ...drillHandlers(shared, drills, shownToCaller), ...whatIfHandlers(judging, drills) },
    people: peopleHandlers(people),
    events: eventHandlers(store),
    health: healthHandlers({ health, hosts }),
    probes: probeHandlers({ ...shared, probes }),
    history: historyHandlers({ ...shared, gaps, historyPath, recordedFaults: (question) => ledger.recorded(question) }),
    causes: causeHandlers({ ...judging, postMortems }, (clusterId) => probes.settle(clusterId)),
    incidents: incidentHandlers({ ...judging, watch, gaps }),
    bundles: bundleHandlers({ ...judging, watch, gaps }),
    clients: clientHandlers(shared),
    slots: slotHandlers(shared),
    journal: journalHandlers(shared),
    terminals: terminalHandlers(new Terminals(shared)),
    nodes: nodeHandlers(shared),
    lab: labHandlers({ ...shared, root: labRoot }),
  };
  const router = createRouter(handlers, { ...shared, gate: control.gate });
  control.start(options);
  return {
    router,
    callers: new EngineCallers({ operations, prompts, fleet }),
    people,
    close: async () => {
      await people.close();
      await control.close();
      await history.store?.close();
      store.close();
      folder.release();
    },
  };
}
