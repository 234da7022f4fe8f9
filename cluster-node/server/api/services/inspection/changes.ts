/** The history by revision, newest first. One answer covers a bounded part of it, and says where to continue. */
import {
  type InspectionAnswer,
  type InspectionRequest,
  MAX_LISTED_KEY_VALUE_BYTES,
} from '../../../../shared/contract/clients/inspection.ts';
import {
  type WriteActivityBucket,
  type KeyChangeFilter,
  commonPrefix,
  type ListedKeyChange,
} from '../../../../shared/contract/clients/key-changes.ts';
import { keySelector, TEST_KEY_COMMON_PREFIX } from '../../../../shared/contract/clients/key-selection.ts';
import {
  type RevisionAuthor,
  type EncodedAuthor,
  parseAuthor,
  isAuthorNamed,
  LEASE_EXPIRY_AUTHOR,
} from '../../../../shared/contract/clients/stamp.ts';
import type { KeyText } from '../../../../kv/ordered-map.ts';
import { KEYS_PER_WORK_STEP, type WorkSteps } from '../../../../kv/steps.ts';
import type { VersionRef, VersionStore } from '../../../../kv/versions.ts';
import { type KvMachineAccess, INSPECTION_ROW_OVERHEAD_BYTES } from './keys.ts';
import { revisionStampOf } from './stamps.ts';

type Request = KeyChangeFilter & { readonly upTo: number | null };

const STEPS_PER_ANSWER = 256;
const ANSWER_BYTES = 256 * 1024;

/** A revision's changes under the prefix. `common` is null unless the request asked for keys. */
interface Summary {
  readonly revision: number;
  puts: number;
  deletes: number;
  common: KeyText | null;
}

export function* listKeyChanges(
  backend: KvMachineAccess,
  request: InspectionRequest<'Changes'>,
): WorkSteps<InspectionAnswer<'Changes'>> {
  const changes: ListedKeyChange[] = [];
  let bytes = 0;
  const walked = yield* walk(backend, { ...request, withKeys: true }, ({ revision, puts, deletes, common }) => {
    if (changes.length === request.limit || bytes > ANSWER_BYTES) return false;
    const isOneKey = puts + deletes === 1 && common !== null && common.length <= MAX_LISTED_KEY_VALUE_BYTES;
    const prefix = (common ?? '').slice(0, MAX_LISTED_KEY_VALUE_BYTES);
    changes.push({ revision, stamp: revisionStampOf(backend, revision), puts, deletes, prefix, isOneKey });
    bytes += INSPECTION_ROW_OVERHEAD_BYTES + prefix.length;
    return true;
  });
  const { machine } = backend;
  const revision = oldestOf(backend);
  const atUnixMs = revision > machine.revision ? null : (machine.stamps.of(revision)?.atUnixMs ?? null);
  const oldest = { revision, atUnixMs, isCompacted: machine.keys.compactedUpTo > 1 };
  const first = machine.revisionAt(0);
  const recordedFromUnixMs = first.kind === 'tooEarly' ? first.earliestUnixMs : null;
  return { ...walked, changes, oldest, recordedFromUnixMs, appliesPatterns: true };
}

export function* changeActivityOf(
  backend: KvMachineAccess,
  request: InspectionRequest<'Activity'>,
): WorkSteps<InspectionAnswer<'Activity'>> {
  const { bucketMs } = request;
  const buckets: WriteActivityBucket[] = [];
  let largest: InspectionAnswer<'Activity'>['largest'] = null;
  const walked = yield* walk(backend, { ...request, withKeys: false }, ({ revision, puts, deletes }) => {
    const stamp = backend.machine.stamps.of(revision);
    if (stamp !== null) {
      const atUnixMs = stamp.atUnixMs - (stamp.atUnixMs % bucketMs);
      let bucket = buckets.at(-1);
      if (bucket?.atUnixMs !== atUnixMs) {
        if (buckets.length * INSPECTION_ROW_OVERHEAD_BYTES > ANSWER_BYTES) return false;
        buckets.push((bucket = { atUnixMs, puts: 0, deletes: 0 }));
      }
      bucket.puts += puts;
      bucket.deletes += deletes;
    }
    if (deletes > (largest?.deletes ?? 0)) largest = { revision, deletes };
    return true;
  });
  return { ...walked, buckets, largest };
}

/** The first revision whose change is known. An empty store is at revision 1. */
const oldestOf = ({ machine }: KvMachineAccess): number => Math.max(machine.keys.compactedUpTo, 1) + 1;

/** Calls `take` for each matching revision until it returns false. That revision is left to the next response. */
function* walk(
  backend: KvMachineAccess,
  request: Request & { withKeys: boolean },
  take: (summary: Summary) => boolean,
) {
  const { revision } = backend.machine;
  const stamps = new StampFilter(backend, request);
  const isSelected = changeSelector(request);
  const answer = (next: number | null) => ({ revision, next, hasUnrecorded: stamps.hasUnrecorded });
  let upTo = Math.min(request.upTo ?? revision, revision);
  for (let step = 0; upTo >= oldestOf(backend) && !stamps.isPast; step++) {
    if (step >= STEPS_PER_ANSWER) return answer(upTo);
    const { machine } = backend;
    let from = Math.max(oldestOf(backend), upTo - KEYS_PER_WORK_STEP + 1);
    while (from < upTo && machine.history.byRevision.count(from, upTo, KEYS_PER_WORK_STEP) > KEYS_PER_WORK_STEP)
      from = Math.ceil((from + upTo) / 2);
    const byStamp = stamps.within(from, upTo);
    const isWanted = request.onlyDeletions && byStamp && !mayHaveDeletion(backend, from, upTo) ? null : byStamp;
    const summaries: Summary[] = [];
    // This loop repeats only if a single revision has more changes than fit into one step.
    for (let skip = 0; ; skip += KEYS_PER_WORK_STEP) {
      if (isWanted === null || !summarize(backend, { ...request, from, upTo, skip, isWanted, isSelected }, summaries))
        break;
      step++;
      yield;
      // Stop if the machine was replaced, because the new one may order a revision's changes differently.
      if (backend.machine !== machine || from < oldestOf(backend)) return answer(upTo);
    }
    for (const summary of summaries.reverse())
      if ((summary.deletes > 0 || !request.onlyDeletions) && !take(summary)) return answer(summary.revision);
    upTo = from - 1;
    yield;
  }
  return answer(null);
}

/** Most changes are filtered without making a string of their key. */
function changeSelector(request: Request): Part['isSelected'] {
  const { prefix, match = [] } = request;
  const isSelected = keySelector(request);
  return (versions, ref) => {
    if (prefix !== '' && !versions.changedKeyStartsWith(ref, prefix)) return false;
    const needsKey = match.length > 0 || versions.changedKeyStartsWith(ref, TEST_KEY_COMMON_PREFIX);
    return !needsKey || isSelected(versions.changedKey(ref));
  };
}

interface Part {
  readonly isSelected: (versions: VersionStore, ref: VersionRef) => boolean;
  readonly withKeys: boolean;
  readonly from: number;
  readonly upTo: number;
  readonly skip: number;
  readonly isWanted: (revision: number) => boolean;
}

/** Adds one step's changes to the ascending `summaries`. Returns whether there are more. */
function summarize({ machine }: KvMachineAccess, part: Part, summaries: Summary[]): boolean {
  const { versions, byRevision } = machine.history;
  const { isSelected, withKeys, isWanted } = part;
  let left = KEYS_PER_WORK_STEP;
  const visit = (ref: VersionRef, revision: number) => {
    if (left-- === 0) return false;
    if (!isWanted(revision) || !isSelected(versions, ref)) return true;
    let summary = summaries.at(-1);
    if (summary?.revision !== revision) summaries.push((summary = { revision, puts: 0, deletes: 0, common: null }));
    if (versions.isDeletion(ref)) summary.deletes++;
    else summary.puts++;
    if (withKeys) summary.common = commonPrefix(summary.common, versions.changedKey(ref));
    return true;
  };
  byRevision.forEach(part.from, part.upTo, visit, part.skip);
  return left < 0;
}

/** False only if one step's worth of scanning proves that these revisions contain no deletion. */
function mayHaveDeletion({ machine }: KvMachineAccess, from: number, upTo: number): boolean {
  const { versions, byRevision } = machine.history;
  let [left, mayHave] = [KEYS_PER_WORK_STEP, false];
  byRevision.forEach(from, upTo, (ref) => !(mayHave = left-- === 0 || versions.isDeletion(ref)));
  return mayHave;
}

/** Applies the filter's period and author to revisions, which must come in descending order. */
class StampFilter {
  /** A revision before the period was reached. Times never go backwards, so no earlier revision can match. */
  isPast = false;
  /** A revision without a stamp was skipped, although it might match the filter. */
  hasUnrecorded = false;
  readonly #backend: KvMachineAccess;
  readonly #filter: KeyChangeFilter;
  readonly #matches = new Map<EncodedAuthor, boolean>();

  constructor(backend: KvMachineAccess, filter: KeyChangeFilter) {
    this.#backend = backend;
    this.#filter = filter;
  }

  /** Which of these revisions match. null: none. */
  within(from: number, upTo: number): ((revision: number) => boolean) | null {
    const { fromUnixMs, toUnixMs, by } = this.#filter;
    if (fromUnixMs === null && toUnixMs === null && by === '') return () => true;
    const { stamps } = this.#backend.machine;
    const wanted = new Uint8Array(upTo - from + 1);
    const isLater = (stamp: { atUnixMs: number } | null) => stamp !== null && stamp.atUnixMs > (toUnixMs ?? Infinity);
    for (let revision = isLater(stamps.of(from)) ? from : upTo; revision >= from && !this.isPast; revision--) {
      const stamp = stamps.of(revision);
      if (stamp === null) this.hasUnrecorded = true;
      else if (isLater(stamp)) this.hasUnrecorded = false;
      else if (stamp.atUnixMs < (fromUnixMs ?? 0)) this.isPast = true;
      else if (by === '' || this.#isBy(stamp.author, revision)) wanted[revision - from] = 1;
    }
    return wanted.includes(1) ? (revision) => wanted[revision - from] === 1 : null;
  }

  #isBy(text: EncodedAuthor, revision: number): boolean {
    // Do not cache the result for an expiry: its author name includes the lease, which differs by revision.
    if (text === LEASE_EXPIRY_AUTHOR) return this.#isNamed(revisionStampOf(this.#backend, revision)?.author ?? null);
    let isMatch = this.#matches.get(text);
    if (isMatch === undefined) this.#matches.set(text, (isMatch = this.#isNamed(parseAuthor(text))));
    return isMatch;
  }

  #isNamed(author: RevisionAuthor | null): boolean {
    return author !== null && isAuthorNamed(author, this.#filter.by);
  }
}
