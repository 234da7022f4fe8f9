/**
 * A read of the store as it was at one revision, in steps between which the store may change. Its result names versions
 * instead of holding them, so an answer of any size can be written in chunks until the reading is closed.
 */
import type { RangeRequest, TxnRequest } from '../shared/contract/etcd/rpc.ts';
import { checkRangeRequest } from './check.ts';
import type { EtcdError } from './errors.ts';
import type { RangeCountCache } from './page-counts.ts';
import { revisionError, type RangeSelection } from './range.ts';
import { KeyScanner } from './scan.ts';
import type { WorkSteps } from './steps.ts';
import type { MvccStore, MvccStoreView } from './store.ts';
import { evaluateCompares, isReadOnlyTxn, opsOfTxnPath, type TxnPath, rangeRevisionsError } from './transaction.ts';
import { checkTxnCost } from './txn-work.ts';
import type { VersionStore } from './versions.ts';

export interface RangeRead extends RangeSelection, Pick<RangeRequest, 'keysOnly'> {
  readonly kind: 'range';
}

export interface TxnRead {
  readonly kind: 'txn';
  readonly succeeded: boolean;
  readonly reads: readonly KvReadResult[];
}

export type KvReadResult = RangeRead | TxnRead;
export type KvReadSteps = WorkSteps<KvReadResult | { readonly kind: 'error'; readonly error: EtcdError }>;

export class ReadTransaction {
  readonly #store: MvccStore;
  readonly #pages: RangeCountCache;
  readonly #view: MvccStoreView;
  readonly #onKept: (refs: number) => void;

  /** `onKept` receives the number of versions added to the result. It may throw to end the read. */
  constructor(store: MvccStore, pages: RangeCountCache, onKept: (refs: number) => void) {
    this.#store = store;
    this.#pages = pages;
    this.#view = store.openView();
    this.#onKept = onKept;
  }

  get revision(): number {
    return this.#view.revision;
  }

  get versions(): VersionStore {
    return this.#view.versions;
  }

  /** Whether the store was compacted since this read began, and cannot free those versions until it is closed. */
  get holdsBackCompaction(): boolean {
    return this.#store.compactedUpTo > this.#view.compactedUpTo;
  }

  /** The first step must run before the store changes. */
  *range(request: RangeRequest): KvReadSteps {
    const error = checkRangeRequest(request) ?? revisionError(this.#store, request.revision);
    return error ? { kind: 'error', error } : yield* this.#range(request);
  }

  /** The request must have been checked. Throws if the transaction may change keys. */
  *transaction(request: TxnRequest): KvReadSteps {
    if (!isReadOnlyTxn(request)) throw new Error('the transaction changes keys and must be proposed');
    const tooMuch = yield* checkTxnCost(this.#store, request);
    if (tooMuch) return { kind: 'error', error: tooMuch };
    const { revision, compactedUpTo } = this.#view;
    const path = yield* evaluateCompares(new KeyScanner(this.#store), request, revision);
    const error = rangeRevisionsError({ visibleRevision: revision, compactedUpTo }, opsOfTxnPath(path));
    return error ? { kind: 'error', error } : yield* this.#path(path);
  }

  close(): void {
    this.#view.close();
  }

  *#range(request: RangeRequest): WorkSteps<RangeRead> {
    const selection = yield* this.#pages.select(request, { now: this.revision, onKept: this.#onKept });
    return { kind: 'range', ...selection, keysOnly: request.keysOnly };
  }

  *#path({ succeeded, ops, nested }: TxnPath): WorkSteps<TxnRead> {
    const reads: KvReadResult[] = [];
    const paths = nested.values();
    for (const { request } of ops) {
      const isRange = request?.$case === 'requestRange';
      reads.push(isRange ? yield* this.#range(request.value) : yield* this.#path(paths.next().value as TxnPath));
      if (reads.length < ops.length) yield;
    }
    return { kind: 'txn', succeeded, reads };
  }
}
