/**
 * An operation's exclusive access to a cluster. It holds the lock on the hosts from before the first change until
 * after the last one. The record on the hosts says that the operation is running, and later how it ended.
 */
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import type { HostPaths } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { CommandLog } from '../../../state/audit/command-log.ts';
import { consoleIdOf, consoleLockHolderId } from '../../../state/audit/this-console.ts';
import { currentAuthor } from '../../../state/computer/person.ts';
import { loadDuties } from '../../../state/certificates/duty-secrets.ts';
import { readTlsKeyMetadata } from '../../../state/certificates/key-notes.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../../state/failures/limits.ts';
import type { OperationRun } from '../../../state/operations/operations.ts';
import { saveKnownClusterRecord, knownClusterRecord } from '../../../state/store/known-records.ts';
import { withoutPendingSettings } from '../../../state/store/pure/pending-settings.ts';
import { generationOf, type StoredCluster } from '../../../state/store/records.ts';
import { unfinishedChangesOf } from '../../../state/store/unfinished-change.ts';
import type { ApplyContext, ClusterContext } from '../../install/host/context.ts';
import type { LockFence } from '../../install/host/lock-fence.ts';
import type { ClusterLockContext, ClusterLockRequest, ClusterLock } from '../../runner/change.ts';
import { isSameChange } from '../../runner/progress.ts';
import { changeHostRecord, type MemberHost } from './ask-host.ts';
import {
  unverifiedRecordSequence,
  clusterRecordDigestOf,
  digestOfDuties,
  recordedNodesOf,
  type ClusterRecordOperation,
  type ClusterRecordProgress,
  clusterRecordOf,
  signClusterRecord,
} from './cluster-record.ts';
import { type ClusterRecordCheckContext, refuseForeignClusterRecords, type ClusterRecordOnHost } from './judge.ts';
import {
  hostsToQuery,
  memberHostsOf,
  clusterRecordCheckContextOf,
  checkHostRecords,
  recordsInReply,
} from './read-host-records.ts';
import { OperationLock } from './operation-lock.ts';

/**
 * Each generation's record numbers start at a multiple of this. While an attempt's commit is not known, only its number
 * keeps its record ahead of those that another console writes on the former members' hosts.
 */
const RECORDS_PER_GENERATION = 1_000_000;
/** If all hosts have lost the record, skip numbers, so that the next record is newer than any console's copy. */
const SKIPPED_AFTER_LOSS = 10_000;
const WHOLE = { hostId: null, host: null };

export class ExclusiveClusterAccess implements ClusterLock {
  /** Like the operation's own `run`, but its signal also aborts when the lock is lost. */
  readonly run: OperationRun;
  readonly #deps: ApplyContext;
  readonly #request: ClusterLockRequest;
  readonly #log: CommandLog;
  readonly #startedAtUnixMs: number;
  readonly #lock: OperationLock;
  /** The claim is part of a larger operation, which releases the lock. */
  readonly #isPart: boolean;
  #leastSequence = 0;
  #state: 'free' | 'taken' | 'recorded' = 'free';

  constructor(deps: ApplyContext, request: ClusterLockRequest, at: ClusterLockContext) {
    this.#deps = deps;
    this.#request = request;
    this.#log = at.log;
    this.#startedAtUnixMs = deps.clock();
    const outer = at.outer instanceof OperationLock ? at.outer : null;
    this.#isPart = outer !== null;
    this.#lock = outer ?? new OperationLock(deps, { title: request.title, mayVanish: this.#mayVanish }, at);
    this.run = { ...at.run, signal: AbortSignal.any([at.run.signal, this.#lock.lost]) };
  }

  get #mayVanish(): boolean {
    return this.#request.needs === 'reachable';
  }

  /** True since the lock was taken. From then on, hosts may have been changed. */
  get isTaken(): boolean {
    return this.#state !== 'free';
  }

  /** Why the operation lost its lock. null: it has not. */
  get loss(): FailureError | null {
    return this.#lock.loss;
  }

  /** For scripts that change a host. */
  readonly fence = (place: HostPaths): LockFence => this.#fence(place, this.#mayVanish);

  /** For scripts that remove a node from its host together with the lock. */
  readonly fenceOfLeaving = (place: HostPaths): LockFence => this.#fence(place, true);

  /** Like `fence`, but null on a host that was not locked, such as the host of a former member. */
  guardOn({ host, place }: { host: { hostId: string }; place: HostPaths }): LockFence | null {
    return this.#lock.hosts.held.some(({ at }) => at.host.hostId === host.hostId) ? this.fence(place) : null;
  }

  #fence(place: HostPaths, mayVanish: boolean): LockFence {
    const { clusterId } = this.#request.cluster;
    return { path: place.operationLock(clusterId), token: this.#lock.token, mayVanish };
  }

  /** See `checkHostRecords`. */
  poll(): Promise<boolean> {
    return checkHostRecords(this.#deps, this.#request.cluster, { signal: this.run.signal, log: this.#log });
  }

  /**
   * Takes the lock and records that the operation is running. Throws FailureError `lockedByOther`, `behind`,
   * `recordNotOurs`, `noMajority`. Then nothing was changed.
   */
  async take(): Promise<void> {
    if (this.#state !== 'free') return;
    await this.run.step({ ...WHOLE, step: 'Lock' }, async () => {
      this.#state = 'taken';
      const { needs } = this.#request;
      const hosts = hostsToQuery(this.#deps, this.#request.cluster).filter(
        ({ member }) => typeof needs === 'string' || needs.nodeIds.includes(member.nodeId),
      );
      const { said, unreached } = await this.#lock.hosts.take(hosts);
      await this.#checkRecords(said);
      const known = knownClusterRecord(this.#deps.store, this.#request.cluster.clusterId);
      const isLost = unreached.length === 0 && said.every(({ kept }) => kept.recordText === null);
      if (known && isLost && this.#request.cluster.lifecycle !== 'destroying')
        this.#leastSequence = Math.max(this.#leastSequence, known.sequence + SKIPPED_AFTER_LOSS);
      const lasting = new Set(hosts.filter(({ member }) => !member.isLeaving).map(({ host }) => host.name));
      const held = [...lasting].filter((name) => said.some(({ host }) => host === name)).length;
      if (typeof needs !== 'string' && unreached.length > 0) throw notLocked(unreached);
      if (needs === 'majority' && !isMajority(held, lasting.size))
        throw this.#noMajority(lasting.size, held, unreached);
      if (needs === 'some' && held === 0) throw this.#noMajority(lasting.size, held, unreached);
      await this.#write('inProgress', null);
      this.#state = 'recorded';
      const over = said.filter(({ kept }) => kept.lock === 'expired').map(describeTakenOver);
      const away = unreached.map((one) => `not on ${one}`);
      return {
        state: said.length === 0 ? 'skipped' : 'succeeded',
        detail: [
          said.length === 0
            ? 'no host can be locked'
            : `on ${new Set(said.map(({ host }) => host)).size} of ${new Set(hosts.map(({ host }) => host.name)).size} hosts`,
          ...away,
          ...over,
        ].join('; '),
      };
    });
  }

  /** Like `take`, after this node was stored. A lock that is held already is extended to its host. */
  async takeWith({ nodeId }: { nodeId: string }): Promise<void> {
    if (this.#state === 'free') return this.take();
    const isHeld = this.#lock.hosts.held.some(({ at }) => at.member.nodeId === nodeId);
    const hosts = isHeld ? [] : this.#hosts().filter(({ member }) => member.nodeId === nodeId);
    const { said, unreached } = await this.#lock.hosts.take(hosts);
    if (unreached.length > 0) throw notLocked(unreached);
    await this.#checkRecords(said);
    await this.recordProgress();
  }

  /** A host accepts only a record with a higher number than its current record, even if that is superseded. */
  async #checkRecords(said: readonly ClusterRecordOnHost[]): Promise<void> {
    refuseForeignClusterRecords(said, await this.#judging());
    const numbers = said.map(({ kept }) => unverifiedRecordSequence(kept.recordText ?? '') ?? 0);
    this.#leastSequence = Math.max(this.#leastSequence, ...numbers);
  }

  #noMajority(all: number, held: number, unreached: readonly string[]): FailureError {
    const { name } = this.#request.cluster;
    return new FailureError({
      kind: 'noMajority',
      message: `Only ${held} of the ${all} hosts of ${name} can be locked, which is not a majority: another console might be changing the other hosts. Not reached: ${unreached.join('; ')}. Nothing was changed.`,
      nextStep: 'Make the hosts reachable again, then run this again.',
    });
  }

  /** Records what the store has now, so that another console can finish the operation. Throws FailureError `behind`. */
  async recordProgress(): Promise<void> {
    await this.#write('inProgress', null);
  }

  /**
   * Like `recordProgress`, for a restore or recovery, which must not go on unless the hosts know of it. `hasBegun`:
   * skips to the next block of record numbers, because an abandoned attempt may have used this block.
   */
  async recordAttempt({ hasBegun = false } = {}): Promise<void> {
    const { needs, cluster } = this.#request;
    const known = knownClusterRecord(this.#deps.store, cluster.clusterId)?.sequence ?? 0;
    if (hasBegun) this.#leastSequence = (Math.floor(known / RECORDS_PER_GENERATION) + 1) * RECORDS_PER_GENERATION;
    const written = await this.#write('inProgress', null);
    const wanted = typeof needs === 'string' ? this.#memberIds() : needs.nodeIds;
    const count = wanted.filter((nodeId) => written.includes(nodeId)).length;
    if (typeof needs === 'string' ? isMajority(count, wanted.length) : count === wanted.length) return;
    throw new FailureError({
      kind: 'notRecorded',
      message: `The attempt was recorded on only ${count} of ${wanted.length} hosts, so it has stopped before it changed any data.`,
      nextStep: 'Check that the hosts are reachable and have free disk space, then run this again.',
    });
  }

  #memberIds(): string[] {
    return this.#deps.store.listMembers(this.#request.cluster.clusterId).map(({ nodeId }) => nodeId);
  }

  /** Records the success on the hosts, then releases the lock. Throws FailureError `notRecorded`, `behind`. */
  async succeed(outcome: string): Promise<void> {
    if (this.#state === 'free') return;
    const members = this.#memberIds().length;
    if (members > 0) await this.run.step({ ...WHOLE, step: 'Record' }, () => this.#recordEnd(outcome, members));
    this.#state = 'free';
    if (!this.#isPart) await this.#lock.release();
  }

  async #recordEnd(outcome: string, members: number) {
    const { pair } = await this.#deps.keysOf(this.#request.cluster.clusterId).authorityHere();
    if (pair === null)
      return { state: 'skipped', detail: 'not written: this console does not have the signing key' } as const;
    const nodeIds = await this.#write('succeeded', outcome);
    const written = this.#memberIds().filter((nodeId) => nodeIds.includes(nodeId)).length;
    const isEnough = this.#request.needs === 'some' ? written > 0 : isMajority(written, members);
    if (isEnough) return { state: 'succeeded', detail: `on ${written} of ${members} hosts` } as const;
    throw new FailureError({
      kind: 'notRecorded',
      message: `The operation completed, but its record was written on only ${written} of ${members} hosts: other consoles may not learn of it.`,
      nextStep: 'Make the hosts reachable again, then run this again to write the record.',
    });
  }

  /** Records the failure where possible, then releases the lock. Never throws. */
  async fail(reason: string, isStopped = false): Promise<void> {
    const { log } = this.#deps;
    if (this.#state === 'free') return;
    try {
      const signal = AbortSignal.timeout(progressTimeoutsMs.parting);
      // A stopped operation is unfinished, as if the console had been killed.
      const result = isStopped ? 'inProgress' : 'failed';
      if (this.#state === 'recorded' && this.loss === null) await this.#write(result, reason, signal);
    } catch (error) {
      log.warn({ err: error }, 'failure of the operation not recorded');
    }
    if (!this.#isPart) await this.#lock.release();
  }

  /**
   * Writes the record, if this console has the key to sign it. Returns the ids of the nodes whose hosts
   * have it. Throws FailureError `behind` if another console was faster.
   */
  async #write(
    result: ClusterRecordOperation['result'],
    outcome: string | null,
    signal = this.run.signal,
  ): Promise<string[]> {
    const { store, keysOf } = this.#deps;
    const { clusterId } = this.#request.cluster;
    const { pair } = await keysOf(clusterId).authorityHere();
    const issuer = (await keysOf(clusterId).issuer())?.chain;
    const cluster = store.getCluster(clusterId);
    const members = this.#hosts();
    if (pair === null || cluster === null || members.length === 0) return [];
    const at = result === 'succeeded' ? 'success' : this.#state === 'taken' ? 'beginning' : 'work';
    const progress = await progressOf(this.#deps, cluster, { ...this.#request, at });
    const first = (generationOf(cluster) - 1) * RECORDS_PER_GENERATION;
    const known = knownClusterRecord(store, clusterId);
    const sequence = Math.max(known?.sequence ?? 0, first, this.#leastSequence) + 1;
    const order = result === 'succeeded' && this.#request.endsOrder ? undefined : cluster.order;
    const lastOperation = this.#operation(result, outcome);
    const deps = {
      cluster: { ...withoutPendingSettings(cluster), order },
      members,
      issuer,
      sequence,
      lastOperation,
      progress,
    };
    const record = clusterRecordOf(deps);
    const text = signClusterRecord(record, pair);
    // Uses up the number even if writing fails, so that two records of a console never share a number.
    saveKnownClusterRecord(store, clusterId, {
      sequence,
      digest: clusterRecordDigestOf(text),
      nodes: recordedNodesOf(record),
      unread: known?.unread,
    });
    const change = { kind: 'write', text, sequence } as const;
    const ask = {
      what: 'write the record',
      change,
      holder: consoleLockHolderId(store),
      token: this.#lock.token,
      signal,
    };
    const answers = await Promise.allSettled(
      this.#lock.hosts.held.map(async ({ at, made }) => {
        const answer = await changeHostRecord(this.#deps, at, { ...ask, log: this.#log });
        for (const path of answer.made) made.add(path);
        return { nodeIds: answer.done === 'written' ? [at.member.nodeId] : [], seen: recordsInReply(at, answer) };
      }),
    );
    const heard = answers.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
    refuseForeignClusterRecords(
      heard.flatMap(({ seen }) => seen),
      await this.#judging(),
    );
    return heard.flatMap(({ nodeIds }) => nodeIds);
  }

  #operation(result: ClusterRecordOperation['result'], outcome: string | null): ClusterRecordOperation {
    const { store, clock } = this.#deps;
    const { kind, title } = this.#request;
    return {
      operationId: this.run.operationId,
      kind,
      title,
      who: currentAuthor(),
      consoleId: consoleIdOf(store),
      startedAtUnixMs: this.#startedAtUnixMs,
      endedAtUnixMs: result === 'inProgress' ? null : clock(),
      result,
      outcome,
    };
  }

  #hosts(): MemberHost[] {
    return memberHostsOf(this.#deps, this.#request.cluster);
  }

  #judging(): Promise<ClusterRecordCheckContext> {
    return clusterRecordCheckContextOf(this.#deps, this.#request.cluster);
  }
}

function notLocked(unreached: readonly string[]): FailureError {
  return new FailureError({
    kind: 'unreachable',
    message: `The lock could not be taken on ${unreached.join('; ')}. Nothing was changed.`,
    nextStep: 'Run this again: it continues with the hosts that are reachable at that time.',
  });
}

function describeTakenOver({ host, kept }: ClusterRecordOnHost): string {
  const by = kept.owner === null ? 'another console' : `${kept.owner.who} ("${kept.owner.title}")`;
  return `taken over on ${host} from ${by}, whose lock had expired`;
}

/**
 * What a record tells other consoles about the changes that have not finished.
 * The runner stores a change after the lock is taken, and forgets it after its success is recorded. So at the
 * `beginning` and the `success`, the record is one step ahead of the store.
 */
async function progressOf(
  { store, keysOf, clock }: ClusterContext,
  cluster: StoredCluster,
  {
    change,
    endsOrder,
    at,
  }: Pick<ClusterLockRequest, 'change' | 'endsOrder'> & { at: 'beginning' | 'work' | 'success' },
): Promise<ClusterRecordProgress> {
  const { lifecycle, wasProvisioned, clusterId } = cluster;
  // Damaged secrets must not keep an unrelated change from being recorded.
  const duties = await loadDuties(keysOf(clusterId).dir, cluster).catch(() => null);
  const stored = unfinishedChangesOf(store, clusterId, clock());
  const others = stored.filter((one) => change === undefined || !isSameChange(one, change));
  const unfinished = {
    beginning: change ? [{ ...change, atUnixMs: clock() }, ...others] : stored,
    work: stored,
    success: endsOrder ? [] : others.filter(({ skipsDone }) => !skipsDone),
  }[at];
  const { leftOut } = readTlsKeyMetadata(keysOf(clusterId).dir);
  return {
    lifecycle,
    ...(wasProvisioned && { wasProvisioned }),
    unfinished,
    leftOut,
    ...(duties && { duties: digestOfDuties(duties) }),
  };
}
