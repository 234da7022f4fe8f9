/**
 * An operation's exclusive access to a cluster. It holds the lock on the hosts from before the first change until
 * after the last one. The record on the hosts says that the operation is running, and later how it ended.
 */
import type { HostPlace } from '../../../../cluster-node/contract/host-layout.ts';
import type { CommandLog } from '../../audit/command-log.ts';
import { consoleIdOf, holderOf, loginHere } from '../../audit/this-console.ts';
import { FailureError } from '../../failures/failure.ts';
import type { OperationRun } from '../../operations/operations.ts';
import { generationOf, type StoredCluster } from '../../store/records.ts';
import { askHost, type HostAnswer, type MemberHost } from './ask-host.ts';
import { digestOf, type RecordedOperation, recordOf, signRecord } from './cluster-record.ts';
import { type AskOptions, HostLocks } from './host-locks.ts';
import { fenceLines, type RecordPlace, recordScript } from './host-scripts.ts';
import { type Judging, refuseOthersRecords, type SeenOn } from './judge.ts';
import { lockLines } from './lock-file.ts';
import { askedHostsOf, hostsOf, judgingOf, lookAtRecord, type SharedParts, seenIn } from './look-at-record.ts';

export interface ClaimRequest {
  readonly cluster: StoredCluster;
  readonly kind: string;
  readonly title: string;
  /**
   * `majority`: needs the lock of a majority of the members' hosts. `reachable`: only of those that answer, to
   * destroy a cluster. `nodeIds`: of the hosts of all these nodes, and asks no other, because the majority is lost.
   * `some`: of at least one, for repairs that cannot wait for a majority.
   */
  readonly needs: 'majority' | 'some' | 'reachable' | { readonly nodeIds: readonly string[] };
}

/** Maximum time to write the record of a failed operation. */
const FAILURE_WITHIN_MS = 10_000;
/** A console that reaches only former members may go on writing records there. They must never count as the newer ones. */
const RECORDS_PER_GENERATION = 1_000_000;
const WHOLE = { hostId: null, host: null };

export class Claim {
  /** Like the operation's own `run`, but its signal also aborts when the lock is lost. */
  readonly run: OperationRun;
  readonly #parts: SharedParts;
  readonly #request: ClaimRequest;
  readonly #log: CommandLog;
  readonly #startedAtUnixMs: number;
  readonly #locks: HostLocks;
  readonly #lost = new AbortController();
  #loss: FailureError | null = null;
  #state: 'free' | 'taken' | 'recorded' = 'free';

  constructor(parts: SharedParts, request: ClaimRequest, at: { run: OperationRun; log: CommandLog }) {
    this.#parts = parts;
    this.#request = request;
    this.#log = at.log;
    this.#startedAtUnixMs = parts.clock();
    this.run = { ...at.run, signal: AbortSignal.any([at.run.signal, this.#lost.signal]) };
    this.#locks = new HostLocks({
      store: parts.store,
      log: parts.log,
      lock: { lines: this.#lockLines(), ttlSeconds: parts.lockSeconds },
      ask: (host, what, script, options) => this.#ask(host, what, script, options),
      mayVanish: this.#mayVanish,
      onLost: (failure) => {
        this.#loss ??= failure;
        this.#lost.abort();
      },
    });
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
    return this.#loss;
  }

  #lockLines(): string {
    const { store, lockSeconds } = this.#parts;
    const { operationId } = this.run;
    const owner = {
      who: loginHere(),
      consoleId: consoleIdOf(store),
      operationId,
      title: this.#request.title,
      sinceUnixMs: this.#startedAtUnixMs,
    };
    return lockLines({ ttlSeconds: lockSeconds, holder: holderOf(store), token: operationId, owner });
  }

  /** Shell lines for scripts that change a host. */
  readonly fence = (place: HostPlace): string => this.#fence(place, this.#mayVanish);

  /** Shell lines for scripts that remove a node from its host together with the lock. */
  readonly fenceOfLeaving = (place: HostPlace): string => this.#fence(place, true);

  #fence(place: HostPlace, mayVanish: boolean): string {
    const { clusterId } = this.#request.cluster;
    return fenceLines({ place, clusterId, token: this.run.operationId }, { mayVanish });
  }

  /** See `lookAtRecord`. */
  look(): Promise<boolean> {
    return lookAtRecord(this.#parts, this.#request.cluster, { signal: this.run.signal, log: this.#log });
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
      const hosts = askedHostsOf(this.#parts, this.#request.cluster).filter(
        ({ member }) => typeof needs === 'string' || needs.nodeIds.includes(member.nodeId),
      );
      const { said, unreached } = await this.#locks.take(hosts);
      refuseOthersRecords(said, await this.#judging());
      const lasting = new Set(hosts.filter(({ member }) => !member.isLeaving).map(({ host }) => host.name));
      const held = [...lasting].filter((name) => said.some(({ host }) => host === name)).length;
      if (typeof needs !== 'string' && unreached.length > 0) throw notLocked(unreached);
      if (needs === 'majority' && held <= lasting.size / 2) throw this.#noMajority(lasting.size, held, unreached);
      if (needs === 'some' && held === 0) throw this.#noMajority(lasting.size, held, unreached);
      await this.#write('inProgress', null);
      this.#state = 'recorded';
      const over = said.filter(({ kept }) => kept.lock === 'expired').map(sayTakenOver);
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

  #noMajority(all: number, held: number, unreached: readonly string[]): FailureError {
    const { name } = this.#request.cluster;
    return new FailureError({
      kind: 'noMajority',
      message: `${held} of the ${all} hosts of ${name} can be locked, which is not a majority: another console might work with the others. Not reached: ${unreached.join('; ')}. Nothing was changed.`,
      nextStep: 'Make the hosts reachable again, then run this again.',
    });
  }

  /** Records what the store has now, so that another console can finish the operation. Throws FailureError `behind`. */
  async recordProgress(): Promise<void> {
    await this.#write('inProgress', null);
  }

  /** Records the success on the hosts, then releases the lock. Throws FailureError `notRecorded`, `behind`. */
  async succeed(outcome: string): Promise<void> {
    if (this.#state === 'free') return;
    const members = this.#hosts().filter(({ member }) => !member.isLeaving).length;
    if (members > 0) await this.run.step({ ...WHOLE, step: 'Record' }, () => this.#recordEnd(outcome, members));
    this.#state = 'free';
    await this.#locks.release();
  }

  async #recordEnd(outcome: string, members: number) {
    const { pair } = await this.#parts.keysOf(this.#request.cluster.clusterId).authorityHere();
    if (pair === null)
      return { state: 'skipped', detail: 'not written: this console does not have the key that signs it' } as const;
    const written = await this.#write('succeeded', outcome);
    const isEnough = written > (this.#request.needs === 'some' ? 0 : members / 2);
    if (isEnough) return { state: 'succeeded', detail: `on ${written} of ${members} hosts` } as const;
    throw new FailureError({
      kind: 'notRecorded',
      message: `The operation completed, but its record was written on only ${written} of ${members} hosts: other consoles may not learn of it.`,
      nextStep: 'Make the hosts reachable again, then run this again to write the record.',
    });
  }

  /** Records the failure where possible, then releases the lock. Never throws. */
  async fail(reason: string): Promise<void> {
    const { log } = this.#parts;
    if (this.#state === 'free') return;
    try {
      const signal = AbortSignal.timeout(FAILURE_WITHIN_MS);
      if (this.#state === 'recorded' && this.#loss === null) await this.#write('failed', reason, signal);
    } catch (error) {
      log.warn({ err: error }, 'failure of the operation not recorded');
    }
    await this.#locks.release();
  }

  /**
   * Writes the record, if this console has the key to sign it. Returns the number of remaining members' hosts that
   * have it. Throws FailureError `behind` if another console was faster.
   */
  async #write(result: RecordedOperation['result'], outcome: string | null, signal?: AbortSignal): Promise<number> {
    const { known, store, keysOf } = this.#parts;
    const { clusterId } = this.#request.cluster;
    const { pair } = await keysOf(clusterId).authorityHere();
    const issuer = (await keysOf(clusterId).issuer())?.chain;
    const cluster = store.getCluster(clusterId);
    const members = this.#hosts();
    if (pair === null || cluster === null || members.length === 0) return 0;
    const first = (generationOf(cluster) - 1) * RECORDS_PER_GENERATION;
    const sequence = Math.max(known.get(clusterId)?.sequence ?? 0, first) + 1;
    const record = recordOf({ cluster, members, issuer, sequence, lastOperation: this.#operation(result, outcome) });
    const text = signRecord(record, pair);
    // Uses up the number even if writing fails, so that two records of a console never have the same one.
    known.put(clusterId, { sequence, digest: digestOf(text) });
    const script = (place: RecordPlace) => recordScript(place, { text, sequence });
    const answers = await Promise.allSettled(
      this.#locks.held.map(async ({ at, made }) => {
        const answer = await this.#ask(at, 'write the record', script, signal ? { signal } : {});
        for (const path of answer.made) made.add(path);
        // A recovery may have made a former member a member again since its host was locked.
        const isMember = !at.member.isLeaving || store.getMember(at.member.nodeId)?.isLeaving === false;
        return { isWritten: answer.done === 'written' && isMember, seen: seenIn(at, answer) };
      }),
    );
    const heard = answers.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
    refuseOthersRecords(
      heard.flatMap(({ seen }) => seen),
      await this.#judging(),
    );
    return heard.filter(({ isWritten }) => isWritten).length;
  }

  #operation(result: RecordedOperation['result'], outcome: string | null): RecordedOperation {
    const { store, clock } = this.#parts;
    const { kind, title } = this.#request;
    return {
      operationId: this.run.operationId,
      kind,
      title,
      who: loginHere(),
      consoleId: consoleIdOf(store),
      startedAtUnixMs: this.#startedAtUnixMs,
      endedAtUnixMs: result === 'inProgress' ? null : clock(),
      result,
      outcome,
    };
  }

  #hosts(): MemberHost[] {
    return hostsOf(this.#parts, this.#request.cluster);
  }

  #judging(): Promise<Judging> {
    return judgingOf(this.#parts, this.#request.cluster);
  }

  #ask(
    at: MemberHost,
    what: string,
    script: (place: RecordPlace) => string,
    { signal = this.run.signal, isLogged = true }: AskOptions = {},
  ): Promise<HostAnswer> {
    const log = isLogged ? this.#log : null;
    const token = this.run.operationId;
    return askHost(this.#parts, at, { what, script, holder: holderOf(this.#parts.store), token, signal, log });
  }
}

function notLocked(unreached: readonly string[]): FailureError {
  return new FailureError({
    kind: 'unreachable',
    message: `The lock could not be taken on ${unreached.join('; ')}. Nothing was changed.`,
    nextStep: 'Run this again: it goes on with the hosts that answer then.',
  });
}

function sayTakenOver({ host, kept }: SeenOn): string {
  const by = kept.owner === null ? 'another console' : `${kept.owner.who} ("${kept.owner.title}")`;
  return `taken over on ${host} from ${by}, whose lock had expired`;
}
