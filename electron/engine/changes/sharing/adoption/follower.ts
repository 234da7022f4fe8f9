/**
 * Keeps this console's copy of each cluster equal to the record on its hosts. An agent's sample has the digest of its
 * host's record, so a host is read only when that differs from what this console has seen.
 */
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import type { Failure } from '../../../../contract/model/model.ts';
import type { OtherConsoleActivity } from '../../../monitoring/status/observed-cluster.ts';
import { failureOf } from '../../../state/failures/failure.ts';
import { knownClusterRecord } from '../../../state/store/known-records.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import type { ApplyContext } from '../../install/host/context.ts';
import type { AuditLogReplicator } from '../record/audit-copies.ts';
import { clusterRecordCheckContextOf } from '../record/read-host-records.ts';
import { staleClusterRecordFailure } from '../record/record-view.ts';
import { HOSTS_ANSWER_WITHIN_MS, waitForHosts } from '../record/wait-for-hosts.ts';
import { findNamesake, hasOtherCertificates, syncClusterRecord } from './follow-record.ts';
import { HostRecordCache, type PendingHostRecordRead } from './host-readings.ts';
import { runningOperationOn } from './take-record.ts';
import { upgradeNeedOf } from '../../../state/store/upgrade-need.ts';

/** Once a majority has answered, the others get this long. */
const GRACE_MS = 250;
const RETRY_MS = 5000;
const UNMONITORED_EVERY_MS = 30_000;

interface Followed {
  readonly readings: HostRecordCache;
  /** Why the record cannot be imported. */
  behind: Failure | null;
  /** When to judge the readings again, even if they stay the same. */
  dueAtUnixMs: number;
  /** The latest evaluation of the readings. Evaluations run sequentially. */
  judging: Promise<void>;
  isRefreshing: boolean;
  wasFollowed: boolean;
}

type RecordSyncerDeps = ApplyContext & { readonly auditCopies: Pick<AuditLogReplicator, 'read'> };

export class ClusterRecordSyncer {
  readonly #deps: RecordSyncerDeps;
  readonly #isAsking: () => boolean;
  readonly #followed = new Map<string, Followed>();

  /** `isAsking`: a person is being asked for a password. That time does not count as waiting. */
  constructor(deps: RecordSyncerDeps, isAsking: () => boolean) {
    this.#deps = deps;
    this.#isAsking = isAsking;
  }

  start(): void {
    const { store, agents, hosts, background } = this.#deps;
    const clustersOn = (hostId: string) => new Set(store.listMembersOnHost(hostId).map(({ clusterId }) => clusterId));
    background.onStop(
      agents.listen({
        onSample: ({ hostId, sample }) => {
          for (const clusterId of clustersOn(hostId)) {
            const followed = this.#of(clusterId);
            if (followed.readings.takeSample(hostId, sample)) followed.dueAtUnixMs = 0;
            this.#refreshIfDue(clusterId);
          }
        },
        // After an upgrade by another console, the agent release that this console knows may no longer be installed.
        onState: (hostId, { kind }) => kind === 'lost' && clustersOn(hostId).forEach((one) => this.#refreshIfDue(one)),
      }),
    );
    background.onStop(
      // The added or changed host may be the host that a record's import was missing.
      hosts.onChange(() => {
        for (const followed of this.#followed.values()) if (followed.behind) followed.dueAtUnixMs = 0;
      }),
    );
  }

  /** A cluster that needs an upgrade sends no samples, so only its record shows that another console has upgraded it. */
  followUnmonitored(): void {
    const { store, background } = this.#deps;
    background.every(UNMONITORED_EVERY_MS, 'follow the clusters that need an upgrade', () => {
      for (const { clusterId } of store.listClusters().filter((cluster) => upgradeNeedOf(store, cluster)))
        background.start("follow a cluster's record", () => this.follow(clusterId, { isForced: true }));
    });
  }

  otherConsoles(clusterId: string): OtherConsoleActivity {
    const { behind, readings } = this.#followed.get(clusterId) ?? {};
    return {
      behind: behind ?? undefined,
      runningElsewhere: readings?.lockOwner(),
      hasNoRecord: readings?.hasNoRecord(),
    };
  }

  /** Like `behind`, but null if a host merely has a damaged record, which does not make the copy wrong. */
  whyOutdated(clusterId: string): Failure | null {
    const behind = this.#followed.get(clusterId)?.behind ?? null;
    return behind?.kind === 'behind' || behind?.remedies?.some(({ kind }) => kind === 'adoptCluster') ? behind : null;
  }

  /** Like `follow`, but only until the hosts' records were first compared. Samples keep the copy current after that. */
  async followOnce(clusterId: string): Promise<unknown> {
    return this.#of(clusterId).wasFollowed || this.follow(clusterId);
  }

  /**
   * Updates this console's copy from the hosts that answer. false: no host has answered. `isForced`: also reads hosts
   * whose last sample, which may be a second old, showed no change. Never throws.
   */
  async follow(clusterId: string, { isForced = false } = {}): Promise<boolean> {
    const { store, auditCopies, background } = this.#deps;
    for (;;) {
      const cluster = store.getCluster(clusterId);
      const known = cluster && knownClusterRecord(store, clusterId);
      if (cluster === null || background.signal.aborted || runningOperationOn(this.#deps, cluster)) return true;
      const followed = this.#of(clusterId);
      const { readings } = followed;
      if (isForced && (followed.behind || known?.unread?.length || readings.hasMajorityLeft()))
        followed.dueAtUnixMs = 0;
      const begun = readings.read(cluster, { isForced, onNews: () => (followed.dueAtUnixMs = 0) });
      await Promise.all([this.#wait(readings, begun), auditCopies.read(clusterId, { isForced })]);
      followed.judging = followed.judging.then(() => this.#judge(clusterId, followed));
      await followed.judging;
      followed.wasFollowed = true;
      // A new record may name hosts that have a still newer record.
      if (background.signal.aborted || knownClusterRecord(store, clusterId)?.digest === known?.digest)
        return readings.answering().length > 0;
      isForced = false;
    }
  }

  #of(clusterId: string): Followed {
    const followed = this.#followed.get(clusterId) ?? {
      readings: new HostRecordCache(this.#deps, clusterId),
      behind: null,
      dueAtUnixMs: 0,
      judging: Promise.resolve(),
      isRefreshing: false,
      wasFollowed: false,
    };
    this.#followed.set(clusterId, followed);
    return followed;
  }

  #refreshIfDue(clusterId: string): void {
    const followed = this.#of(clusterId);
    const isDue = followed.dueAtUnixMs <= this.#deps.clock() || followed.readings.isDue();
    if (!isDue || followed.isRefreshing) return;
    followed.isRefreshing = true;
    this.#deps.background.start("follow a cluster's record", () =>
      this.follow(clusterId).finally(() => (followed.isRefreshing = false)),
    );
  }

  async #wait(readings: HostRecordCache, reads: readonly PendingHostRecordRead[]): Promise<void> {
    if (reads.length === 0) return;
    const { clock, background } = this.#deps;
    const majority = Promise.withResolvers<void>();
    const count = () => isMajority(readings.answering().length, readings.hostCount) && majority.resolve();
    count();
    const asked = reads.map(({ done }) => ({
      done: background.track("read a cluster's record", done.then(count)),
      graceMs: GRACE_MS,
    }));
    const withinMs = Math.max(
      0,
      Math.max(...reads.map(({ sinceUnixMs }) => sinceUnixMs)) + HOSTS_ANSWER_WITHIN_MS - clock(),
    );
    await waitForHosts(asked, {
      enough: majority.promise,
      withinMs,
      isAsking: this.#isAsking,
      signal: background.signal,
    });
  }

  /** Never throws. */
  async #judge(clusterId: string, followed: Followed): Promise<void> {
    const { store, clock, log, background } = this.#deps;
    if (background.signal.aborted || followed.dueAtUnixMs > clock()) return;
    const cluster = store.getCluster(clusterId);
    if (cluster === null) return void this.#followed.delete(clusterId);
    if (runningOperationOn(this.#deps, cluster)) return;
    followed.dueAtUnixMs = Number.POSITIVE_INFINITY;
    try {
      followed.behind = await this.#take(cluster, followed.readings);
    } catch (error) {
      const failure = failureOf(error);
      if (failure.kind === 'behind') return void (followed.behind = failure);
      log.info({ cluster: cluster.name, failure: failure.message }, 'record not taken yet');
      followed.dueAtUnixMs = Math.min(followed.dueAtUnixMs, clock() + (failure.kind === 'busy' ? 0 : RETRY_MS));
      const seen = failure.kind === 'busy' ? null : await this.#whyBehind(cluster, followed.readings).catch(() => null);
      const message = `This console is behind: it cannot take the changes of another console to ${cluster.name}. ${failure.message}`;
      followed.behind = seen?.kind === 'behind' ? { ...failure, kind: 'behind', message } : seen;
    }
  }

  async #whyBehind({ clusterId }: StoredCluster, readings: HostRecordCache): Promise<Failure | null> {
    return staleClusterRecordFailure(
      readings.seen(),
      await clusterRecordCheckContextOf(this.#deps, this.#deps.store.cluster(clusterId)),
    );
  }

  /** Returns why this console may not change the cluster. null: it may. */
  async #take(cluster: StoredCluster, readings: HostRecordCache): Promise<Failure | null> {
    const { store } = this.#deps;
    const judging = await clusterRecordCheckContextOf(this.#deps, cluster);
    if (judging.authorities.length === 0) return null;
    const hostIds = readings.answering();
    const isChanging = readings.lockOwner() !== undefined;
    const canRead = (nodeId: string) => hostIds.includes(store.getMember(nodeId)?.hostId ?? '');
    const isLeft = judging.known !== null && cluster.lifecycle !== 'destroying' && readings.mayHaveMoved();
    const failure = staleClusterRecordFailure(readings.seen(), judging);
    const isCurrent = failure === null && !isLeft && !judging.known?.unread?.some(canRead);
    if (isCurrent && !(await hasOtherCertificates(this.#deps, cluster.clusterId))) return null;
    const silent = store.listNodes(cluster.clusterId).flatMap(({ hostId }) => (hostIds.includes(hostId) ? [] : hostId));
    // Another console may have moved all nodes to other hosts.
    const asked = isLeft ? store.listHosts().flatMap(({ hostId }) => (silent.includes(hostId) ? [] : hostId)) : hostIds;
    try {
      await syncClusterRecord(this.#deps, cluster, {
        hostIds: asked,
        silent,
        isChanging,
        signal: this.#deps.background.signal,
      });
    } catch (error) {
      if (!['noRecord', 'recordNotOurs'].includes(failureOf(error).kind)) throw error;
      const other = isLeft && (await findNamesake(this.#deps, cluster, hostIds));
      if (other) return other;
    }
    // An invalid record keeps blocking changes. If a valid record was not imported, the next change rereads it.
    const left = await this.#whyBehind(cluster, readings);
    return left?.kind === 'behind' ? null : left;
  }
}
