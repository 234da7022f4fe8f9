/**
 * Finds out whether a transaction may change a key twice (etcd, server/etcdserver/api/v3rpc/key.go, `checkIntervals`).
 * A list of operations is read in this order: its deletions, its nested transactions, its puts. A put must not meet an
 * earlier put or deletion. The two branches of a transaction exclude each other.
 *
 * Every node checks this when it executes the transaction, so the verdict must never change between releases.
 */
import type { RequestOp, TxnRequest } from '../shared/contract/etcd/rpc.ts';
import { textRangeEnd } from './admin/key-set.ts';
import { keyRangeAsText } from './admin/rights.ts';
import { type KeyText, keyText, lowerBound } from './ordered-map.ts';
import type { KeyRange } from './store.ts';

interface Branch {
  readonly deletions: KeyRange[];
  /** The two branches of each nested transaction, the smaller one first. */
  readonly nested: Branches[];
  readonly puts: KeyText[];
  /** Number of puts and deletions, nested ones too. */
  changes: number;
}
type Branches = readonly [Branch, Branch];

export function txnMayChangeKeyTwice(request: TxnRequest): boolean {
  const keys: KeyText[] = [];
  const branches = branchesOf(request, keys);
  return keys.length > 0 && branches[1].changes > 1 && !new Marks(keys.sort()).addEither(branches);
}

/** Adds the keys of all puts to `keys`. */
function branchesOf({ success, failure }: TxnRequest, keys: KeyText[]): Branches {
  const [one, other] = [branchOf(success, keys), branchOf(failure, keys)];
  return one.changes <= other.changes ? [one, other] : [other, one];
}

function branchOf(ops: readonly RequestOp[], keys: KeyText[]): Branch {
  const branch: Branch = { deletions: [], nested: [], puts: [], changes: 0 };
  for (const { request } of ops) {
    if (request?.$case === 'requestDeleteRange') branch.deletions.push(request.value);
    if (request?.$case === 'requestPut') branch.puts.push(keyText(request.value.key));
    if (request?.$case === 'requestTxn') branch.nested.push(branchesOf(request.value, keys));
  }
  for (const key of branch.puts) keys.push(key);
  branch.changes = branch.deletions.length + branch.puts.length;
  for (const [smaller, larger] of branch.nested) branch.changes += smaller.changes + larger.changes;
  return branch;
}

/** A Fenwick tree that counts, for each key that is put, how many changes have touched the key so far. */
class Marks {
  readonly #keys: readonly KeyText[];
  readonly #tree: Int32Array;
  /** The marks so far, as ranges of indexes in `#keys`. */
  readonly #marks: (readonly [from: number, end: number])[] = [];

  constructor(sortedKeys: readonly KeyText[]) {
    this.#keys = sortedKeys;
    this.#tree = new Int32Array(sortedKeys.length + 2);
  }

  /**
   * Returns false if a put overlaps. Only the smaller branch's marks are removed and restored, which keeps deep nesting
   * cheap.
   */
  addEither([smaller, larger]: Branches): boolean {
    const before = this.#marks.length;
    if (!this.#add(smaller)) return false;
    const lifted = this.#marks.slice(before);
    for (const [from, end] of lifted) this.#count(from, end, -1);
    if (!this.#add(larger)) return false;
    for (const [from, end] of lifted) this.#count(from, end, 1);
    return true;
  }

  #add({ deletions, nested, puts }: Branch): boolean {
    for (const range of deletions.map(keyRangeAsText))
      this.#mark(lowerBound(this.#keys, range.key), lowerBound(this.#keys, textRangeEnd(range)));
    if (!nested.every((branches) => this.addEither(branches))) return false;
    for (const key of puts) {
      const place = lowerBound(this.#keys, key);
      if (this.#marksAt(place) > 0) return false;
      this.#mark(place, place + 1);
    }
    return true;
  }

  #mark(from: number, end: number): void {
    if (from >= end) return;
    this.#marks.push([from, end]);
    this.#count(from, end, 1);
  }

  #count(from: number, end: number, by: number): void {
    const tree = this.#tree;
    for (let at = from + 1; at < tree.length; at += at & -at) tree[at] = (tree[at] as number) + by;
    for (let at = end + 1; at < tree.length; at += at & -at) tree[at] = (tree[at] as number) - by;
  }

  #marksAt(place: number): number {
    let marks = 0;
    for (let at = place + 1; at > 0; at -= at & -at) marks += this.#tree[at] as number;
    return marks;
  }
}
