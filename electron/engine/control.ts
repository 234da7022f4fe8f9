/**
 * The part of the engine that watches and changes clusters. It reaches hosts only through what it is given, so the same
 * wiring runs over SSH in `engine.ts` and on the simulated fleet in `test/simulation/fleet`.
 */
import { createRouterClient, lazy, os, type Router } from '@orpc/server';
import pLimit from 'p-limit';
import { previewChange } from '../contract/change-kinds.ts';
import { FetchedBackups } from './backups/fetched.ts';
import { type ChangeDeps, changeHandlers } from './change-kinds.ts';
import { suspendLeaderPlacement } from './changes/actions/leader-holds.ts';
import { faultTraitsOf } from './changes/actions/registry.ts';
import { caHandlers } from './changes/certificates/ca-calls.ts';
import type { ClusterFileContract } from './changes/cluster-file/parts.ts';
import { alertHandlers } from './changes/clusters/alerts/alert-calls.ts';
import { clusterHandlers } from './changes/clusters/cluster-calls.ts';
import { abandonChanges, createProvisioningDeps, monitorReturningHosts } from './changes/clusters/clusters.ts';
import { FormerMemberMonitor } from './changes/generations/recover/former-member-monitor.ts';
import { PointInTimeRestores } from './changes/generations/restore/point-in-time/restores.ts';
import { restoreHandlers } from './changes/generations/restore/restore-calls.ts';
import { previewAbandonGeneration } from './changes/generations/steps/abandon.ts';
import { blockedPathsTo } from './changes/hosts/checks/new-address.ts';
import { previewHostRemoval } from './changes/hosts/maintenance/host-removal.ts';
import { sshRebootParts } from './changes/hosts/maintenance/reboot-host.ts';
import { storedDuties } from './changes/install/cluster/duties.ts';
import { forgetCluster } from './changes/install/cluster/removal.ts';
import type { ProvisioningDeps } from './changes/install/cluster/rollout.ts';
import type { ApplyContext } from './changes/install/host/context.ts';
import { ProgramUploader } from './changes/install/host/program-uploader.ts';
import { HostRuntimes } from './changes/install/host/runtimes.ts';
import { SeedSnapshots } from './changes/install/host/seeds.ts';
import { forgetNodesOn } from './changes/members/gone-host.ts';
import { backupHandlers, clusterFileHandlers } from './changes/routes.ts';
import { findConflictingOperation } from './changes/runner/conflicts.ts';
import { awaitHostReports } from './changes/runner/follow.ts';
import { markChangesInterrupted } from './changes/runner/progress.ts';
import { ClusterRecordSyncer } from './changes/sharing/adoption/follower.ts';
import { AuditLogReplicator } from './changes/sharing/record/audit-copies.ts';
import { monitorFormerSources } from './changes/standby/former-source-monitor.ts';
import { recordThaw } from './changes/standby/record-thaw.ts';
import { updateStandbysAfter } from './changes/standby/update-standby.ts';
import { withClusterRecordSync } from './following-calls.ts';
import { ClientRoutes } from './hosts/registry/client-routes.ts';
import type { PromptQueue } from './hosts/registry/prompts.ts';
import { hostHandlers } from './hosts/routes.ts';
import { createLogArchiveDeps, LogArchives } from './keys/kv/archive/archives.ts';
import { disarmAlarms } from './keys/kv/disarm.ts';
import { createNodeSelector } from './keys/kv/nodes-to-ask.ts';
import { LiveFleet } from './live-fleet.ts';
import { clientListsDependenciesOf } from './monitoring/clients/client-lists.ts';
import { fetchRecentClients } from './monitoring/clients/recent-clients.ts';
import { CommandFaults } from './monitoring/faults/command-faults.ts';
import { FaultLedger } from './monitoring/faults/ledger.ts';
import { HostHealthMonitor } from './monitoring/health/host-health.ts';
import type { PortProbes } from './monitoring/health/port-probes.ts';
import { clusterStatusOf } from './monitoring/status/cluster-status.ts';
import type { ObservedCluster } from './monitoring/status/observed-cluster.ts';
import { pollBriefSamples } from './monitoring/telemetry/glances.ts';
import { LeaderChanges } from './monitoring/telemetry/leader-changes.ts';
import { ChartMarkStore } from './monitoring/telemetry/marks.ts';
import { ObservationStore } from './monitoring/telemetry/observations.ts';
import { TimelineRecorder } from './monitoring/telemetry/timeline.ts';
import { withPairGate } from './pair-gate.ts';
import { roleGate } from './role-gate.ts';
import { fleetHandlers } from './routes.ts';
import { AuditLog } from './state/audit/audit.ts';
import { CaStore } from './state/certificates/ca-store.ts';
import { CertificateDates } from './state/certificates/certificate-dates.ts';
import { ClusterTlsKeys } from './state/certificates/cluster-keys.ts';
import { type CallContext, currentPerson } from './state/computer/person.ts';
import { BackgroundWork } from './state/operations/background.ts';
import { OperationManager } from './state/operations/operations.ts';
import { auditHandlers, operationHandlers } from './state/routes.ts';
import type { StateFolder } from './state/store/state-folder.ts';
import { withUpgradeGate } from './upgrade-gate.ts';
import { shownToCaller } from './viewer-filter.ts';

type Given = 'store' | 'hosts' | 'privileges' | 'port' | 'agents' | 'history' | 'resources' | 'log' | 'clock';

export interface EngineEnvironment extends Pick<ApplyContext, Given | 'lockSeconds' | 'timeouts'> {
  readonly folder: Pick<StateFolder, 'file'>;
  readonly probes: Pick<PortProbes, 'paths'>;
  readonly prompts: Pick<PromptQueue, 'isAsking' | 'close'>;
}

/** How long a closing engine keeps its connections for operations that clean up, and then waits for other work. */
const PARTING_MS = 2000;

/** Creates the parts and their handlers. Nothing is watched before `start`. */
export function composeControlPlane(outside: EngineEnvironment) {
  const { folder, store, hosts, privileges, agents, resources, log, clock } = outside;
  const operations = new OperationManager({ store, log, clock });
  const background = new BackgroundWork(log);
  const audit = new AuditLog({ store, clock });
  audit.follow(operations);
  const observations: ObservationStore = new ObservationStore(
    (clusterId, ended) => pollBriefSamples(store.listMembers(clusterId), { agents, observations, clock }, ended),
    background.signal,
  );
  const ledger = new FaultLedger({ store, agents, natureOf: faultTraitsOf, log, clock, background });
  const leaders = new LeaderChanges(clock);
  const timeline = new TimelineRecorder({ store, leaders });
  const clustersDir = folder.file('clusters');
  const cas = new CaStore({ dir: folder.file('cas'), clock });
  const keysOf = (clusterId: string) =>
    new ClusterTlsKeys({ clustersDir, cas, clock, clusterId, stored: () => store.getCluster(clusterId) });
  // `fleet` is asked only after all parts exist.
  const observed = (clusterId: string): ObservedCluster => fleet.observed(clusterId);
  const shared: ProvisioningDeps = createProvisioningDeps({
    ...outside,
    operations,
    background,
    audit,
    clustersDir,
    keysOf,
    cas,
    dates: new CertificateDates({ clustersDir }),
    routes: new ClientRoutes({ hosts, privileges, keysOf }),
    hostView: (hostId) => fleet.hostView(hostId),
    observations,
    leaders,
    timeline,
    marks: new ChartMarkStore({ store, audit, clock }),
    ledger,
    nodes: { agents, observations, leaders, clock, status: (clusterId) => clusterStatusOf(observed(clusterId)) },
    uploader: new ProgramUploader({ resources, runtimes: new HostRuntimes(resources) }),
    seeds: new SeedSnapshots({ store, clustersDir }),
    async recentClientsOf(clusterId) {
      // An engine that has just started cannot ask the nodes yet.
      fleet.monitor(clusterId);
      const status = await awaitHostReports(shared.nodes, { clusterId }, ({ members, hosts: seen }) =>
        members.every(({ fresh, hostId }) => fresh || seen.get(hostId)?.failure),
      );
      return fetchRecentClients(clientListsDependenciesOf(shared), status);
    },
    followRecord: (clusterId): Promise<boolean> => follower.follow(clusterId, { isForced: true }),
    measureRequests: ({ hostId, nodeId }) => agents.call(hostId, 'measureRequests', { nodeId }),
    updateStandbys: (work, change) => updateStandbysAfter({ ...work, deps: shared }, change),
  });
  const auditCopies = new AuditLogReplicator(shared);
  const health = new HostHealthMonitor(shared);
  const follower = new ClusterRecordSyncer({ ...shared, auditCopies }, () => outside.prompts.isAsking());
  const otherConsoles = (clusterId: string) => follower.otherConsoles(clusterId);
  const fleet = new LiveFleet({ ...shared, health, otherConsoles, probes: outside.probes });
  const formerMembers = new FormerMemberMonitor(shared, follower);
  for (const { clusterId } of store.listClusters()) markChangesInterrupted(store, clusterId);
  monitorReturningHosts(shared);
  const scheduled = { ...shared, dutiesOf: (clusterId: string) => storedDuties(shared, clusterId) };
  const fetched = new FetchedBackups(scheduled, folder.file('fetched'));
  const archives = new LogArchives(createLogArchiveDeps({ ...scheduled, fetched }));
  const commands = new CommandFaults(shared);
  const faults = { agents, ledger, commands, observations, clock, observed };
  const data = { nodesFor: createNodeSelector(shared), audit };
  const changing: ChangeDeps = {
    ...shared,
    ...data,
    ...sshRebootParts(shared),
    faults,
    abandon: (clusterId, given, run) => abandonChanges(shared, { clusterId, given }, run),
    disarm: async (clusterId, options) => disarmAlarms(await data.nodesFor({ clusterId }), options),
    recordThaw: (clusterId, run) => recordThaw(shared, clusterId, run),
    previewAbandonment: (clusterId) => previewAbandonGeneration(store.cluster(clusterId)),
    hostChanges: pLimit(1),
    closedPathsTo: (...to) => blockedPathsTo(shared, ...to),
    world: hosts.world,
    // A cluster file is planned with the calls that these changes are part of.
    calls: createRouterClient(
      lazy<Router<ClusterFileContract, CallContext>>(async () => ({
        default: os.$context<CallContext>().use(gate).router(handlers),
      })),
      { context: { person: currentPerson } },
    ),
  };
  const forgetting = { ...shared, forgetCluster: (clusterId: string) => forgetCluster(shared, clusterId) };
  const gate = roleGate
    .concat(withUpgradeGate(store, follower))
    .concat(withClusterRecordSync(store, follower))
    .concat(withPairGate(shared, follower, (request): Promise<object> => previewChange(changing.calls, request)));
  const ofLogins = hostHandlers({
    ...shared,
    conflictOn: (cluster) => findConflictingOperation(operations, { cluster }),
    forgetNodesOn: (hostId, confirmName) => forgetNodesOn(forgetting, { hostId, confirmName }),
    previewRemoval: (hostId) => previewHostRemoval(shared, hostId),
  });
  const handlers = {
    fleet: fleetHandlers({ fleet, store, follower }),
    hosts: ofLogins,
    changes: changeHandlers(changing),
    clusters: clusterHandlers(shared, follower),
    clusterFiles: clusterFileHandlers(changing),
    cas: caHandlers(shared),
    backups: backupHandlers(scheduled, fetched),
    restores: restoreHandlers(shared, new PointInTimeRestores({ ...scheduled, fetched })),
    alerts: alertHandlers(shared),
    operations: operationHandlers(operations, audit, store),
    audit: auditHandlers(audit, () => auditCopies.readAll(), shownToCaller),
  };
  /** Connects to the hosts that have nodes. */
  const start = ({ isOnDemand = false } = {}): void => {
    formerMembers.start();
    fleet.start({ isOnDemand });
    monitorFormerSources(shared);
    follower.start();
    if (!isOnDemand) follower.followUnmonitored();
    suspendLeaderPlacement(shared);
    auditCopies.start();
    commands.start();
  };
  /** Ends all work and closes the connections. Background work that outlasts `PARTING_MS` is logged and left running. */
  const close = async (): Promise<void> => {
    // Do not await the operations yet: some wait for calls that end only when the connections close below.
    const ended = operations.close();
    outside.prompts.close();
    await background.stop();
    // Give operations time to delete a drill's keys and to release locks on hosts.
    await Promise.race([ended, new Promise((resolve) => setTimeout(resolve, PARTING_MS).unref())]);
    await auditCopies.settle();
    commands.close();
    await agents.close();
    hosts.close();
    await Promise.all([ended, archives.close()]);
    await background.settle(PARTING_MS);
    // A call that was under way may have begun another.
    await operations.close();
    fetched.clear();
  };
  return { handlers, gate, start, close, shared, data, faults, fleet, health, archives };
}
