/**
 * The engine is the control plane of Synod and runs in plain Node. It owns one state folder, where it stores the wanted
 * fleet. It talks to the hosts over SSH and answers the contract's calls. The shells (desktop, serve, CLI) create an
 * engine and connect its router to their transport. Closing it leaves all nodes running.
 *
 * This file only creates the parts and connects them. Those that change clusters are in `control.ts`.
 */
import { createRouterClient } from '@orpc/server';
import type { Logger } from 'pino';
import { slotHandlers } from './acceptors/slot-calls.ts';
import { accessHandlers } from './access/access-calls.ts';
import { caHandlers } from './access/ca-calls.ts';
import { Agents } from './agents/agents.ts';
import { bundleHandlers } from './bundles/bundle-calls.ts';
import { Callers } from './callers.ts';
import { causeHandlers } from './causes/cause-calls.ts';
import { clientHandlers } from './clients/client-calls.ts';
import { clusterFileHandlers } from './cluster-file/cluster-file-calls.ts';
import type { EngineResources } from './computer/resources.ts';
import { consoleHandlers } from './console-calls.ts';
import { composeControl, type Outside } from './control.ts';
import { drillHandlers } from './drills/drill-calls.ts';
import { Drills } from './drills/drills.ts';
import { healthHandlers } from './health/health-calls.ts';
import { PortProbes } from './health/port-probes.ts';
import { probeHandlers } from './health/probe-calls.ts';
import { Hosts } from './hosts/hosts.ts';
import { Privileges } from './hosts/privileges.ts';
import { promptHandlers } from './hosts/prompt-calls.ts';
import { Prompts } from './hosts/prompts.ts';
import { keepingOnlyAnswers, memorySecretStore, type SecretStore } from './hosts/secrets.ts';
import { hostPort } from './port/host-port.ts';
import { sshTransport } from './port/ssh-transport.ts';
import { whatIfHandlers } from './what-if/what-if-calls.ts';
import { incidentHandlers } from './incidents/incident-calls.ts';
import { IncidentWatch } from './incidents/incident-watch.ts';
import { KeptIncidents } from './incidents/kept-incidents.ts';
import { inventoryHandlers } from './inventory/inventory-calls.ts';
import { journalHandlers, nodeHandlers } from './journal/journal-calls.ts';
import { kvHandlers, leaseHandlers } from './kv/kv-calls.ts';
import { labRootFor } from './lab/lab-place.ts';
import { labLayout } from './lab/lab-state.ts';
import { preflightHandlers } from './preflight/preflight-calls.ts';
import { labHandlers } from './provision/lab-calls.ts';
import { LOCK_SECONDS } from './provision/record/lock-file.ts';
import { GapFiller } from './recordings/gap-filler.ts';
import { createRouter, type EngineRouter } from './router.ts';
import { type ConfigWorld, realWorld } from './ssh/config/world.ts';
import { eventHandlers } from './store/event-calls.ts';
import { openStateFolder, type StateFolder } from './store/state-folder.ts';
import { FleetStore } from './store/store.ts';
import { History } from './telemetry/history.ts';
import { historyHandlers } from './telemetry/history-calls.ts';
import { openHistory } from './telemetry/open-history.ts';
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
  /** For tests: those of a new cluster whose order names none. */
  readonly timeouts?: Outside['timeouts'];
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
  const port = hostPort(hosts, sshTransport(hosts, privileges));
  const agents = new Agents({
    open: (target, signal) => privileges.channel(target.hostId, target, signal),
    hostOf: (nodeId) => store.getMember(nodeId)?.hostId,
    log,
    clock,
  });
  const historyPath = folder.file('history.db');
  const history = new History(
    openHistory({ program: resources.historyThreadPath, path: historyPath, store, clock, log }),
  );
  const control = composeControl({
    folder,
    store,
    hosts,
    privileges,
    port,
    agents,
    history,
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
  const probes: PortProbes = new PortProbes(shared);
  const gaps = new GapFiller(shared);
  const judging = { ...shared, incidents: new KeptIncidents(store), fleet, health };
  const drills = new Drills({ ...shared, faults });
  const watch = new IncidentWatch(judging);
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
    kv: kvHandlers(data),
    leases: leaseHandlers(data),
    access: accessHandlers({ ...shared, ...data }),
    cas: caHandlers(shared),
    drills: { ...drillHandlers(shared, drills), ...whatIfHandlers(judging, drills) },
    events: eventHandlers(store),
    health: healthHandlers({ health, hosts }),
    probes: probeHandlers({ ...shared, probes }),
    history: historyHandlers({ ...shared, historyPath, recordedFaults: (question) => ledger.recorded(question) }),
    causes: causeHandlers(judging, () => probes.settle()),
    incidents: incidentHandlers({ ...judging, watch, gaps }),
    bundles: bundleHandlers({ ...judging, watch, gaps }),
    clients: clientHandlers(shared),
    slots: slotHandlers(shared),
    journal: journalHandlers(shared),
    terminals: terminalHandlers(new Terminals(shared)),
    nodes: nodeHandlers(shared),
    lab: labHandlers({ ...shared, root: labRoot }),
  };
  const clusterFiles = clusterFileHandlers({ ...control.changing, world, calls: createRouterClient(handlers) });
  const router = createRouter({ ...handlers, clusterFiles });
  const stopWatching = control.start();
  faults.commands.start();
  return {
    router,
    callers: new Callers({ operations, prompts, fleet }),
    close: async () => {
      // This aborts running operations. Some wait for calls on connections, which end when those are closed below.
      const ended = operations.close();
      stopWatching();
      probes.stop();
      gaps.stop();
      watch.stop();
      prompts.close();
      await Promise.all([drills.close(), control.formerWatch.close(STAND_DOWN_MS)]);
      // Enough time to delete the keys of a drill and to release locks on hosts. Closing the connections ends the rest.
      await Promise.race([ended, new Promise((resolve) => setTimeout(resolve, PARTING_MS).unref())]);
      faults.commands.close();
      await agents.close();
      hosts.close();
      await ended;
      control.fetched.clear();
      await history.store?.close();
      store.close();
      folder.release();
    },
  };
}
