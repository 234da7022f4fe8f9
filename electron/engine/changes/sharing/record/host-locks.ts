/**
 * Acquires, renews and releases the operation lock on a cluster's hosts, in the order of their member slots. The first
 * host that answers decides: the other hosts are contacted only after it has granted its lock. So if two consoles start
 * at the same time, exactly one continues, and the other has changed nothing.
 */
import type { Logger } from 'pino';
import { SshError } from '../../../hosts/ssh/basics/ssh-error.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../../state/failures/limits.ts';
import type { FleetStore } from '../../../state/store/store.ts';
import type { HostRecordReply, MemberHost, HostRecordChange } from './ask-host.ts';
import { lockedByOtherError, lockLostError, type ClusterRecordOnHost } from './judge.ts';
import type { BackgroundWork } from '../../../state/operations/background.ts';

interface AskOptions {
  readonly signal?: AbortSignal;
  /** false: not recorded in the audit log. */
  readonly isLogged?: boolean;
}

export interface HostLocksOptions {
  readonly ask: (
    at: MemberHost,
    what: string,
    change: HostRecordChange,
    options?: AskOptions,
  ) => Promise<HostRecordReply>;
  readonly lock: { readonly lines: string; readonly ttlSeconds: number };
  readonly store: FleetStore;
  readonly log: Logger;
  readonly background: BackgroundWork;
  /** The operation itself removes the lock from a host, together with everything else. */
  readonly mayVanish: boolean;
  readonly onLost: (failure: FailureError) => void;
}

interface Held {
  at: MemberHost;
  /** Folders that were created for the operation. Empty ones are deleted at the end. */
  readonly made: Set<string>;
}

export interface AcquiredHostLocks {
  /** What was on each locked host before. */
  readonly said: readonly ClusterRecordOnHost[];
  /** The hosts that did not answer, each with the reason. */
  readonly unreached: readonly string[];
}

export class HostLocks {
  readonly #options: HostLocksOptions;
  readonly #held: Held[] = [];
  /** Hosts that were asked for the lock but did not answer. They may have granted the lock. */
  readonly #unsure: Held[] = [];
  #stopRenewing: (() => void) | null = null;

  constructor(options: HostLocksOptions) {
    this.#options = options;
  }

  /** Locked hosts that still have a node of the cluster. */
  get held(): readonly Held[] {
    return this.#held.filter((one) => this.#isMember(one));
  }

  #isMember({ at }: Held): boolean {
    return this.#options.store.getMember(at.member.nodeId) !== null;
  }

  /**
   * Throws FailureError `lockedByOther`, `foreignFiles`, `noFlock`. Then the caller must still release the locks that
   * were taken.
   */
  async take(all: readonly MemberHost[]): Promise<AcquiredHostLocks> {
    const said: ClusterRecordOnHost[] = [];
    const unreached: string[] = [];
    const takeOn = async (at: MemberHost) => {
      try {
        said.push(await this.#takeOn(at));
      } catch (error) {
        if (!(error instanceof SshError) || error.kind === 'aborted') throw error;
        if (error.kind === 'outcomeUnknown') this.#unsure.push({ at, made: new Set() });
        unreached.push(`${at.host.name} (${failureOf(error).message})`);
      }
    };
    // Start renewing as soon as the first lock is taken, because waiting for another host may outlast that lock.
    const { background, lock } = this.#options;
    this.#stopRenewing ??= background.every((lock.ttlSeconds * 1000) / 4, 'renew the operation lock', this.#renewer());
    const rest = [...all];
    for (let next = rest.shift(); next !== undefined; next = said.length === 0 ? rest.shift() : undefined)
      await takeOn(next);
    const ends = await Promise.allSettled(rest.map(takeOn));
    for (const end of ends) if (end.status === 'rejected') throw end.reason;
    return { said, unreached };
  }

  async #takeOn(at: MemberHost): Promise<ClusterRecordOnHost> {
    const { ask, lock } = this.#options;
    const host = at.host.name;
    const { done, made, kept } = await ask(at, 'take the operation lock', { kind: 'take', ...lock });
    if (kept === null)
      throw new FailureError({
        kind: 'recordFailed',
        host,
        message: `The response from ${host} about the operation lock cannot be parsed.`,
        nextStep: 'Run it again; if it fails again, check that base64 and flock work there.',
      });
    if (done !== 'taken') throw lockedByOtherError({ host, kept }, at.cluster);
    // An earlier part of the operation may have locked this host.
    const before = this.#held.find((one) => one.at.member.nodeId === at.member.nodeId);
    if (before === undefined) this.#held.push({ at, made: new Set(made) });
    else before.at = at;
    return { host, kept };
  }

  /** Renews each host's lock separately, so that one slow host does not delay the others. */
  #renewer(): () => Promise<unknown> {
    const inFlight = new Set<Held>();
    const renew = (held: Held) => {
      inFlight.add(held);
      return this.#renewOn(held).finally(() => inFlight.delete(held));
    };
    return () => Promise.all(this.held.filter((held) => !inFlight.has(held)).map(renew));
  }

  /** A host that does not answer is retried later. Only a reply from the host can mark the lock as lost. */
  async #renewOn(held: Held): Promise<void> {
    const { ask, lock, log, mayVanish, onLost } = this.#options;
    const { at } = held;
    try {
      const { kept } = await ask(at, 'renew the operation lock', { kind: 'renew', ...lock }, { isLogged: false });
      const isExpected = mayVanish || this.#options.store.getMember(at.member.nodeId)?.isLeaving === true;
      const isLost = kept !== null && (kept.lock !== 'free' || !isExpected);
      if (isLost && this.#isMember(held)) onLost(lockLostError({ host: at.host.name, kept }, at.cluster));
    } catch (error) {
      log.info({ host: at.host.name, failure: failureOf(error).message }, 'operation lock not renewed yet');
    }
  }

  /** Always call this at the end. Never throws. */
  async release(): Promise<void> {
    const { ask, log } = this.#options;
    this.#stopRenewing?.();
    // On hosts that the cluster has left, the lock was deleted with the other files.
    const left = [...this.held, ...this.#unsure.filter((one) => this.#isMember(one))];
    const signal = AbortSignal.timeout(progressTimeoutsMs.parting);
    await Promise.all(
      left.map(async ({ at, made }) => {
        try {
          await ask(at, 'release the operation lock', { kind: 'release', made: [...made] }, { signal });
        } catch (error) {
          const failure = failureOf(error).message;
          log.warn({ host: at.host.name, failure }, 'operation lock not released: it expires automatically');
        }
      }),
    );
  }
}
