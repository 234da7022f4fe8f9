/** Stamps by ascending revision, in pages outside the JavaScript heap. A stamp takes ten bytes. */
import type { EncodedAuthor } from '../shared/contract/clients/stamp.ts';

export const STAMPS_PER_PAGE = 4096;
const STAMP_BYTES = 10;
const MAX_OFFSET = 2 ** 32 - 1;
/** Memory per entry in a page's list of authors, and per string in addition to its characters. */
const AUTHOR_BYTES = 8;
const TEXT_BYTES = 32;
const MAX_SHARED_AUTHORS = 16_384;

/** Invariant: the first `length` stamps never change, so a copy of a page may share its arrays. */
export interface StampPage {
  readonly firstRevision: number;
  readonly firstUnixMs: number;
  readonly authors: EncodedAuthor[];
  length: number;
  bytes: number;
  /** Offsets from the revision of the page's first stamp. */
  revisions: Uint32Array;
  times: Uint32Array;
  /** Indexes into `authors`. */
  authorNumbers: Uint16Array;
}

export const stampRevisionOf = (page: StampPage, at: number) => page.firstRevision + (page.revisions[at] as number);
export const stampTimeAt = (page: StampPage, at: number) => page.firstUnixMs + (page.times[at] as number);
export const stampAuthorAt = (page: StampPage, at: number) =>
  page.authors[page.authorNumbers[at] as number] as EncodedAuthor;

/** The last index below `length` that passes the test, or -1. All earlier indexes must pass too. */
export function lastIndexWhere(length: number, holds: (at: number) => boolean): number {
  let low = 0;
  for (let high = length; low < high;) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

/** The index of the last page that begins at or before the revision, or -1. */
export function stampPageIndex(pages: readonly StampPage[], revision: number): number {
  return lastIndexWhere(pages.length, (at) => (pages[at] as StampPage).firstRevision <= revision);
}

/** The index of the revision's stamp, or -1. */
export function stampIndexIn(page: StampPage, revision: number): number {
  const offset = revision - page.firstRevision;
  // Within the uncompacted history, a page has a stamp for every revision.
  if (offset < page.length && page.revisions[offset] === offset) return offset;
  const at = lastIndexWhere(page.length, (one) => (page.revisions[one] as number) <= offset);
  return page.revisions[at] === offset ? at : -1;
}

/** Pages share the texts of their authors. */
const sharedAuthors = new Map<EncodedAuthor, EncodedAuthor>();

/** Writes new pages. */
export class StampPageWriter {
  list: StampPage[];
  /** null: the next stamp begins a page. */
  #open: StampPage | null = null;
  readonly #numbers = new Map<EncodedAuthor, number>();

  constructor(before: StampPage[] = []) {
    this.list = before;
  }

  /** Revisions ascend, and times do not fall. */
  append(revision: number, atUnixMs: number, author: EncodedAuthor): void {
    const page = this.#pageFor(revision, atUnixMs);
    page.revisions[page.length] = revision - page.firstRevision;
    page.times[page.length] = atUnixMs - page.firstUnixMs;
    page.authorNumbers[page.length] = this.#numbers.get(author) ?? this.#addAuthor(page, author);
    page.length++;
    page.bytes += STAMP_BYTES;
  }

  /** Frees the unused part of the last page. */
  endPage(): void {
    const page = this.#open;
    this.#open = null;
    this.#numbers.clear();
    if (page === null || page.length === STAMPS_PER_PAGE) return;
    page.revisions = page.revisions.slice(0, page.length);
    page.times = page.times.slice(0, page.length);
    page.authorNumbers = page.authorNumbers.slice(0, page.length);
  }

  #pageFor(revision: number, atUnixMs: number): StampPage {
    const open = this.#open;
    if (open !== null && open.length < STAMPS_PER_PAGE)
      if (Math.max(revision - open.firstRevision, atUnixMs - open.firstUnixMs) <= MAX_OFFSET) return open;
    this.endPage();
    this.#open = {
      firstRevision: revision,
      firstUnixMs: atUnixMs,
      authors: [],
      length: 0,
      bytes: 0,
      revisions: new Uint32Array(STAMPS_PER_PAGE),
      times: new Uint32Array(STAMPS_PER_PAGE),
      authorNumbers: new Uint16Array(STAMPS_PER_PAGE),
    };
    this.list.push(this.#open);
    return this.#open;
  }

  #addAuthor(page: StampPage, author: EncodedAuthor): number {
    const shared = sharedAuthors.get(author);
    if (shared === undefined) {
      if (sharedAuthors.size === MAX_SHARED_AUTHORS) sharedAuthors.clear();
      sharedAuthors.set(author, author);
    }
    page.bytes += AUTHOR_BYTES + (shared === undefined ? TEXT_BYTES + author.length : 0);
    this.#numbers.set(author, page.authors.length);
    return page.authors.push(shared ?? author) - 1;
  }
}
