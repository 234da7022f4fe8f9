/**
 * Each page of a list reports how many keys are left, which is slow to count where keys were created or deleted after
 * its revision. All pages ask for the same revision and the same end, so a page's count follows from an earlier page's
 * count.
 */
import type { RangeRequest } from '../shared/contract/etcd/rpc.ts';
import { keyText } from './ordered-map.ts';
import { type RangeSelectOptions, type RangeSelection, selectRange } from './range.ts';
import type { WorkSteps } from './steps.ts';
import type { MvccStore } from './store.ts';

const MAX_LISTS = 64;
const MAX_KEY_BYTES = 1024;

export class RangeCountCache {
  readonly #store: MvccStore;
  /** The latest page of each unfinished list, keyed by the list's revision and range end. */
  readonly #pages = new Map<string, { readonly key: Uint8Array; readonly count: number }>();

  constructor(store: MvccStore) {
    this.#store = store;
  }

  /** Like `select`, for a revision that is committed. */
  *select(request: RangeRequest, selecting: RangeSelectOptions): WorkSteps<RangeSelection> {
    const { key, rangeEnd, limit, revision } = request;
    if (limit <= 0n || key.length + rangeEnd.length > MAX_KEY_BYTES)
      return yield* selectRange(this.#store, request, selecting);
    const list = `${revision > 0n ? revision : selecting.now} ${keyText(rangeEnd)}`;
    const earlier = this.#pages.get(list);
    let count: number | undefined;
    if (earlier !== undefined && Buffer.compare(earlier.key, key) < 0 && rangeEnd.length > 0) {
      const between = { ...request, key: earlier.key, rangeEnd: key, countOnly: true };
      count = Math.max(0, earlier.count - (yield* selectRange(this.#store, between, selecting)).count);
    }
    const selection = yield* selectRange(this.#store, request, { ...selecting, count });
    this.#pages.delete(list);
    if (selection.more) this.#pages.set(list, { key: new Uint8Array(key), count: selection.count });
    const [oldest = ''] = this.#pages.keys();
    if (this.#pages.size > MAX_LISTS) this.#pages.delete(oldest);
    return selection;
  }
}
