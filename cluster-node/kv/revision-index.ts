/**
 * The store's changes in the order of their revisions, so that watchers find what they missed without visiting the keys.
 * A change takes eight bytes, outside the JavaScript heap.
 *
 * A page holds the changes of 1,024 consecutive revisions. A snapshot brings its versions key by key, so loading one only
 * appends each to its page, and a page is sorted when it is first needed.
 */
import { asVersionRef, type VersionRef, type VersionStore } from './versions.ts';

const PAGE_REVISIONS = 1024;
const GROWTH = 1.25;
/** A search that passes more than this many changes of one revision saves its position. */
const LONG_SEARCH = 256;

interface Page {
  refs: Float64Array;
  length: number;
  /** The revision of the last change; infinite while the page is unsorted. */
  sortedUpTo: number;
}

export class RevisionIndex {
  /** Earlier revisions are not indexed. */
  keptFrom = 0;
  /** Number of changes. */
  size = 0;
  /** How many changes have been sorted so far, for callers that limit their work. */
  sorted = 0;
  readonly #versions: VersionStore;
  readonly #pages = new Map<number, Page>();
  /**
   * Where the last search in each revision ended. The next search starts there, because the sweeper visits keys in the
   * same ascending order as a large deletion.
   */
  readonly #lastFound = new Map<number, number>();

  constructor(versions: VersionStore) {
    this.#versions = versions;
  }

  /** The changes of one revision keep the order in which they are added. */
  add(revision: number, ref: VersionRef): void {
    if (revision < this.keptFrom) return;
    let page = this.#pages.get(pageOf(revision));
    if (page === undefined) {
      page = { refs: new Float64Array(PAGE_REVISIONS), length: 0, sortedUpTo: 0 };
      this.#pages.set(pageOf(revision), page);
    }
    if (page.length === page.refs.length) {
      const full = page.refs;
      page.refs = new Float64Array(Math.ceil(full.length * GROWTH) + 1);
      page.refs.set(full);
    }
    page.refs[page.length++] = ref;
    page.sortedUpTo = revision >= page.sortedUpTo ? revision : Infinity;
    this.size++;
  }

  /** Moves the change that was added last before `later`, which was added just before it. Both have this revision. */
  moveLastBefore(revision: number, later: VersionRef): void {
    const page = this.#pages.get(pageOf(revision));
    if (page === undefined || revision < this.keptFrom) return;
    const [last, at] = [refAt(page, page.length - 1), page.refs.lastIndexOf(later, page.length - 1)];
    page.refs.copyWithin(at + 1, at, page.length - 1)[at] = last;
  }

  /** The number of changes in these revisions, both inclusive. Counting may stop once it is above `atMost`. */
  count(from: number, upTo: number, atMost: number): number {
    let count = 0;
    for (let number = pageOf(from); number <= pageOf(upTo) && count <= atMost; number++) {
      const page = this.#pages.get(number);
      if (page === undefined) continue;
      count += number === pageOf(upTo) ? this.#placeOf(page, upTo + 1) : page.length;
      if (number === pageOf(from)) count -= this.#placeOf(page, from);
    }
    return count;
  }

  /** Calls `visit` with each change in these revisions, in order, until it returns false. It leaves out `skip` changes of `from`. */
  forEach(from: number, upTo: number, visit: (ref: VersionRef, revision: number) => boolean, skip = 0): void {
    for (let number = pageOf(from); number <= pageOf(upTo); number++) {
      const page = this.#pages.get(number);
      if (page === undefined) continue;
      for (let at = this.#placeOf(page, from) + (number === pageOf(from) ? skip : 0); at < page.length; at++) {
        const ref = refAt(page, at);
        const revision = this.#versions.revision(ref);
        if (revision > upTo || !visit(ref, revision)) return;
      }
    }
  }

  /** Call this before a version is freed. `copy` replaces the version in the index; null: no replacement. */
  replace(ref: VersionRef, copy: VersionRef | null): void {
    const revision = this.#versions.revision(ref);
    if (revision < this.keptFrom) return;
    const page = this.#pages.get(pageOf(revision)) as Page;
    const first = this.#placeOf(page, revision);
    let at = page.refs.indexOf(ref, this.#lastFound.get(revision) ?? first);
    if (at === -1) at = page.refs.indexOf(ref, first);
    if (at === -1) throw new Error(`a change of revision ${revision} is not in the index`);
    if (at - first > LONG_SEARCH) this.#lastFound.set(revision, at);
    else this.#lastFound.delete(revision);
    if (copy !== null) page.refs[at] = copy;
    else {
      page.refs.copyWithin(at, at + 1).fill(0, --page.length);
      this.size--;
    }
  }

  /** Call this before versions of earlier revisions are freed. */
  dropBefore(revision: number): void {
    if (revision <= this.keptFrom) return;
    this.keptFrom = revision;
    this.#lastFound.clear();
    for (const [number, page] of this.#pages) {
      if (number > pageOf(revision)) continue;
      const dropped = number < pageOf(revision) ? page.length : this.#placeOf(page, revision);
      if (dropped === page.length) this.#pages.delete(number);
      else page.refs = page.refs.slice(dropped, page.length);
      page.length -= dropped;
      this.size -= dropped;
    }
  }

  /** The index of the page's first change that is not before `revision`. */
  #placeOf(page: Page, revision: number): number {
    if (page.sortedUpTo === Infinity) this.#sort(page);
    if (revision > page.sortedUpTo) return page.length;
    let low = 0;
    // Watchers ask for the newest revisions, so the search begins at the end, with growing strides.
    for (let high = page.length; low < high;) {
      const middle = Math.max((low + high) >>> 1, 2 * high - page.length - 1);
      if (this.#versions.revision(refAt(page, middle)) < revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** A counting sort, which is stable. */
  #sort(page: Page): void {
    const { refs, length } = page;
    const offsets = new Uint16Array(length);
    const ends = new Uint32Array(PAGE_REVISIONS);
    for (let at = 0; at < length; at++) {
      const offset = this.#versions.revision(refAt(page, at)) % PAGE_REVISIONS;
      offsets[at] = offset;
      (ends[offset] as number)++;
    }
    for (let offset = 1; offset < PAGE_REVISIONS; offset++) (ends[offset] as number) += ends[offset - 1] as number;
    page.refs = new Float64Array(length);
    for (let at = length - 1; at >= 0; at--)
      page.refs[--(ends[offsets[at] as number] as number)] = refs[at] as VersionRef;
    page.sortedUpTo = this.#versions.revision(refAt(page, length - 1));
    this.sorted += length;
  }
}

function refAt({ refs }: Page, at: number): VersionRef {
  return asVersionRef(refs[at] as number);
}

function pageOf(revision: number): number {
  return Math.floor(revision / PAGE_REVISIONS);
}
