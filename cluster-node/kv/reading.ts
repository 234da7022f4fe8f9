/**
 * A read of the store as it was at one moment, in steps between which the store may change. Its result names versions
 * instead of holding them, so an answer of any size can be written piece by piece until the reading is closed.
 */
import type { RangeRequest, TxnRequest } from '../shared/contract/etcd/rpc.ts';
import { checkRange } from './check.ts';
import type { EtcdError } from './errors.ts';
import type { PageCounts } from './page-counts.ts';
import { revisionError, type Selection } from './range.ts';
import { Scanner } from './scan.ts';
import type { Steps } from './steps.ts';
import type { Store, StoreView } from './store.ts';
import { evaluate, isReadOnly, opsOf, type Path, rangesError } from './transaction.ts';
import { checkWork } from './txn-work.ts';
import type { Versions } from './versions.ts';

export interface RangeRead extends Selection, Pick<RangeRequest, 'keysOnly'> {
  readonly kind: 'range';
}

export interface TxnRead {
  readonly kind: 'txn';
  readonly succeeded: boolean;
  readonly reads: readonly Read[];
}

export type Read = RangeRead | TxnRead;
export type ReadSteps = Steps<Read | { readonly kind: 'error'; readonly error: EtcdError }>;

export class Reading {
  readonly #store: Store;
  readonly #pages: PageCounts;
  readonly #view: StoreView;
  readonly #onKept: (refs: number) => void;

  /** `onKept` hears how many more versions the result names. It may throw to end the read. */
  constructor(store: Store, pages: PageCounts, onKept: (refs: number) => void) {
    this.#store = store;
    this.#pages = pages;
    this.#view = store.openView();
    this.#onKept = onKept;
  }

  get revision(): number {
    return this.#view.revision;
  }

  get versions(): Versions {
    return this.#view.versions;
  }

  /** The store was compacted since, and cannot free those versions until this is closed. */
  get holdsBackCompaction(): boolean {
    return this.#store.compactedUpTo > this.#view.compactedUpTo;
  }

  /** The first step must run before the store changes. */
  *range(request: RangeRequest): ReadSteps {
    const error = checkRange(request) ?? revisionError(this.#store, request.revision);
    return error ? { kind: 'error', error } : yield* this.#range(request);
  }

  /** The request must have been checked. Throws if the transaction may change keys. */
  *transaction(request: TxnRequest): ReadSteps {
    if (!isReadOnly(request)) throw new Error('the transaction changes keys and must be proposed');
    const tooMuch = yield* checkWork(this.#store, request);
    if (tooMuch) return { kind: 'error', error: tooMuch };
    const { revision, compactedUpTo } = this.#view;
    const path = yield* evaluate(new Scanner(this.#store), request, revision);
    const error = rangesError({ visibleRevision: revision, compactedUpTo }, opsOf(path));
    return error ? { kind: 'error', error } : yield* this.#path(path);
  }

  close(): void {
    this.#view.close();
  }

  *#range(request: RangeRequest): Steps<RangeRead> {
    const selection = yield* this.#pages.select(request, { now: this.revision, onKept: this.#onKept });
    return { kind: 'range', ...selection, keysOnly: request.keysOnly };
  }

  *#path({ succeeded, ops, nested }: Path): Steps<TxnRead> {
    const reads: Read[] = [];
    const paths = nested.values();
    for (const { request } of ops) {
      const isRange = request?.$case === 'requestRange';
      reads.push(isRange ? yield* this.#range(request.value) : yield* this.#path(paths.next().value as Path));
      if (reads.length < ops.length) yield;
    }
    return { kind: 'txn', succeeded, reads };
  }
}
