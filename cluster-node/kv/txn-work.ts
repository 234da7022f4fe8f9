/**
 * Rejects a transaction if its ranges visit the same keys again and again. Every node executes a change before
 * the next one, and thousands of ranges over a large store would keep all later changes waiting for minutes.
 */
import { RangeRequest_SortTarget as Target, type RangeRequest, type TxnRequest } from '../shared/contract/etcd/rpc.ts';
import { textRangeEnd } from './admin/key-set.ts';
import { keyRangeAsText } from './admin/rights.ts';
import { type EtcdError, grpcCode } from './errors.ts';
import { type KeyText, keyText, lowerBound } from './ordered-map.ts';
import { versionsBytes } from './range.ts';
import { VALUE_BYTES_PER_KEY_VISIT, KeyScanner } from './scan.ts';
import type { WorkSteps } from './steps.ts';
import type { KeyRange, MvccStore } from './store.ts';
import { isReadOnlyTxn } from './transaction.ts';
import { NO_VERSION } from './versions.ts';

/** A transaction may visit each version of the store this many times, and `EXTRA_VISITS` more versions. */
const VISITS_PER_VERSION = 4;
const EXTRA_VISITS = 250_000;
/** Sorting visits each key about this many times. */
const VISITS_TO_SORT = 20;

const tooMuchWork: EtcdError = {
  code: grpcCode.invalidArgument,
  message: 'etcdserver: the ranges of the transaction cover the same keys too many times',
};

type Scan = KeyRange & Partial<Pick<RangeRequest, 'revision' | 'sortTarget' | 'limit'>>;

interface Deps {
  /** The comparisons and operations that cover several keys or go back in history. */
  readonly scans: Scan[];
  readonly puts: KeyText[];
  /** The ranges of a read-only transaction block no writes, so only its comparisons count. */
  readonly isReadOnly: boolean;
}

/** Counts both branches. The same limit bounds the check's own work. The store may change between steps. */
export function* checkTxnCost(store: MvccStore, request: TxnRequest): WorkSteps<EtcdError | null> {
  const { scans, puts } = partsOf(request, { scans: [], puts: [], isReadOnly: isReadOnlyTxn(request) });
  if (scans.length <= VISITS_PER_VERSION && scans.every(({ sortTarget = Target.KEY }) => sortTarget === Target.KEY))
    return null;
  puts.sort();
  let left = VISITS_PER_VERSION * store.held.versions + EXTRA_VISITS;
  const scanner = new KeyScanner(store);
  for (const scan of scans) {
    left -= yield* visitsOf(scanner, scan, puts);
    if (left < 0) return tooMuchWork;
  }
  return null;
}

function* visitsOf(scanner: KeyScanner, scan: Scan, sortedPuts: readonly KeyText[]): WorkSteps<number> {
  const { versions } = scanner.store;
  const { revision: asked = 0n, sortTarget = Target.KEY, limit } = scan;
  const revision = asked > 0n ? Number(asked) : Number.POSITIVE_INFINITY;
  const text = keyRangeAsText(scan);
  // The transaction's own puts count too.
  let visits = Math.max(0, lowerBound(sortedPuts, textRangeEnd(text)) - lowerBound(sortedPuts, text.key));
  yield* scanner.every(scan, (newest) => {
    let [ref, newer] = [newest, 0];
    for (; ref !== NO_VERSION && versions.revision(ref) > revision; ref = versions.previous(ref)) newer++;
    scanner.spend(newer);
    visits += 1 + newer;
    if (sortTarget === Target.VALUE && ref !== NO_VERSION && !versions.isDeletion(ref))
      visits += versionsBytes(versions, [ref], false) / VALUE_BYTES_PER_KEY_VISIT;
    return true;
  });
  return sortTarget === Target.KEY || limit === 1n ? visits : VISITS_TO_SORT * visits;
}

function partsOf({ compare, success, failure }: TxnRequest, deps: Deps): Deps {
  for (const one of compare) if (one.rangeEnd.length > 0) deps.scans.push(one);
  for (const { request } of [...success, ...failure]) {
    if (request?.$case === 'requestTxn') partsOf(request.value, deps);
    else if (request === undefined || deps.isReadOnly) continue;
    else if (request.$case === 'requestPut') deps.puts.push(keyText(request.value.key));
    else if (request.value.rangeEnd.length > 0 || (request.$case === 'requestRange' && request.value.revision > 0n))
      deps.scans.push(request.value);
  }
  return deps;
}
