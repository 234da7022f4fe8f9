/**
 * Creates, changes and destroys clusters. The wanted state (node ids, member slots, ports) is stored before any host
 * is changed. So an interrupted operation can continue, and nodes keep their numbers and data.
 */
import type { Logger } from 'pino';
import type { SharedRecord as SharedRecordView } from '../../contract/adoption.ts';
import type { BackupContent, RestoreRequest } from '../../contract/backup.ts';
import type { RotateOrder } from '../../contract/certificates.ts';
import type { ClusterPlan, ConfigureRequest } from '../../contract/clusters.ts';
import type { HostAddress, Operation } from '../../contract/model.ts';
import { changedSettings } from '../../contract/settings.ts';
import type { Audit } from '../audit/audit.ts';
import { readBackup } from '../backup/backup-file.ts';
import type { CertificateDates } from '../certificates/certificate-dates.ts';
import { type AccessFiles, ClusterKeys } from '../certificates/cluster-keys.ts';
import type { KeptCas } from '../certificates/kept-cas.ts';
import type { EngineResources } from '../computer/resources.ts';
import { FailureError } from '../failures/failure.ts';
import { ClientWays } from '../hosts/client-ways.ts';
import type { OperationRun, Operations } from '../operations/operations.ts';
import { counted } from '../status/wording.ts';
import { endpointOf, reconfigured, type StoredCluster } from '../store/records.ts';
import { Sharing } from './adoption/sharing.ts';
import type { ApplyParts } from './apply/host-apply.ts';
import type { Seeds } from './apply/seeds.ts';
import { refuseTakenName, refuseWhileBusy } from './exclusion.ts';
import { forgetNodesOn } from './members/gone-host.ts';
import { leftoversOf, markInterrupted, withLeftovers } from './members/leftovers.ts';
import { Members } from './members/members.ts';
import { recallLeft } from './members/returned-host.ts';
import type { PlanRecord } from './plan/plan-record.ts';
import { type ClusterChange, ClusterChanges } from './record/cluster-changes.ts';
import { KnownRecords } from './record/known-records.ts';
import { SharedRecord } from './record/shared-record.ts';
import { Restores } from './restoring/restores.ts';
import { FormerWatch } from './recovery/former-watch.ts';
import { Recoveries } from './recovery/recoveries.ts';
import { ClusterDuties } from './rollout/duties.ts';
import { type ClusterRequest, Planning, refusedBy, refusedPlan } from './rollout/planning.ts';
import { type ProvisionRequest, provisionHosts, restartHosts } from './rollout/provisioning.ts';
import { removeFromHosts } from './rollout/removal.ts';
import { rotationChange } from './rollout/rotation.ts';
import { ClientTrust } from './rollout/trust-change.ts';

export interface ClustersOptions extends ApplyParts {
  readonly operations: Operations;
  readonly audit: Audit;
  readonly resources: EngineResources;
  /** `clusters/` in the state folder. */
  readonly clustersDir: string;
  readonly cas: KeptCas;
  readonly dates: CertificateDates;
  readonly seeds: Seeds;
  readonly clock: () => number;
  readonly log: Logger;
  /** Seconds until an operation lock on a host expires, unless it is renewed. */
  readonly lockSeconds: number;
}

export interface ApplyRequest {
  readonly name: string;
  /** Hash of the approved plan. null: apply whatever is necessary now. */
  readonly plan: string | null;
  readonly why: string | null;
}

interface ProvisionOptions extends Partial<Pick<ProvisionRequest, 'agreed' | 'follows'>> {
  readonly why?: string | null;
  readonly title?: string;
}

export class Clusters {
  readonly #options: ClustersOptions;
  readonly #planning: Planning;
  readonly #changes: ClusterChanges;
  readonly #known: KnownRecords;
  readonly #shared: SharedRecord;
  /** Passes clusters and keys to other consoles. */
  readonly sharing: Sharing;
  readonly members: Members;
  readonly duties: ClusterDuties;
  readonly trust: ClientTrust;
  readonly restores: Restores;
  readonly recoveries: Recoveries;
  readonly formerWatch: FormerWatch;
  readonly ways: ClientWays;

  constructor(options: ClustersOptions) {
    this.#options = options;
    const keysOf = (clusterId: string) => this.keysOf(clusterId);
    this.ways = new ClientWays({ ...options, keysOf });
    this.#planning = new Planning({ ...options, keysOf });
    this.#known = new KnownRecords(options.store);
    const parts = { ...options, known: this.#known, keysOf };
    this.#changes = new ClusterChanges(parts);
    this.#shared = new SharedRecord(parts);
    this.sharing = new Sharing(parts);
    const changing = {
      operations: options.operations,
      provisioning: this.#parts,
      changes: this.#changes,
      whyBehind: (cluster: StoredCluster) => this.#shared.whyBehind(cluster),
      refuseWhileBusy: (cluster: StoredCluster) => this.#refuseWhileBusy(cluster),
      refuseWithoutKey: ({ clusterId, name }: StoredCluster) => keysOf(clusterId).refuseWithoutKey(name),
    };
    this.members = new Members(changing);
    this.duties = new ClusterDuties(changing);
    this.trust = new ClientTrust(changing);
    this.restores = new Restores(changing);
    this.recoveries = new Recoveries(changing);
    this.formerWatch = new FormerWatch(this.#parts);
    markInterrupted(options.store);
    options.hosts.onChange((hostId) => this.#recall(hostId));
  }

  get #parts() {
    return { ...this.#options, planning: this.#planning, ways: this.ways, keysOf: (id: string) => this.keysOf(id) };
  }

  /** Throws FailureError `notFound`. */
  get(clusterId: string): StoredCluster {
    return this.#options.store.cluster(clusterId);
  }

  keysOf(clusterId: string): ClusterKeys {
    return new ClusterKeys({ ...this.#options, clusterId, stored: () => this.#options.store.getCluster(clusterId) });
  }

  /** Endpoints, and paths of the files that etcd clients need. Throws FailureError `notFound`, and those of `handOut`. */
  async access(clusterId: string): Promise<{ endpoints: string[]; tls: AccessFiles }> {
    const tls = await this.keysOf(clusterId).handOut(this.get(clusterId).name);
    return { endpoints: this.#options.store.listMembers(clusterId).map(endpointOf), tls };
  }

  /** Throws FailureError `lockedByOther` if another console is changing the cluster. */
  refuseWhileHeld(clusterId: string): Promise<void> {
    return this.#shared.refuseWhileHeld(this.get(clusterId));
  }

  /** The record and operation lock on its hosts. Throws FailureError `notFound`. */
  shared(clusterId: string): Promise<SharedRecordView> {
    return this.#shared.view(this.get(clusterId));
  }

  /** Plans the changes on the hosts. Changes nothing there. */
  async plan(request: ClusterRequest | { clusterId: string }): Promise<ClusterPlan> {
    if ('clusterId' in request) return this.planOf(this.get(request.clusterId));
    return this.#planning.ofRequest(request);
  }

  /** A console that is behind would plan to undo the changes of another one. */
  async planOf(cluster: StoredCluster, placed?: readonly HostAddress[]): Promise<ClusterPlan> {
    const planned = this.#planning.ofCluster(cluster, placed);
    const [plan, behind] = await Promise.all([planned, this.#shared.whyBehind(cluster)]);
    return behind === null ? withLeftovers(plan, this.#parts, cluster) : refusedPlan(plan, [behind]);
  }

  /** Stores the wanted cluster and starts to create it. Throws FailureError `refused` with all reasons. */
  async create(request: ClusterRequest): Promise<{ operation: Operation; clusterId: string }> {
    const cluster = await this.define(request);
    return { operation: this.#begin(cluster, `Create ${cluster.name}`), clusterId: cluster.clusterId };
  }

  /** Plans and stores a cluster without changing its hosts. Throws FailureError `refused`. */
  async define(request: ClusterRequest): Promise<StoredCluster> {
    return this.#store(await this.#planned(request));
  }

  async #planned(request: ClusterRequest): Promise<PlanRecord> {
    const plan = await this.plan(request);
    const record = plan.hash === null ? null : this.#planning.find(request.name, plan.hash);
    if (plan.refusals.length > 0 || record === null) throw refusedBy(plan);
    return record;
  }

  /** Creates a new cluster from a backup. Throws FailureError `badBackup`, `refused`, before any host is changed. */
  async restore(
    request: RestoreRequest,
  ): Promise<{ operation: Operation; clusterId: string; manifest: BackupContent }> {
    const { seeds } = this.#options;
    const manifest = await readBackup(request.path);
    const record = await this.#planned(request);
    const clusterId = record.draft?.clusterId ?? '';
    const { seed } = await seeds.take(clusterId, request);
    const cluster = this.#store(record, () => seeds.put(clusterId, seed));
    return { operation: this.#begin(cluster, `Restore ${cluster.name}`), clusterId, manifest };
  }

  /** `also`: further changes in the same transaction. */
  #store({ draft, name }: PlanRecord, also: () => void = () => undefined): StoredCluster {
    if (draft === null) throw new Error(`the plan of ${name} makes no cluster`);
    const { store } = this.#options;
    refuseTakenName(store, name);
    const { cluster, members } = this.#planning.clusterOf(draft);
    this.keysOf(cluster.clusterId).issuers.begin(draft.ca === undefined ? null : this.#options.cas.get(draft.ca));
    store.transaction(() => {
      store.putCluster(cluster);
      for (const member of members) store.putMember(member);
      also();
    });
    return cluster;
  }

  /**
   * Applies the plan for a cluster. Throws FailureError `noPlan`, `busy`. An outdated plan makes the operation fail.
   */
  apply(request: ApplyRequest): { operation: Operation; clusterId: string } {
    const { store } = this.#options;
    const existing = store.listClusters().find((cluster) => cluster.name === request.name) ?? null;
    const record = this.#planning.find(request.name, request.plan);
    if ((request.plan !== null && record === null) || (existing === null && record?.draft == null))
      throw new FailureError({
        kind: 'noPlan',
        message:
          request.plan === null
            ? `There is no cluster ${request.name}, and none was planned.`
            : `No plan ${request.plan} of ${request.name} is known here.`,
        nextStep: 'Plan it first.',
        remedies: [{ kind: existing === null ? 'planNewCluster' : 'showPlan', cluster: request.name }],
      });
    if (existing) this.#refuseWhileBusy(existing);
    const cluster = existing ?? this.#store(record as PlanRecord);
    const agreed = request.plan === null ? null : record;
    const title = existing ? `Apply to ${cluster.name}` : `Create ${cluster.name}`;
    const operation = this.#begin(cluster, title, { agreed, why: request.why });
    return { operation, clusterId: cluster.clusterId };
  }

  /** Restarts all nodes one by one, the leader last. Throws FailureError `busy`, `notFound`. */
  restart({ clusterId, why }: { clusterId: string; why: string | null }): Operation {
    const cluster = this.get(clusterId);
    this.#refuseWhileBusy(cluster);
    return this.#changes.begin({
      kind: 'clusterRestart',
      title: `Restart ${cluster.name}`,
      cluster,
      why,
      needs: 'majority',
      work: async (claim, log) => {
        await restartHosts(this.#parts, { cluster, claim }, log);
        return `All ${counted(this.#options.store.listMembers(clusterId).length, 'node')} of ${cluster.name} were restarted.`;
      },
    });
  }

  /** Called after one of its hosts was changed. `isOfNodes`: applies the plan. Otherwise only updates the record. */
  follow(cluster: StoredCluster, { title, isOfNodes }: { title: string; isOfNodes: boolean }): Operation {
    this.#refuseWhileBusy(cluster);
    if (isOfNodes) return this.#begin(cluster, title, { follows: true, title });
    return this.#changes.begin({
      kind: 'clusterCreate',
      title,
      cluster,
      needs: 'majority',
      work: async (claim) => {
        await claim.take();
        return `The hosts of ${cluster.name} have it on record.`;
      },
    });
  }

  /** Replaces certificates, or continues an interrupted replacement. Throws FailureError `busy`, `notFound`. */
  async rotateCertificates(request: RotateOrder & { clusterId: string }): Promise<Operation> {
    const cluster = this.get(request.clusterId);
    const change = await rotationChange(this.#parts, cluster, request);
    this.#refuseWhileBusy(cluster);
    return this.#changes.begin(change);
  }

  /** Stores new timeouts and settings. The next apply changes the nodes. Throws FailureError `busy`, `notFound`. */
  configure({ clusterId, heartbeatMs, electionTimeoutMs, settings: change }: ConfigureRequest): StoredCluster {
    const cluster = this.get(clusterId);
    this.#refuseWhileBusy(cluster);
    const settings = changedSettings(cluster.settings, change);
    const changed = reconfigured(cluster, { heartbeatMs, electionTimeoutMs, settings });
    this.#options.store.putCluster(changed);
    return changed;
  }

  /** Continues to create or destroy the cluster. Throws FailureError `busy` while another operation runs on it. */
  resume(clusterId: string): Operation {
    const cluster = this.get(clusterId);
    this.#refuseWhileBusy(cluster);
    if (cluster.lifecycle === 'destroying') return this.#changes.begin(this.#destruction(cluster));
    return this.#begin(cluster, `Provision ${cluster.name} again`);
  }

  /** `confirmName` must repeat the cluster's name. Throws FailureError `notConfirmed`, `busy`, `notFound`. */
  destroy(clusterId: string, confirmName: string): Operation {
    const cluster = this.get(clusterId);
    this.#refuseWhileBusy(cluster);
    if (confirmName !== cluster.name)
      throw new FailureError({
        kind: 'notConfirmed',
        message: `Destroying ${cluster.name} deletes its data; its name was not repeated.`,
        nextStep: `Type ${cluster.name} to confirm.`,
      });
    return this.#changes.begin(this.#destruction(cluster));
  }

  #refuseWhileBusy(cluster: StoredCluster): void {
    refuseWhileBusy(this.#options.operations, cluster);
  }

  #begin(cluster: StoredCluster, title: string, given: ProvisionOptions = {}): Operation {
    return this.#options.operations.begin({ kind: 'clusterCreate', title, clusterId: cluster.clusterId }, (run) =>
      this.provision(cluster.clusterId, run, given),
    );
  }

  /** The work of `apply`, `create` and `resume`, as part of a larger operation. Returns the outcome. */
  async provision(clusterId: string, run: OperationRun, given: ProvisionOptions = {}): Promise<string> {
    const { store, clock } = this.#options;
    const { agreed = null, why = null, follows = false } = given;
    const startedAtUnixMs = clock();
    const before = this.get(clusterId);
    await this.keysOf(clusterId).refuseWithoutKey(before.name);
    const cluster: StoredCluster = { ...this.#planning.withVersions(before), lifecycle: 'provisioning' };
    store.putCluster(cluster);
    let isBegun = before.lifecycle !== 'provisioned';
    try {
      return await this.#changes.within(run, {
        kind: 'clusterCreate',
        title: given.title ?? `Apply to ${cluster.name}`,
        cluster,
        why,
        plan: agreed?.hash ?? null,
        needs: 'majority',
        work: async (claim, log) => {
          const work = provisionHosts(
            this.#parts,
            { cluster, before, agreed, follows, claim, leftovers: leftoversOf(log) },
            log,
          );
          const { changes, state, note } = await work.finally(() => (isBegun ||= claim.isTaken));
          store.putCluster({ ...this.get(clusterId), lifecycle: 'provisioned', lastApplied: undefined });
          await this.#options.seeds.planted(clusterId);
          if (changes === 0) return `Nothing to do: ${cluster.name} ${state}.`;
          return `${cluster.name} ${state} after ${((clock() - startedAtUnixMs) / 1000).toFixed(1)} s.${note}`;
        },
      });
    } catch (error) {
      // If it failed before the first change, the cluster keeps its previous state.
      store.putCluster(isBegun ? { ...this.get(clusterId), lifecycle: 'incomplete' } : before);
      throw error;
    }
  }

  /** Like `destroy`, as part of a larger operation. */
  destroyAll(clusterId: string, run: OperationRun): Promise<string> {
    return this.#changes.within(run, this.#destruction(this.get(clusterId)));
  }

  #destruction(before: StoredCluster): ClusterChange {
    const cluster: StoredCluster = { ...before, lifecycle: 'destroying' };
    return {
      kind: 'clusterDestroy',
      title: `Destroy ${cluster.name}`,
      cluster,
      needs: 'reachable',
      work: async (claim, log) => {
        this.#options.store.putCluster(cluster);
        await claim.take().catch((error: unknown) => {
          // Nothing was deleted.
          this.#options.store.putCluster(before);
          throw error;
        });
        const outcome = await removeFromHosts(this.#parts, { cluster, claim }, log);
        await this.#forget(cluster.clusterId);
        return outcome;
      },
    };
  }

  async #forget(clusterId: string): Promise<void> {
    this.#options.store.removeCluster(clusterId);
    this.#options.seeds.forget(clusterId);
    await this.keysOf(clusterId).remove();
    this.#known.forget(clusterId);
  }

  /** See `forgetNodesOn`. */
  forgetNodesOn(hostId: string, confirmName: string | null): Promise<void> {
    const forgetCluster = (clusterId: string) => this.#forget(clusterId);
    return forgetNodesOn({ ...this.#options, forgetCluster }, { hostId, confirmName });
  }

  /** Called when a host that was forgotten answers again. It may still have nodes. */
  #recall(hostId: string): void {
    const { hosts, store } = this.#options;
    if (!hosts.isReachable(hostId)) return;
    // These clusters were destroyed here meanwhile, so any record on the host is outdated.
    for (const clusterId of recallLeft(store, hosts.get(hostId)))
      this.#known.put(clusterId, { sequence: Number.MAX_SAFE_INTEGER, digest: '' });
  }
}
