/**
 * Notices that many keys have gone. It follows the number of keys, so clients that create as many as they delete, such as
 * those of locks, cost nothing and are not reported.
 */
import type { MassDeletion } from '../../shared/contract/calls/recording.ts';
import type { RevisionStamp } from '../../shared/contract/clients/stamp.ts';
import type { KeyValueMachine } from '../../kv/machine.ts';
import { prefixOfKey } from '../metrics/clients/prefix.ts';

/** A mass deletion removes at least `keys` keys, or at least `leastKeys` that make up `ratio` of all keys. */
const MANY = { keys: 100, leastKeys: 20, ratio: 0.1 };
/** A deletion is over after a pause, and a long deletion is reported in parts. */
const PAUSE_MS = 3000;
const MAX_MS = 60_000;
/** Reading this many changes takes a few milliseconds. */
const MAX_READ_CHANGES = 20_000;

interface Count {
  readonly machine: KeyValueMachine;
  readonly revision: number;
  readonly keys: number;
  readonly atMs: number;
}

export class MassDeletionMonitor {
  readonly #stampOf: (revision: number) => RevisionStamp | null;
  /** The key count before it began to fall, and the lowest count since. */
  #fall: { readonly from: Count; readonly to: Count } | null = null;

  constructor(stampOf: (revision: number) => RevisionStamp | null) {
    this.#stampOf = stampOf;
  }

  /** Call this about once a second. `ms` is the time since the deletion began. */
  observe(machine: KeyValueMachine, nowMs: number): { deletion: MassDeletion; ms: number } | null {
    if (!machine.isSettled) return null;
    const now = { machine, revision: machine.revision, keys: machine.keyCount, atMs: nowMs };
    const { from, to: lowest } = this.#fall?.from.machine === machine ? this.#fall : { from: now, to: now };
    const to = now.keys < lowest.keys ? now : lowest;
    const goesOn = to !== from && nowMs - to.atMs < PAUSE_MS && nowMs - from.atMs < MAX_MS;
    this.#fall = goesOn ? { from, to } : { from: now, to: now };
    const isMany = from.keys - to.keys >= Math.min(MANY.keys, Math.max(MANY.leastKeys, from.keys * MANY.ratio));
    return !goesOn && isMany ? { deletion: this.#describe(from, to), ms: Math.round(nowMs - from.atMs) } : null;
  }

  /** The deletions of the author who has made the most. */
  #describe(from: Count, to: Count): MassDeletion {
    const { stamps, history } = to.machine;
    const byAuthor = new Map<string | undefined, Omit<MassDeletion, 'stamp' | 'isAtLeast'>>();
    const first = Math.max(from.revision, history.compactedUpTo) + 1;
    let left = MAX_READ_CHANGES;
    history.byRevision.forEach(first, to.revision, (ref, revision) => {
      if (!history.versions.isDeletion(ref)) return --left > 0;
      const author = stamps.of(revision)?.author;
      const prefix = prefixOfKey(history.versions.key(history.versions.previous(ref)));
      const known = byAuthor.get(author) ?? { keys: 0, prefix, fromRevision: revision };
      byAuthor.set(author, {
        ...known,
        keys: known.keys + 1,
        prefix: commonFolder(known.prefix, prefix),
        toRevision: revision,
      });
      return --left > 0;
    });
    const [most] = [...byAuthor.values()].sort((a, b) => b.keys - a.keys);
    const whole = { keys: from.keys - to.keys, prefix: '', fromRevision: from.revision + 1, toRevision: to.revision };
    const stamp = most ? withoutReason(this.#stampOf(most.fromRevision)) : null;
    if (most !== undefined && left > 0 && first === whole.fromRevision) return { ...most, stamp, isAtLeast: false };
    return { ...whole, stamp, isAtLeast: true };
  }
}

function commonFolder(a: string, b: string): string {
  let folder = a;
  while (!b.startsWith(folder)) folder = folder.slice(0, folder.slice(0, -1).lastIndexOf('/') + 1);
  return folder;
}

/** An operator's reason may name keys, and the flight record must contain no keys. */
function withoutReason(stamp: RevisionStamp | null): RevisionStamp | null {
  return stamp?.author.kind === 'console' ? { ...stamp, author: { ...stamp.author, why: null } } : stamp;
}
