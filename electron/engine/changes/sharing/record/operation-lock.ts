/** An operation's lock on the hosts of one cluster: whose it is, where it is held, and whether it was lost. */
import { consoleIdOf, consoleLockHolderId } from '../../../state/audit/this-console.ts';
import { currentAuthor } from '../../../state/computer/person.ts';
import type { FailureError } from '../../../state/failures/failure.ts';
import type { ApplyContext } from '../../install/host/context.ts';
import type { ClusterLockContext, ChangeSequenceLock } from '../../runner/change.ts';
import { changeHostRecord } from './ask-host.ts';
import { HostLocks } from './host-locks.ts';
import { lockFileLines } from './lock-file.ts';

export class OperationLock implements ChangeSequenceLock {
  readonly token: string;
  readonly hosts: HostLocks;
  readonly #lost = new AbortController();
  #loss: FailureError | null = null;

  /** Contacts no host. `mayVanish`: the operation itself removes the lock, together with everything else. */
  constructor(
    deps: ApplyContext,
    { title, mayVanish }: { title: string; mayVanish: boolean },
    { run, log }: ClusterLockContext,
  ) {
    const { store, lockSeconds: ttlSeconds } = deps;
    const { operationId: token } = run;
    const holder = consoleLockHolderId(store);
    const sinceUnixMs = deps.clock();
    const owner = { who: currentAuthor(), consoleId: consoleIdOf(store), operationId: token, title, sinceUnixMs };
    const stopped = AbortSignal.any([run.signal, this.lost]);
    this.token = token;
    this.hosts = new HostLocks({
      store,
      log: deps.log,
      background: deps.background,
      lock: { lines: lockFileLines({ ttlSeconds, holder, token, owner }), ttlSeconds },
      ask: (at, what, change, { signal = stopped, isLogged = true } = {}) =>
        changeHostRecord(deps, at, { what, change, holder, token, signal, log: isLogged ? log : null }),
      mayVanish,
      onLost: (failure) => {
        this.#loss ??= failure;
        this.#lost.abort();
      },
    });
  }

  /** Aborts when the lock is lost. */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  /** Why the lock was lost. null: it was not lost. */
  get loss(): FailureError | null {
    return this.#loss;
  }

  release(): Promise<void> {
    return this.hosts.release();
  }
}
