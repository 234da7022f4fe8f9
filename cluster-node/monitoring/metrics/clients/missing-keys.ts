/**
 * Finds the clients that keep looking for keys that another client has deleted. An empty read is an ordinary answer, so
 * it counts only if the client had long found keys there with every read, without writing any. That leaves out locks,
 * queues and waits for a key. Times are monotonic.
 */
import type { MassDeletion } from '../../../shared/contract/calls/recording.ts';
import { type Client, clientIdentityOf, clientName } from '../../../shared/contract/clients/client-calls.ts';
import type { ClientLockout } from '../../../shared/contract/clients/serving.ts';
import {
  FailureStreak,
  MAX_CLIENT_BACKOFF_MS,
  PERSISTENT_FAILURES,
} from '../../../shared/judgement/detectors/lasting-failures.ts';
import type { MeteredCall } from './counted-call.ts';
import { lockoutOf, MAX_REPORTED_CLIENTS } from './refused-clients.ts';

const MAX_READERS = 1024;
const MAX_PREFIXES = 16;
/** The revisions of a deletion that was too large to count include other writes, so only keys per revision tell. */
const BULK_KEYS = 100;
const RELIED_ON_MS = 60_000;
/** After this long, the deletion counts as intended. */
const REPORTED_MS = 3_600_000;

/** One client's reads under one prefix. */
interface Reads {
  readonly client: Client;
  readonly foundSinceMs: number;
  foundAtMs: number;
  finds: number;
  /** The empty reads since the last find. */
  misses: FailureStreak | null;
  deletion: { readonly text: string; readonly atMs: number } | null;
}

export class MissingKeyTracker {
  /** Keyed by `clientKey` and prefix. */
  readonly #readers = new Map<string, Map<string, Reads>>();

  /** Call it for each successful call. */
  take({ who, prefix, method, isWrite, isEmptyRead }: MeteredCall, nowMs: number): void {
    if (prefix === null || (!isWrite && method.name !== 'KV/Range')) return;
    const prefixes = this.#readers.get(who.key);
    const reads = prefixes?.get(prefix);
    if (isWrite) prefixes?.delete(prefix);
    else if (isEmptyRead) {
      if (reads) (reads.misses ??= new FailureStreak(nowMs)).add(nowMs);
    } else if (reads?.misses === null) {
      reads.foundAtMs = nowMs;
      reads.finds += 1;
      if (reads.deletion && nowMs > reads.deletion.atMs) reads.deletion = null;
    } else if (reads || (prefixes ? prefixes.size < MAX_PREFIXES : this.#readers.size < MAX_READERS)) {
      const first = { client: who.client, foundSinceMs: nowMs, foundAtMs: nowMs, finds: 1 };
      this.#readers.set(who.key, (prefixes ?? new Map()).set(prefix, { ...first, misses: null, deletion: null }));
    }
  }

  /** The deletion began at `beganAtMs` or just after. One that takes several revisions may be the work on a queue. */
  deleted(deletion: MassDeletion, beganAtMs: number, nowMs: number): void {
    const { keys, isAtLeast, prefix, fromRevision, toRevision, stamp } = deletion;
    const author = stamp?.author;
    const isAtOnce = fromRevision === toRevision || (isAtLeast && keys > BULK_KEYS * (toRevision - fromRevision));
    if (author === undefined || author.kind === 'expiry' || !isAtOnce) return;
    const deleter = author.kind === 'client' ? author : null;
    const what = isAtLeast ? `at least ${keys} keys` : `${keys} keys in revision ${toRevision}`;
    const text = `${deleter ? clientName(deleter) : 'a console'} deleted ${what}`;
    for (const prefixes of this.#readers.values())
      for (const [read, reads] of prefixes) {
        const { client, foundSinceMs, foundAtMs, finds, misses } = reads;
        const isAffected = read.startsWith(prefix) && (misses?.beganAtMs ?? nowMs) >= beganAtMs;
        const hasRelied = finds >= PERSISTENT_FAILURES.count && foundAtMs - foundSinceMs >= RELIED_ON_MS;
        const isOwn = deleter !== null && clientIdentityOf(deleter) === clientIdentityOf(client);
        if (isAffected && hasRelied && !isOwn) reads.deletion = { text, atMs: nowMs };
      }
  }

  /** Call it often: it also forgets the clients that have stopped reading. */
  read(nowMs: number): ClientLockout[] {
    const found = new Map<string, ClientLockout>();
    for (const [key, prefixes] of this.#readers) {
      for (const [prefix, { client, foundAtMs, misses, deletion }] of prefixes) {
        if (nowMs - (misses?.failedAtMs ?? foundAtMs) > MAX_CLIENT_BACKOFF_MS) prefixes.delete(prefix);
        else if (deletion && nowMs - deletion.atMs < REPORTED_MS && misses?.keepsRecurring(nowMs))
          found.set(key, lockoutOf(client, 'keysMissing', { method: undefined, error: deletion.text }));
      }
      if (prefixes.size === 0) this.#readers.delete(key);
    }
    return [...found.values()].slice(0, MAX_REPORTED_CLIENTS);
  }
}
