/**
 * Counts waits for locks, and records their holders. A library that builds its lock from keys and leases, as Go's does,
 * waits by watching the key ahead of its own (lock-queue.ts). Candidates of an election are meant to wait, so they do
 * not count.
 */
import { keyText } from '../../../kv/ordered-map.ts';
import type { KeyRange } from '../../../kv/store.ts';
import { NO_VERSION, type VersionRef } from '../../../kv/versions.ts';
import type { MeteredCall, KeyedClient } from '../../../monitoring/metrics/clients/counted-call.ts';
import { prefixOfKey } from '../../../monitoring/metrics/clients/prefix.ts';
import type * as pb from '../../../shared/contract/etcd/rpc.ts';
import type { ClientApiBackend } from '../backend/backend.ts';
import { leaseOwner } from './lease-conflicts.ts';

/** Limits the keys, including deleted ones, scanned to find lock holders. Beyond it, waits are counted without a holder. */
const MAX_KEYS_PER_SECOND = 50_000;

/** Ends a wait. */
type EndWait = (isAbandoned: boolean) => void;

interface Wait {
  readonly who: KeyedClient;
  /** The lock's name and a slash. */
  readonly folder: string;
  readonly prefix: string;
  /** False: the client may be a holder that watches its own key. */
  isQueued: boolean;
}

export class LockWaitTracker {
  readonly #backend: ClientApiBackend;
  readonly #waits = new Set<Wait>();
  #keysLeft = MAX_KEYS_PER_SECOND;

  constructor(backend: ClientApiBackend) {
    this.#backend = backend;
  }

  begin(who: KeyedClient, name: Uint8Array, { isQueued } = { isQueued: true }): EndWait {
    const { meter } = this.#backend;
    const folder = `${keyText(name)}/`;
    const wait = { who, folder, prefix: prefixOfKey(Buffer.from(folder, 'latin1')), isQueued };
    this.#waits.add(wait);
    meter.everySecond.add(this.#sample);
    return (isAbandoned) => {
      if (!this.#waits.delete(wait) || !isAbandoned) return;
      const hasQueue = this.#noteHolder(wait, wait.isQueued ? 1 : 2);
      if (hasQueue || wait.isQueued) meter.onEvent('abandonedLockWaits', wait);
    };
  }

  /** Returns what to call when the watch ends. null: the watch is not a wait for a lock. */
  onWatch(who: KeyedClient, { key, rangeEnd }: KeyRange): (() => void) | null {
    if (rangeEnd.length > 0) return null;
    const { keys } = this.#backend.machine;
    const ref = keys.latest(key);
    if (!isLockKey(this.#backend, ref)) return null;
    const createRevision = keys.versions.createRevision(ref);
    const end = this.begin(who, key.subarray(0, keyText(key).lastIndexOf('/')), { isQueued: false });
    return () => {
      const now = this.#backend.machine.keys;
      const ahead = now.latest(key);
      end(ahead !== NO_VERSION && now.versions.createRevision(ahead) === createRevision);
    };
  }

  readonly #sample = (): void => {
    this.#keysLeft = MAX_KEYS_PER_SECOND;
    for (const same of Map.groupBy(this.#waits, ({ folder }) => folder).values())
      if (same[0] && this.#noteHolder(same[0], 2))
        for (const wait of same) {
          wait.isQueued = true;
          this.#backend.meter.onEvent('lockWaitSeconds', wait);
        }
  };

  /** False if the queue is shorter than `minKeys`, as when a holder watches its own key. */
  #noteHolder({ folder, prefix }: Wait, minKeys = 1): boolean {
    const { keys } = this.#backend.machine;
    const queue: VersionRef[] = [];
    keys.forEachFrom(folder, (ref, key) => {
      if (--this.#keysLeft < 0 || !key.startsWith(folder)) return false;
      if (!keys.versions.isDeletion(ref)) queue.push(ref);
      return true;
    });
    if (this.#keysLeft < 0) return true;
    const [holder] = queue.sort((a, b) => keys.versions.createRevision(a) - keys.versions.createRevision(b));
    if (holder === undefined || queue.length < minKeys) return false;
    noteHolder(this.#backend, holder, prefix);
    return true;
  }
}

/** How a key of this lease ends if it queues for a lock. Go's and Java's clients write the id in hex, etcd3 for Node.js in decimal. */
export const lockKeySuffixes = (lease: bigint): string[] => [`/${lease.toString(16)}`, `/${lease}`];

function isLockKey({ machine }: ClientApiBackend, ref: VersionRef): boolean {
  const { versions } = machine.keys;
  if (ref === NO_VERSION || versions.lease(ref) === 0n || versions.value(ref).length > 0) return false;
  return lockKeySuffixes(versions.lease(ref)).some((end) => keyText(versions.key(ref)).endsWith(end));
}

function noteHolder(backend: ClientApiBackend, ref: VersionRef, prefix: string | null): void {
  const { versions } = backend.machine.keys;
  const owner = leaseOwner(backend, versions.lease(ref));
  if (owner !== null)
    backend.meter.onConflict({ ...owner, kind: 'heldLock', revision: versions.createRevision(ref), prefix });
}

/** Counts a transaction that failed to take a lock, or whose comparison prevented its write. */
export function recordTxnConflict(
  backend: ClientApiBackend,
  call: MeteredCall,
  { request, response }: { request: pb.TxnRequest; response: pb.TxnResponse },
): void {
  const holder = blockingKeyOf(backend, request, response);
  if (holder !== NO_VERSION) {
    call.note('busyLocks');
    noteHolder(backend, holder, call.prefix);
  } else if (!response.succeeded && request.failure.every((one) => one.request?.$case === 'requestRange'))
    call.note('failedComparisons');
}

/**
 * Finds the key that blocks a lock attempt, which is a transaction that creates a leased key unless it exists. Either
 * that key is the lock itself, or it joins a queue whose first key the transaction reads.
 */
function blockingKeyOf(
  backend: ClientApiBackend,
  { compare, success }: pb.TxnRequest,
  response: pb.TxnResponse,
): VersionRef {
  const put = success[0]?.request;
  if (put?.$case !== 'requestPut' || put.value.lease === 0n || compare[0]?.targetUnion?.value !== 0n) return NO_VERSION;
  const { keys } = backend.machine;
  const read = response.responses[1]?.response;
  const first = read?.$case === 'responseRange' ? read.value.kvs[0] : undefined;
  const ref = keys.latest(first?.key ?? put.value.key);
  if (ref === NO_VERSION || (response.succeeded && !isLockKey(backend, ref))) return NO_VERSION;
  return [0n, put.value.lease].includes(keys.versions.lease(ref)) ? NO_VERSION : ref;
}
