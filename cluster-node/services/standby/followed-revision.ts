/**
 * Turns the events of one revision into the command that repeats them.
 *
 * A small request can cause gigabytes of events: the deletion of a range, the end of a lease, or puts that keep their
 * values. Such events are condensed as they arrive, so that neither the node's memory nor the command grows with them.
 */
import type { KeyValueMachine } from '../../kv/machine.ts';
import { type KeyText, keyText } from '../../kv/ordered-map.ts';
import type { FollowedRevision } from '../../kv/standby.ts';
import { NO_VERSION } from '../../kv/versions.ts';
import { MAX_REQUEST_BYTES } from '../../shared/contract/cluster/cluster-settings.ts';
import { type Event, Event_EventType as EventType, KeyValue } from '../../shared/contract/etcd/kv.ts';
import {
  type Compare,
  Compare_CompareResult as Comparison,
  type RequestOp,
  Compare_CompareTarget as Target,
} from '../../shared/contract/etcd/rpc.ts';
import { StandbyStopError } from './source.ts';

/** Limits on the changes that are not condensed. */
const MAX_LISTED_CHANGES = 1000;
const MAX_LISTED_BYTES = 2 * 2 ** 20;
/** Leaves room for the largest request that a node accepts. */
const MAX_COMMAND_BYTES = MAX_REQUEST_BYTES + 2 ** 20;
/** Upper bound on the size of an operation or a comparison, besides its keys and value. */
const OVERHEAD_BYTES = 32;
const NOTHING = new Uint8Array(0);

type Machine = Pick<KeyValueMachine, 'keys' | 'leases'>;

export interface SourceChange {
  readonly pair: KeyValue;
  readonly isDeletion: boolean;
  /** The deletion covers all keys up to this one, which is excluded. */
  readonly rangeEnd?: Uint8Array;
  /** The put leaves the key's value as it is. */
  readonly ignoreValue?: true;
}

export const sourceChangeOf = ({ type, kv = KeyValue.create() }: Event): SourceChange => ({
  pair: kv,
  isDeletion: type === EventType.DELETE,
});

const operationBytesOf = ({ pair, rangeEnd = NOTHING }: SourceChange) =>
  OVERHEAD_BYTES + pair.key.length + pair.value.length + rangeEnd.length;

export class RevisionCollector {
  readonly revision: number;
  #listed: SourceChange[] = [];
  #listedBytes = 0;
  readonly #condensed: SourceChange[] = [];
  #condensedBytes = 0;
  readonly #putKeys: KeyText[] = [];
  /** The lease whose keys are all that the condensed changes delete. null: there is none. undefined: no change yet. */
  #lease: { readonly id: bigint; keysLeft: number } | null | undefined;

  constructor(revision: number) {
    this.revision = revision;
  }

  add(change: SourceChange): void {
    this.#listed.push(change);
    this.#listedBytes += operationBytesOf(change);
  }

  /** Call `condense` before the next change. */
  get isFull(): boolean {
    return this.#listed.length >= MAX_LISTED_CHANGES || this.#listedBytes >= MAX_LISTED_BYTES;
  }

  /** Call `condense` once more before `finish`. */
  get isLarge(): boolean {
    return this.#condensedBytes > 0;
  }

  /** The machine must be at the revision before. */
  condense(machine: Machine): void {
    const listed = this.#listed;
    [this.#listed, this.#listedBytes] = [[], 0];
    this.#countAgainstLease(listed, machine);
    for (let at = 0; at < listed.length && this.#condensedBytes <= MAX_COMMAND_BYTES;) {
      const first = listed[at] as SourceChange;
      const end = first.isDeletion ? this.#endOfRange(listed, at, machine) : at + 1;
      const change = end > at + 1 ? rangeOf(first, listed[end - 1] as SourceChange) : withoutKeptValue(first, machine);
      if (!change.isDeletion) this.#putKeys.push(keyText(change.pair.key));
      const continued = at === 0 ? this.#takeRangeBefore(first, machine) : null;
      const whole = continued ? rangeOf(continued, listed[end - 1] as SourceChange) : change;
      // The key is a view of the received bytes, and would keep them all in memory.
      this.#condensed.push({ ...whole, pair: { ...whole.pair, key: Buffer.from(whole.pair.key) } });
      this.#condensedBytes += operationBytesOf(whole);
      at = end;
    }
  }

  /** `bytes` is an upper bound on the size of the command. Throws StandbyStopError. */
  finish(): { request: FollowedRevision; bytes: number } {
    const { revision } = this;
    const bytes = this.#condensedBytes + this.#listedBytes;
    if (bytes > MAX_COMMAND_BYTES) {
      if (this.#lease?.keysLeft !== 0)
        throw new StandbyStopError('tooLarge', `revision ${revision} has at least ${bytes} bytes`);
      const txn = { compare: [], success: [], failure: [] };
      return { request: { revision, txn, endedLease: this.#lease.id }, bytes: OVERHEAD_BYTES };
    }
    const changes = this.isLarge ? [...this.#condensed, ...this.#listed] : this.#listed;
    const checkedBytes = changes.reduce((sum, { pair }) => sum + OVERHEAD_BYTES + pair.key.length, bytes);
    // Without the comparisons, the next comparison of all keys still finds a difference.
    const compare = checkedBytes <= MAX_COMMAND_BYTES ? expectationsOf(changes) : [];
    const txn = { compare, success: changes.map(operationOf), failure: [] };
    return { request: { revision, txn, endedLease: 0n }, bytes: checkedBytes };
  }

  /** Removes and returns the last condensed change, if it is a range that `next` continues. */
  #takeRangeBefore(next: SourceChange, machine: Machine): SourceChange | null {
    const range = this.#condensed.at(-1);
    if (range?.rangeEnd === undefined) return null;
    const last = { ...range, pair: { ...range.pair, key: range.rangeEnd.subarray(0, -1) } };
    if (this.#endOfRange([last, next], 0, machine) < 2) return null;
    this.#condensed.pop();
    this.#condensedBytes -= operationBytesOf(range);
    return range;
  }

  /** The index after the deletions from `at` on that leave no key between them. */
  #endOfRange(changes: readonly SourceChange[], at: number, { keys }: Machine): number {
    const from = keyText((changes[at] as SourceChange).pair.key);
    // The machine lacks the keys that this revision has created so far, and a range must spare them.
    const bound = this.#putKeys.reduce<KeyText | null>(
      (lowest, key) => (key > from && (lowest === null || key < lowest) ? key : lowest),
      null,
    );
    let end = at;
    keys.forEachFrom(from, (newest, key) => {
      const next = changes[end];
      if (!next?.isDeletion || (bound !== null && key >= bound)) return false;
      const wanted = keyText(next.pair.key);
      if (keys.versions.isDeletion(newest)) return key < wanted;
      end += Number(key === wanted);
      return key === wanted;
    });
    return Math.max(end, at + 1);
  }

  #countAgainstLease(changes: readonly SourceChange[], { keys, leases }: Machine): void {
    if (this.#lease === null) return;
    const first = keys.latest(changes[0]?.pair.key ?? NOTHING);
    const lease = leases.get(this.#lease?.id ?? (first === NO_VERSION ? 0n : keys.versions.lease(first)));
    const isOfLease = lease && changes.every(({ pair, isDeletion }) => isDeletion && lease.keys.has(keyText(pair.key)));
    this.#lease = isOfLease
      ? { id: lease.id, keysLeft: (this.#lease?.keysLeft ?? lease.keys.size) - changes.length }
      : null;
  }
}

const rangeOf = (first: SourceChange, last: SourceChange): SourceChange => ({
  ...first,
  rangeEnd: Buffer.concat([last.pair.key, Uint8Array.of(0)]),
});

function withoutKeptValue(change: SourceChange, { keys }: Machine): SourceChange {
  const { pair, isDeletion } = change;
  const latest = isDeletion ? NO_VERSION : keys.latest(pair.key);
  const isKept =
    latest !== NO_VERSION &&
    keys.versions.version(latest) + 1 === Number(pair.version) &&
    Buffer.compare(keys.versions.value(latest), pair.value) === 0;
  return isKept ? { ...change, pair: { ...pair, value: NOTHING }, ignoreValue: true } : change;
}

/**
 * Each key must have the version that it had at the source. That detects a source whose history was replaced. Only a key's
 * first change counts, because a transaction may delete a key and put it again.
 */
function expectationsOf(changes: readonly SourceChange[]): Compare[] {
  const seen = new Set<KeyText>();
  const ranges: (readonly [from: KeyText, end: KeyText])[] = [];
  return changes.flatMap(({ pair: { key, version }, isDeletion, rangeEnd }): Compare | [] => {
    const text = keyText(key);
    const isRepeated = seen.has(text) || (!isDeletion && ranges.some(([from, end]) => from <= text && text < end));
    seen.add(text);
    if (rangeEnd !== undefined) ranges.push([text, keyText(rangeEnd)]);
    if (isRepeated) return [];
    const [result, value] = isDeletion ? [Comparison.GREATER, 0n] : [Comparison.EQUAL, version - 1n];
    return { key, rangeEnd: NOTHING, target: Target.VERSION, result, targetUnion: { $case: 'version', value } };
  });
}

function operationOf({
  pair: { key, value, lease },
  isDeletion,
  rangeEnd = NOTHING,
  ignoreValue,
}: SourceChange): RequestOp {
  if (isDeletion) return { request: { $case: 'requestDeleteRange', value: { key, rangeEnd, prevKv: false } } };
  const put = { key, value, lease, prevKv: false, ignoreValue: ignoreValue ?? false, ignoreLease: false };
  return { request: { $case: 'requestPut', value: put } };
}
