/**
 * The part of the engine that watches and changes clusters. It reaches hosts only through what it is given, so the same
 * wiring runs over SSH in `engine.ts` and on the simulated fleet in `test/simulation/fleet`.
 */
import { actionHandlers } from './actions/action-calls.ts';
import type { ActionContext } from './actions/actions.ts';
import { holdLeaders } from './actions/leader-holds.ts';
import { natureOf } from './actions/registry.ts';
import { alertHandlers } from './alerts/alert-calls.ts';
import { Audit } from './audit/audit.ts';
import { auditHandlers } from './audit/audit-calls.ts';
import { backupHandlers } from './backup/backup-calls.ts';
import { Fetched } from './backup/fetched.ts';
import { CertificateDates } from './certificates/certificate-dates.ts';
import { ClusterKeys } from './certificates/cluster-keys.ts';
import { KeptCas } from './certificates/kept-cas.ts';
import { conflictOf } from './changes/conflicts.ts';
import { storeStops } from './changes/stopped-nodes.ts';
import { beginChange } from './changes/runner.ts';
import { CommandFaults } from './faults/command-faults.ts';
import { FaultLedger } from './faults/ledger.ts';
import { fleetHandlers } from './fleet-calls.ts';
import { HostHealths } from './health/host-health.ts';
import type { PortProbes } from './health/port-probes.ts';
import { ClientWays } from './hosts/client-ways.ts';
import { hostHandlers } from './hosts/host-calls.ts';
import { disarmAlarms } from './kv/disarm.ts';
import { nodesOfClusters } from './kv/nodes-to-ask.ts';
import { LiveFleet } from './live-fleet.ts';
import { maintenanceHandlers } from './maintenance/maintenance-calls.ts';
import { operationHandlers } from './operations/operation-calls.ts';
import { Operations } from './operations/operations.ts';
import { planHandlers } from './plan-calls.ts';
import { closedPathsTo } from './preflight/new-address.ts';
import type { ApplyContext } from './provision/apply/context.ts';
import { Runtimes } from './provision/apply/runtimes.ts';
import { Seeds } from './provision/apply/seeds.ts';
import { Shipping } from './provision/apply/shipped-files.ts';
import { backupSettings } from './provision/backup-settings.ts';
import { beginRestoreAsNew, clusterHandlers } from './provision/cluster-calls.ts';
import { abandonOrder, provisioningParts, recallReturningHosts } from './provision/clusters.ts';
import type { HostChangeParts } from './provision/host-change.ts';
import { hostChangeHandlers } from './provision/host-change-calls.ts';
import { forgetNodesOn } from './provision/members/gone-host.ts';
import { abandonIn, markInterrupted } from './provision/members/leftovers.ts';
import { FormerWatch } from './provision/recovery/former-watch.ts';
import { recoveryHandlers } from './provision/recovery/recovery-calls.ts';
import { previewAbandonment } from './provision/reseed/abandon.ts';
import { restoreHandlers } from './provision/restoring/restore-calls.ts';
import { destroy, forgetCluster, previewDestruction } from './provision/rollout/removal.ts';
import { storedDuties } from './provision/rollout/duties.ts';
import { saveSetAside } from './provision/restoring/save-set-aside.ts';
import type { ProvisioningParts } from './provision/rollout/rollout.ts';
import { ConcurrencyLimit } from './ssh/basics/concurrency-limit.ts';
import { clusterStatusOf } from './status/cluster-status.ts';
import type { ObservedCluster } from './status/observed-cluster.ts';
import type { StateFolder } from './store/state-folder.ts';
import { glanceAt } from './telemetry/glances.ts';
import { LeaderChanges } from './telemetry/leader-changes.ts';
import { Marks } from './telemetry/marks.ts';
import { Observations } from './telemetry/observations.ts';
import { Timeline } from './telemetry/timeline.ts';

type Given = 'store' | 'hosts' | 'privileges' | 'port' | 'agents' | 'history' | 'resources' | 'log' | 'clock';

export interface Outside extends Pick<ApplyContext, Given | 'lockSeconds' | 'timeouts'> {
  readonly folder: Pick<StateFolder, 'file'>;
  readonly probes: Pick<PortProbes, 'paths'>;
}

/** Creates the parts and their handlers. Nothing is watched before `start`. */
export function composeControl(outside: Outside) {
  const { folder, store, hosts, privileges, agents, resources, log, clock } = outside;
  const operations = new Operations({ store, log, clock });
  const audit = new Audit({ store, clock });
  audit.follow(operations);
  storeStops(store, operations);
  const observations: Observations = new Observations((clusterId, ended) =>
    glanceAt(store.listMembers(clusterId), { agents, observations, clock }, ended),
  );
  const ledger = new FaultLedger({ store, agents, natureOf, log, clock });
  const leaders = new LeaderChanges(clock);
  const timeline = new Timeline({ store, leaders });
  const clustersDir = folder.file('clusters');
  const cas = new KeptCas({ dir: folder.file('cas'), clock });
  const keysOf = (clusterId: string) =>
    new ClusterKeys({ clustersDir, cas, clock, clusterId, stored: () => store.getCluster(clusterId) });
  // `fleet` is asked only after all parts exist.
  const observed = (clusterId: string): ObservedCluster => fleet.observed(clusterId);
  const shared: ProvisioningParts = provisioningParts({
    ...outside,
    operations,
    audit,
    clustersDir,
    keysOf,
    cas,
    dates: new CertificateDates({ clustersDir }),
    ways: new ClientWays({ hosts, privileges, keysOf }),
    hostView: (hostId) => fleet.hostView(hostId),
    observations,
    leaders,
    timeline,
    marks: new Marks({ store, clock }),
    ledger,
    nodes: { agents, observations, leaders, clock, status: (clusterId) => clusterStatusOf(observed(clusterId)) },
    shipping: new Shipping({ resources, runtimes: new Runtimes(resources) }),
    seeds: new Seeds({ store, clustersDir }),
  });
  const health = new HostHealths(shared);
  const fleet = new LiveFleet({ ...shared, health, probes: outside.probes });
  const formerWatch = new FormerWatch(shared);
  markInterrupted(store);
  recallReturningHosts(shared);
  const scheduled = { ...shared, dutiesOf: (clusterId: string) => storedDuties(shared, clusterId) };
  const fetched = new Fetched(scheduled, folder.file('fetched'));
  const commands = new CommandFaults(shared);
  const faults = { agents, ledger, commands, observations, clock, observed };
  const data = { nodesFor: nodesOfClusters(shared), audit };
  const actions: ActionContext = {
    ...shared,
    faults,
    abandon: (clusterId, what) => abandonIn({ store, keys: keysOf(clusterId) }, clusterId, what),
    abandonOrder: (clusterId, run) => abandonOrder(shared, clusterId, run),
    disarm: async (clusterId) => disarmAlarms(await data.nodesFor({ clusterId })),
    previewDestruction: (clusterId) => previewDestruction(shared, clusterId),
    previewAbandonment: (clusterId) => previewAbandonment(store.cluster(clusterId)),
    destroyCluster: ({ clusterId, confirmName }) => beginChange(shared, destroy, { order: { clusterId }, confirmName }),
  };
  const changing: HostChangeParts = {
    ...shared,
    hostChanges: new ConcurrencyLimit(1),
    closedPathsTo: (...to) => closedPathsTo(shared, ...to),
  };
  const forgetting = { ...shared, forgetCluster: (clusterId: string) => forgetCluster(shared, clusterId) };
  const handlers = {
    fleet: fleetHandlers(fleet),
    hosts: {
      ...hostHandlers({
        ...shared,
        conflictOn: (cluster) => conflictOf(operations, { cluster }),
        forgetNodesOn: (hostId, confirmName) => forgetNodesOn(forgetting, { hostId, confirmName }),
      }),
      ...hostChangeHandlers(changing),
    },
    maintenance: maintenanceHandlers(shared),
    clusters: clusterHandlers(shared),
    plans: planHandlers(shared),
    backups: backupHandlers({
      ...scheduled,
      fetched,
      fromDisks: (request, at) => saveSetAside(shared, request, at),
      restore: (request) => beginRestoreAsNew(shared, request),
      configure: ({ why, ...order }) => beginChange(shared, backupSettings, { order, why }),
    }),
    restores: restoreHandlers(shared),
    recoveries: recoveryHandlers(shared),
    actions: actionHandlers(actions),
    operations: operationHandlers(operations),
    audit: auditHandlers(audit),
    alerts: alertHandlers(shared),
  };
  /** Connects to the hosts that have nodes. Returns a function that stops watching them. */
  const start = (): (() => void) => {
    fleet.start();
    const stopHolding = holdLeaders(shared);
    return () => {
      fleet.stop();
      stopHolding();
    };
  };
  return { handlers, start, shared, changing, data, faults, fleet, formerWatch, health, fetched };
}
