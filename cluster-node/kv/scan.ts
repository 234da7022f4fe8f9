/** Visits the keys of ranges in steps. The ranges of one transaction share a step, so short ranges add up too. */
import type { KeyText } from './ordered-map.ts';
import { KEYS_PER_WORK_STEP, type WorkSteps } from './steps.ts';
import type { KeyRange, MvccStore } from './store.ts';
import type { VersionRef } from './versions.ts';

/** Comparing this many bytes of values takes as long as visiting a key. */
export const VALUE_BYTES_PER_KEY_VISIT = 512;
/** Finding a range takes as long as this many visits. */
const VISITS_TO_FIND = 8;

export class KeyScanner {
  readonly store: MvccStore;
  /** The number of visits in the current step. */
  #visits = 0;

  constructor(store: MvccStore) {
    this.store = store;
  }

  /** Counts further work, in visits of keys. */
  spend(visits: number): void {
    this.#visits += visits;
  }

  /**
   * Whether `onVersion` returns true for the newest version of every key, deleted ones too. It gets `NO_VERSION` for a single
   * key that is missing, and must keep no ref.
   */
  *every(range: KeyRange, onVersion: (newest: VersionRef) => boolean): WorkSteps<boolean> {
    const at = { next: null as KeyText | null, isMet: true };
    const visit = (newest: VersionRef, key: KeyText) => {
      if (this.#visits++ < KEYS_PER_WORK_STEP) return (at.isMet = onVersion(newest));
      at.next = key;
      return false;
    };
    this.#visits += VISITS_TO_FIND;
    for (;;) {
      const from = at.next;
      at.next = null;
      this.store.forEachIn(range, visit, from);
      if (this.#visits > KEYS_PER_WORK_STEP) {
        this.#visits = 0;
        yield;
      }
      if (at.next === null) return at.isMet;
    }
  }
}
