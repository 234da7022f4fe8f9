/** What each host of a cluster has shown of its record and lock, and whether it must be read again. */
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import type { AgentSample } from '../../../../../cluster-node/shared/contract/calls/sample.ts';
import { MAX_OBSERVATION_AGE_MS } from '../../../monitoring/status/observed-cluster.ts';
import { consoleLockHolderId } from '../../../state/audit/this-console.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { type LockAndClusterRecord, type MemberHost, readHostRecord } from '../record/ask-host.ts';
import { clusterRecordDigestOf } from '../record/cluster-record.ts';
import type { ClusterRecordOnHost } from '../record/judge.ts';
import type { OperationLockOwner } from '../record/lock-file.ts';
import { hostsToQuery } from '../record/read-host-records.ts';

/** A host whose samples do not show its records is read again after this time. */
const READ_INTERVAL_MS = 15_000;

interface Reading {
  readonly host: string;
  /** null: the host did not answer. */
  readonly kept: LockAndClusterRecord | null;
  readonly digest: string | null;
  readonly atUnixMs: number;
}

interface Sampled {
  readonly digest: string | null;
  readonly isLocked: boolean;
  /** The ids of all clusters on the host. */
  readonly clusterIds: string;
  readonly hasAnsweringNode: boolean;
  /** The last digests that this cluster's nodes on the host have reported of their certificates. */
  readonly certificates: string | undefined;
  /** A node on the host has reported that its generation has committed, which may change the order of the records. */
  readonly hasServed: boolean;
  readonly atUnixMs: number;
}

export interface PendingHostRecordRead {
  /** Never rejects. */
  readonly done: Promise<void>;
  readonly sinceUnixMs: number;
}

export class HostRecordCache {
  readonly #deps: ClusterContext;
  readonly #clusterId: string;
  /** All three are keyed by host id. */
  readonly #readings = new Map<string, Reading>();
  readonly #samples = new Map<string, Sampled>();
  readonly #inFlight = new Map<string, PendingHostRecordRead>();

  constructor(deps: ClusterContext, clusterId: string) {
    this.#deps = deps;
    this.#clusterId = clusterId;
  }

  get #hostIds(): string[] {
    return [...new Set(this.#deps.store.listNodes(this.#clusterId).map(({ hostId }) => hostId))];
  }

  get hostCount(): number {
    return this.#hostIds.length;
  }

  /**
   * true: the readings must be judged again, because a node has other certificates, the cluster may have moved, or the
   * host has no record of it and has gained or lost another cluster.
   */
  takeSample(hostId: string, { records, nodes }: AgentSample): boolean {
    if (records === undefined) return false;
    const { store, clock } = this.#deps;
    const { digest = null, isLocked = false } = records.find(({ clusterId }) => clusterId === this.#clusterId) ?? {};
    const [before, clusterIds] = [this.#samples.get(hostId), records.map(({ clusterId }) => clusterId).join()];
    const own = nodes.filter(
      ({ service, node }) => node && store.getMember(service.nodeId)?.clusterId === this.#clusterId,
    );
    const hasAnsweringNode = own.length > 0;
    const certificates = own.map(({ node }) => node?.certificates.digest).join() || before?.certificates;
    const mayStartSearch = !hasAnsweringNode && before?.hasAnsweringNode !== false && !this.mayHaveMoved();
    const hasServed = own.some(({ node }) => node?.hasServed);
    const sampled = { digest, isLocked, clusterIds, hasAnsweringNode, certificates, hasServed };
    this.#samples.set(hostId, { ...sampled, atUnixMs: clock() });
    if ((mayStartSearch && this.mayHaveMoved()) || (hasServed && !before?.hasServed)) return true;
    if (before === undefined) return false;
    return certificates !== before.certificates || (digest === null && clusterIds !== before.clusterIds);
  }

  isDue(): boolean {
    return this.#hostIds.some(
      (hostId) => this.#isDue(hostId) && !this.#inFlight.has(hostId) && this.#mayAnswer(hostId),
    );
  }

  #isDue(hostId: string): boolean {
    const nowUnixMs = this.#deps.clock();
    const [reading, sample] = [this.#readings.get(hostId), this.#samples.get(hostId)];
    if (reading === undefined) return true;
    const ageMs = nowUnixMs - reading.atUnixMs;
    if (sample === undefined || nowUnixMs - sample.atUnixMs > MAX_OBSERVATION_AGE_MS) return ageMs > READ_INTERVAL_MS;
    if (reading.kept === null) return ageMs > MAX_OBSERVATION_AGE_MS;
    const { lock, leftSeconds } = reading.kept;
    if (lock === 'held' && ageMs > leftSeconds * 1000) return true;
    return (
      sample.atUnixMs > reading.atUnixMs && (sample.digest !== reading.digest || sample.isLocked !== (lock !== 'free'))
    );
  }

  /** False for a host whose login has failed, because waiting for it would delay every call. */
  #mayAnswer(hostId: string): boolean {
    return this.#deps.hosts.view(hostId).reachability.failure === null;
  }

  /** Begins to read the hosts that are due. Returns all reads that are under way. `onNews`: a reading differs from the last. */
  read(
    cluster: StoredCluster,
    { isForced, onNews }: { isForced: boolean; onNews: () => void },
  ): PendingHostRecordRead[] {
    for (const at of hostsToQuery(this.#deps, cluster)) {
      const { hostId } = at.host;
      if (this.#inFlight.has(hostId) || !this.#mayAnswer(hostId) || !(isForced || this.#isDue(hostId))) continue;
      const done = this.#readHost(at, onNews).finally(() => this.#inFlight.delete(hostId));
      this.#inFlight.set(hostId, { done, sinceUnixMs: this.#deps.clock() });
    }
    return [...this.#inFlight.values()];
  }

  async #readHost(at: MemberHost, onNews: () => void): Promise<void> {
    const { store, clock, background } = this.#deps;
    const { hostId, name: host } = at.host;
    const ask = { holder: consoleLockHolderId(store), signal: background.signal, log: null };
    // Ignore the error: the status already says why a host does not answer.
    const { kept } = await readHostRecord(this.#deps, at, ask).catch(() => ({ kept: null }));
    const digest = kept?.recordText ? clusterRecordDigestOf(kept.recordText) : null;
    const before = this.#readings.get(hostId);
    this.#readings.set(hostId, { host, kept, digest, atUnixMs: clock() });
    if (kept !== null && (digest !== before?.digest || kept.lock !== before.kept?.lock)) onNews();
  }

  #answers(): (Reading & { readonly hostId: string; readonly kept: LockAndClusterRecord })[] {
    return this.#hostIds.flatMap((hostId) => {
      const reading = this.#readings.get(hostId);
      if (!reading?.kept || this.#inFlight.has(hostId) || !this.#mayAnswer(hostId)) return [];
      return { ...reading, kept: reading.kept, hostId };
    });
  }

  /** Ids of the hosts whose last reading is current. */
  answering(): string[] {
    return this.#answers().map(({ hostId }) => hostId);
  }

  seen(): ClusterRecordOnHost[] {
    return this.#answers();
  }

  /** Whether most hosts have no record of the cluster any more. */
  hasMajorityLeft(): boolean {
    return isMajority(this.#answers().filter(({ digest }) => digest === null).length, this.hostCount);
  }

  /**
   * Whether the cluster may be on other hosts now. Hosts that a recovery has left out keep their old record, so one host
   * without a record is enough if no node answers on the others.
   */
  mayHaveMoved(): boolean {
    const answers = this.#answers();
    const withRecord = answers.filter(({ digest }) => digest !== null);
    const isDown = withRecord.every(({ hostId }) => this.#samples.get(hostId)?.hasAnsweringNode === false);
    return this.hasMajorityLeft() || (isDown && withRecord.length > 0 && withRecord.length < answers.length);
  }

  hasNoRecord(): boolean {
    const answers = this.#answers();
    return answers.length > 0 && answers.length === this.hostCount && answers.every(({ digest }) => digest === null);
  }

  /** The other console that holds the lock. Most hosts must agree, because a host that was down may keep a stale lock. */
  lockOwner(): OperationLockOwner | undefined {
    const nowUnixMs = this.#deps.clock();
    const answers = this.#hostIds
      .flatMap((hostId) => this.#readings.get(hostId) ?? [])
      .filter(({ kept }) => kept !== null);
    const held = answers.filter(
      ({ kept, atUnixMs }) =>
        kept?.lock === 'held' && nowUnixMs < atUnixMs + kept.leftSeconds * 1000 + MAX_OBSERVATION_AGE_MS,
    );
    return isMajority(held.length, answers.length) ? (held[0]?.kept?.owner ?? undefined) : undefined;
  }
}
