/** Turns the events of one revision into the command that repeats them. */
import type { KeyValueMachine } from '../../kv/machine.ts';
import { keyText } from '../../kv/ordered-map.ts';
import type { FollowedRevision } from '../../kv/standby.ts';
import { NO_VERSION } from '../../kv/versions.ts';
import { MAX_REQUEST_BYTES } from '../../shared/contract/cluster/cluster-settings.ts';
import { type Event, Event_EventType as EventType, KeyValue } from '../../shared/contract/etcd/kv.ts';
import {
  type Compare,
  Compare_CompareResult as Comparison,
  Compare_CompareTarget as Target,
  type RequestOp,
} from '../../shared/contract/etcd/rpc.ts';
import { StandbyStopError } from './source.ts';

/** A revision with more deletions than this is logged as ranges. */
const MAX_LISTED_DELETIONS = 1000;
/** Leaves room for the largest value that a source may have. */
const MAX_COMMAND_BYTES = MAX_REQUEST_BYTES + 2 ** 20;
const CHANGE_OVERHEAD_BYTES = 40;
const NOTHING = new Uint8Array(0);

export interface SourceChange {
  readonly pair: KeyValue;
  readonly isDeletion: boolean;
  /** The deletion covers all keys up to this one, which is excluded. */
  readonly rangeEnd?: Uint8Array;
}

export const sourceChangeOf = ({ type, kv = KeyValue.create() }: Event): SourceChange => ({
  pair: kv,
  isDeletion: type === EventType.DELETE,
});

/** An upper bound on the size of the command. */
export const commandBytesOf = (changes: readonly SourceChange[]): number =>
  changes.reduce((sum, { pair }) => sum + CHANGE_OVERHEAD_BYTES + 3 * pair.key.length + pair.value.length, 0);

/** Whether `followedRevisionOf` needs a machine that is at the revision before. */
export const hasManyDeletions = (changes: readonly SourceChange[]): boolean =>
  changes.length > MAX_LISTED_DELETIONS && changes.filter((one) => one.isDeletion).length > MAX_LISTED_DELETIONS;

/** Throws StandbyStopError. */
export function followedRevisionOf(
  revision: number,
  all: readonly SourceChange[],
  machine: Pick<KeyValueMachine, 'keys' | 'leases'>,
): FollowedRevision {
  const changes = hasManyDeletions(all) ? withRanges(all, machine.keys) : all;
  const bytes = commandBytesOf(changes);
  if (bytes <= MAX_COMMAND_BYTES) {
    const txn = { compare: expectationsOf(revision, changes), success: changes.map(operationOf), failure: [] };
    return { revision, txn, endedLease: 0n };
  }
  const endedLease = leaseEndedBy(all, machine);
  if (endedLease === 0n) throw new StandbyStopError('tooLarge', `revision ${revision} has about ${bytes} bytes`);
  return { revision, txn: { compare: [], success: [], failure: [] }, endedLease };
}

/** Each key must have the version that it had at the source. That detects a source whose history was replaced. */
function expectationsOf(revision: number, changes: readonly SourceChange[]): Compare[] {
  const seen = new Set<string>();
  return changes.flatMap(({ pair: { key, version }, isDeletion }): Compare | [] => {
    const isRepeated = seen.has(keyText(key));
    seen.add(keyText(key));
    if (isRepeated && isDeletion) return [];
    if (isRepeated)
      throw new StandbyStopError('differs', `revision ${revision} puts a key that it has already changed`);
    const [result, value] = isDeletion ? [Comparison.GREATER, 0n] : [Comparison.EQUAL, version - 1n];
    return { key, rangeEnd: NOTHING, target: Target.VERSION, result, targetUnion: { $case: 'version', value } };
  });
}

function operationOf({ pair: { key, value, lease }, isDeletion, rangeEnd = NOTHING }: SourceChange): RequestOp {
  if (isDeletion) return { request: { $case: 'requestDeleteRange', value: { key, rangeEnd, prevKv: false } } };
  const put = { key, value, lease, prevKv: false, ignoreValue: false, ignoreLease: false };
  return { request: { $case: 'requestPut', value: put } };
}

/** Joins the deletions of neighbouring keys. */
function withRanges(changes: readonly SourceChange[], keys: KeyValueMachine['keys']): SourceChange[] {
  const joined: SourceChange[] = [];
  const put = changes.filter((one) => !one.isDeletion).map(({ pair }) => keyText(pair.key));
  for (let at = 0; at < changes.length;) {
    const first = changes[at] as SourceChange;
    let end = at;
    if (first.isDeletion)
      keys.forEachFrom(keyText(first.pair.key), (newest, key) => {
        if (keys.versions.isDeletion(newest)) return true;
        const next = changes[end];
        const isNext = next?.isDeletion === true && keyText(next.pair.key) === key;
        end += Number(isNext);
        return isNext;
      });
    const [from, last] = [keyText(first.pair.key), changes[end - 1]?.pair.key ?? NOTHING];
    // A range must not cover a key that this revision creates.
    const isRange = end > at + 1 && !put.some((key) => from <= key && key <= keyText(last));
    const next = Math.max(end, at + 1);
    if (isRange) joined.push({ ...first, rangeEnd: Buffer.concat([last, Uint8Array.of(0)]) });
    else for (const change of changes.slice(at, next)) joined.push(change);
    at = next;
  }
  return joined;
}

/** 0: the changes are not the deletions of exactly one lease's keys. */
function leaseEndedBy(changes: readonly SourceChange[], { keys, leases }: Pick<KeyValueMachine, 'keys' | 'leases'>) {
  const first = keys.latest(changes[0]?.pair.key ?? NOTHING);
  const lease = first === NO_VERSION ? undefined : leases.get(keys.versions.lease(first));
  const isWhole =
    lease?.keys.size === changes.length &&
    changes.every(({ pair, isDeletion }) => isDeletion && lease.keys.has(keyText(pair.key)));
  return isWhole ? lease.id : 0n;
}
