/** Search, sizes and versions of keys. One answer covers a bounded part of the store, and says where to continue. */
import { etcdErrors } from '../../../../kv/errors.ts';
import { type KeyText, keyText } from '../../../../kv/ordered-map.ts';
import type { WorkSteps } from '../../../../kv/steps.ts';
import { NO_VERSION, type VersionRef, type VersionStore } from '../../../../kv/versions.ts';
import {
  type InspectionAnswer,
  type InspectionRequest,
  type KeyVersion,
  formatLeaseId,
} from '../../../../shared/contract/clients/inspection.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import { throwEtcdError } from '../../transport/grpc/errors.ts';
import { substringMatcher } from './matcher.ts';
import { revisionStampOf } from './stamps.ts';

export type KvMachineAccess = Pick<ClientApiBackend, 'machine'>;
type Scanning = Pick<InspectionRequest<'Find'>, 'prefix' | 'from' | 'revision'>;
type Scanned = Pick<InspectionAnswer<'Find'>, 'revision' | 'next' | 'looked'>;

/** Keys examined in one step, which takes about a millisecond. Every `BYTES_AS_A_KEY` bytes examined count as one more key. */
export const KEYS_PER_INSPECTION_STEP = 1000;
const BYTES_AS_A_KEY = 512;
const STEPS_PER_ANSWER = 100;
/** A response exceeds this size only if it has a single key that does. */
const ANSWER_BYTES = 512 * 1024;
export const INSPECTION_ROW_OVERHEAD_BYTES = 64;

/** Returns the bytes examined, or `full`: the key is left to the next answer. */
type Visit = (key: KeyText, ref: VersionRef, versions: VersionStore) => number | 'full';

/** The store, for one step. Throws if it cannot be read at this revision. */
export function storeAtRevision({ machine: { keys } }: KvMachineAccess, revision: number | null) {
  if (revision !== null && revision > keys.revision) throwEtcdError(etcdErrors.futureRevision);
  if (revision !== null && revision < keys.compactedUpTo) throwEtcdError(etcdErrors.compacted);
  return keys;
}

/** Visits each key's version at the revision. The store may change between steps, so no refs are kept across them. */
export function* scanKeys(
  backend: KvMachineAccess,
  { prefix, from, revision }: Scanning,
  visit: Visit,
): WorkSteps<Scanned> {
  let next: KeyText | null = from !== null && from > prefix ? from : prefix;
  let looked = 0;
  const answer = { isFull: false };
  for (let step = 0; next !== null && !answer.isFull && step < STEPS_PER_ANSWER; step++) {
    if (step > 0) yield;
    const keys = storeAtRevision(backend, revision);
    let work = 0;
    const first: KeyText = next;
    next = null;
    keys.forEachFrom(first, (newest, key) => {
      if (!key.startsWith(prefix)) return false;
      if (work < KEYS_PER_INSPECTION_STEP) {
        const ref = keys.versions.at(newest, revision ?? keys.revision);
        const bytes = ref === NO_VERSION ? 0 : visit(key, ref, keys.versions);
        if (bytes !== 'full') {
          work += 1 + (key.length + bytes) / BYTES_AS_A_KEY;
          looked += 1;
          return true;
        }
        answer.isFull = true;
      }
      next = key;
      return false;
    });
  }
  return { revision: revision ?? backend.machine.revision, next, looked };
}

export function* findKeys(
  backend: KvMachineAccess,
  request: InspectionRequest<'Find'>,
): WorkSteps<InspectionAnswer<'Find'>> {
  const { pageBytes = ANSWER_BYTES } = request;
  const matches = substringMatcher(request.text);
  const found: InspectionAnswer<'Find'>['found'] = [];
  let answerBytes = 0;
  const scanned = yield* scanKeys(backend, request, (key, ref, versions) => {
    if (versions.isDeletion(ref) !== request.deleted) return 0;
    const modRevision = versions.revision(ref);
    const pair = request.deleted ? versions.at(ref, modRevision - 1) : ref;
    const isGone = request.deleted && modRevision <= backend.machine.keys.compactedUpTo;
    if (isGone || pair === NO_VERSION || versions.isDeletion(pair)) return 0;
    const searched = request.inValues ? versions.valueBytes(pair) : 0;
    if (!matches(key) && !(request.inValues && matches(keyText(versions.value(pair))))) return searched;
    const sent = request.withValues ? versions.valueBytes(pair) : 0;
    answerBytes += INSPECTION_ROW_OVERHEAD_BYTES + key.length + sent;
    if (found.length >= request.limit || (found.length > 0 && answerBytes > pageBytes)) return 'full';
    const value = request.withValues ? Buffer.from(versions.value(pair)).toString('base64') : '';
    found.push({ key, modRevision, version: versions.version(ref), lease: versionLeaseOf(versions, pair), value });
    return searched + sent + BYTES_AS_A_KEY;
  });
  return { ...scanned, found };
}

export function* keySizesOf(
  backend: KvMachineAccess,
  request: InspectionRequest<'Sizes'>,
): WorkSteps<InspectionAnswer<'Sizes'>> {
  const { prefix, delimiter } = request;
  const rows = new Map<KeyText, InspectionAnswer<'Sizes'>['rows'][number]>();
  let answerBytes = 0;
  const scanned = yield* scanKeys(backend, request, (key, ref, versions) => {
    if (versions.isDeletion(ref)) return 0;
    const at = key.indexOf(delimiter, prefix.length);
    const folder = at < 0 ? prefix : key.slice(0, at + delimiter.length);
    let row = rows.get(folder);
    if (row === undefined) {
      answerBytes += INSPECTION_ROW_OVERHEAD_BYTES + folder.length;
      if (rows.size > 0 && answerBytes > ANSWER_BYTES) return 'full';
      rows.set(folder, (row = { prefix: folder, keys: 0, bytes: 0 }));
    }
    row.keys += 1;
    row.bytes += key.length + versions.valueBytes(ref);
    return 0;
  });
  return { ...scanned, rows: [...rows.values()] };
}

export function keyVersionsOf(
  backend: KvMachineAccess,
  { key, upTo, limit }: InspectionRequest<'Versions'>,
): InspectionAnswer<'Versions'> {
  const { keys } = backend.machine;
  const { versions, compactedUpTo } = keys;
  let ref = NO_VERSION;
  keys.forEachFrom(key, (newest, first) => {
    if (first === key && (upTo ?? compactedUpTo) >= compactedUpTo) ref = versions.at(newest, upTo ?? keys.revision);
    return false;
  });
  const listed: KeyVersion[] = [];
  // Compacted versions stay in the chain until they are swept.
  while (ref !== NO_VERSION && versions.isKept(ref, compactedUpTo) && listed.length <= limit) {
    const revision = versions.revision(ref);
    listed.push({
      revision,
      readAt: Math.max(revision, compactedUpTo),
      version: versions.version(ref),
      valueBytes: versions.valueBytes(ref),
      lease: versionLeaseOf(versions, ref),
      stamp: revisionStampOf(backend, revision),
    });
    ref = versions.isLastKept(ref, compactedUpTo) ? NO_VERSION : versions.at(ref, revision - 1);
  }
  return { revision: keys.revision, versions: listed.slice(0, limit), hasMore: listed.length > limit };
}

export function versionLeaseOf(versions: VersionStore, ref: VersionRef): string | null {
  return versions.hasLease(ref) ? formatLeaseId(versions.lease(ref)) : null;
}
