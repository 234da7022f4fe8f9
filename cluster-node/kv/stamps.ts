/**
 * The time and the author of each revision. A stamp is kept while its revision is in the history, and after that for as
 * long as one of its versions survives. So the present value of a key keeps its author.
 *
 * A revision that was made without a stamp gets a time from the next stamped command, but no author: the store is known
 * to have had that revision by then.
 */
import type { InspectionAnswer } from '../shared/contract/clients/inspection.ts';
import type { EncodedAuthor } from '../shared/contract/clients/stamp.ts';
import {
  stampAuthorAt,
  lastIndexWhere,
  stampPageIndex,
  stampIndexIn,
  stampRevisionOf,
  type StampPage,
  StampPageWriter,
  stampTimeAt,
} from './stamp-pages.ts';
import type { WorkSteps } from './steps.ts';

export interface StoredStamp {
  readonly atUnixMs: number;
  readonly author: EncodedAuthor;
}

export type RevisionAtResult = InspectionAnswer<'RevisionAt'>;

const NO_AUTHOR: EncodedAuthor = '';

export class RevisionStamps {
  /** No later stamp has an earlier time. 0: nothing was ever stamped. Read-only outside this class. */
  lastUnixMs = 0;
  /** The last revision that has a time. Read-only outside this class. */
  lastRevision = 0;
  #pages = new StampPageWriter();

  /** True from the first stamp on. Until then, snapshots omit the stamps. */
  get isUsed(): boolean {
    return this.lastUnixMs > 0;
  }

  get bytes(): number {
    return this.#pages.list.reduce((sum, page) => sum + page.bytes, 0);
  }

  /** null: not recorded. `revision` must be in the uncompacted history, or be the revision of a version that still exists. */
  of(revision: number): StoredStamp | null {
    const pages = this.#pages.list;
    const page = pages[stampPageIndex(pages, revision)];
    const at = page === undefined ? -1 : stampIndexIn(page, revision);
    if (page === undefined || at === -1 || stampAuthorAt(page, at) === NO_AUTHOR) return null;
    return { atUnixMs: stampTimeAt(page, at), author: stampAuthorAt(page, at) };
  }

  /** The revision that the store had at that time. Stamps before the history are left out, because nodes drop them at different times. */
  revisionAt(unixMs: number, store: { readonly revision: number; readonly compactedUpTo: number }): RevisionAtResult {
    const { last, next } = this.#around((stamp) => stamp.revision < store.compactedUpTo || stamp.atUnixMs <= unixMs);
    if (last === null || last.revision < store.compactedUpTo)
      return { kind: 'tooEarly', earliestUnixMs: next?.atUnixMs ?? null };
    const { revision } = last;
    const isKnown = revision === store.revision || (next?.revision === revision + 1 && next.author !== NO_AUTHOR);
    if (isKnown) return { kind: 'known', revision };
    return { kind: 'notRecorded', sinceUnixMs: last.atUnixMs, untilUnixMs: next?.atUnixMs ?? null };
  }

  /** A time earlier than the last stamp's time is raised to that time. */
  add(revision: number, atUnixMs: number, author: EncodedAuthor): void {
    this.lastUnixMs = Math.max(this.lastUnixMs, atUnixMs, 1);
    this.lastRevision = revision;
    this.#pages.append(revision, this.lastUnixMs, author);
  }

  /** Records that the store had reached this revision by `atUnixMs`. */
  recordReached(revision: number, atUnixMs: number): void {
    if (revision > this.lastRevision) this.add(revision, atUnixMs, NO_AUTHOR);
  }

  /** Lowers all later times to `unixMs`. */
  lowerTimesTo(unixMs: number): void {
    const pages = this.#pages.list;
    const kept = lastIndexWhere(pages.length - 1, (at) => (pages[at + 1] as StampPage).firstUnixMs <= unixMs) + 1;
    this.lastUnixMs = Math.max(unixMs, 1);
    this.#pages = new StampPageWriter(pages.slice(0, kept));
    for (const page of pages.slice(kept))
      for (let at = 0; at < page.length; at++)
        this.#pages.append(
          stampRevisionOf(page, at),
          Math.min(stampTimeAt(page, at), this.lastUnixMs),
          stampAuthorAt(page, at),
        );
  }

  /** The stamps as they are now, while more are added. Those before `compactedUpTo` count only if they are marked. */
  openView(compactedUpTo: number): RevisionStampsView {
    const pages = this.#pages.list.map((page) => ({ ...page }));
    return new RevisionStampsView(pages, { compactedUpTo, lastUnixMs: this.lastUnixMs });
  }

  /** Begins to free the stamps before `compactedUpTo`. Mark those that are still needed in `view`, then run `steps`. */
  beginTrim(compactedUpTo: number): { readonly view: RevisionStampsView; readonly steps: WorkSteps<void> } {
    const view = this.openView(compactedUpTo);
    return { view, steps: this.#trim(view, this.#pages) };
  }

  /** Call this after the stamps of a snapshot were added. */
  restoreLastTime(unixMs: number): void {
    this.lastUnixMs = unixMs;
  }

  *#trim(view: RevisionStampsView, pages: StampPageWriter): WorkSteps<void> {
    const count = Math.max(0, stampPageIndex(view.pages, view.compactedUpTo));
    const kept = new StampPageWriter();
    for (let number = 0; number < count; number++) {
      view.forEachIn(number, (revision, atUnixMs, author) => kept.append(revision, atUnixMs, author));
      yield;
    }
    kept.endPage();
    // If `lowerTimesTo` ran meanwhile, it replaced `pages`, so this has no effect. The next compaction trims the new pages.
    pages.list = [...kept.list, ...pages.list.slice(count)];
  }

  /** The last stamp for which the test holds, and the one after it. The test must hold for all earlier ones too. */
  #around(holds: (stamp: Entry) => boolean): { last: Entry | null; next: Entry | null } {
    const pages = this.#pages.list;
    const entry = (number: number, at: number): Entry | null => {
      const page = pages[number];
      if (page === undefined || at >= page.length) return null;
      return { revision: stampRevisionOf(page, at), atUnixMs: stampTimeAt(page, at), author: stampAuthorAt(page, at) };
    };
    const number = lastIndexWhere(pages.length, (one) => holds(entry(one, 0) as Entry));
    const at = lastIndexWhere(pages[number]?.length ?? 0, (one) => holds(entry(number, one) as Entry));
    return { last: entry(number, at), next: entry(number, at + 1) ?? entry(number + 1, 0) };
  }
}

type Entry = StoredStamp & { readonly revision: number };

export class RevisionStampsView {
  readonly pages: readonly StampPage[];
  readonly compactedUpTo: number;
  readonly lastUnixMs: number;
  readonly #marks: (Uint8Array | undefined)[];

  constructor(pages: readonly StampPage[], state: Pick<RevisionStampsView, 'compactedUpTo' | 'lastUnixMs'>) {
    this.pages = pages;
    this.compactedUpTo = state.compactedUpTo;
    this.lastUnixMs = state.lastUnixMs;
    this.#marks = pages.map(() => undefined);
  }

  /** Marks the revision's stamp as needed, because a version of that revision still exists. */
  mark(revision: number): void {
    const number = revision < this.compactedUpTo ? stampPageIndex(this.pages, revision) : -1;
    if (number === -1) return;
    const page = this.pages[number] as StampPage;
    const at = stampIndexIn(page, revision);
    if (at !== -1) (this.#marks[number] ??= new Uint8Array(page.length))[at] = 1;
  }

  /** Calls `visit` with each stamp of one page that is uncompacted or marked. */
  forEachIn(number: number, visit: (revision: number, atUnixMs: number, author: EncodedAuthor) => void): void {
    const page = this.pages[number] as StampPage;
    const marks = this.#marks[number];
    for (let at = 0; at < page.length; at++) {
      const revision = stampRevisionOf(page, at);
      if (revision >= this.compactedUpTo || marks?.[at] === 1)
        visit(revision, stampTimeAt(page, at), stampAuthorAt(page, at));
    }
  }
}
