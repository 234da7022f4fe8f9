/** Lists a folder. Keys in subfolders are counted by blocks, so the cost is proportional to the listed rows. */
import type { InspectionAnswer, InspectionRequest } from '../../../../shared/contract/clients/inspection.ts';
import type { KeyText } from '../../../../kv/ordered-map.ts';
import type { WorkSteps } from '../../../../kv/steps.ts';
import { NO_VERSION } from '../../../../kv/versions.ts';
import {
  KEYS_PER_INSPECTION_STEP,
  storeAtRevision,
  type KvMachineAccess,
  INSPECTION_ROW_OVERHEAD_BYTES,
} from './keys.ts';

/** Key characters are bytes, so a prefix plus this character sorts after all its keys and before all later keys. */
const ABOVE_BYTES = '\u0100';
const MAX_ANSWER_BYTES = 8 << 20;

export function* listKeyFolder(
  backend: KvMachineAccess,
  request: InspectionRequest<'List'>,
): WorkSteps<InspectionAnswer<'List'>> {
  const { prefix, delimiter, limit } = request;
  const revision = request.revision ?? backend.machine.revision;
  const first = request.from !== null && request.from > prefix ? request.from : prefix;
  const keys = yield* countKeys(backend, { prefix, first, revision });
  const entries: InspectionAnswer<'List'>['entries'] = [];
  let [from, listedKeys, bytes, work] = [first, 0, 0, 0];
  while (listedKeys < keys) {
    if (++work > KEYS_PER_INSPECTION_STEP) {
      work = 0;
      yield;
    }
    const { key, pair } = keyFrom(backend, from, revision);
    from = `${key}\0`;
    if (pair === null) continue;
    if (entries.length >= limit || bytes > MAX_ANSWER_BYTES) return { revision, keys, entries, next: key };
    bytes += INSPECTION_ROW_OVERHEAD_BYTES + key.length;
    const at = key.indexOf(delimiter, prefix.length);
    if (at < 0) {
      entries.push({ key, ...pair });
      listedKeys++;
      continue;
    }
    const folder = key.slice(0, at + delimiter.length);
    const within = yield* countKeys(backend, { prefix: folder, first: key, revision });
    entries.push({ prefix: folder, keys: within });
    listedKeys += within;
    work += within;
    from = folder + ABOVE_BYTES;
  }
  return { revision, keys, entries, next: null };
}

/** The first key that is not below `from`. `pair` is null if it does not exist at the revision. */
function keyFrom(backend: KvMachineAccess, from: KeyText, revision: number) {
  const keys = storeAtRevision(backend, revision);
  const { versions } = keys;
  let [key, ref] = ['', NO_VERSION];
  keys.forEachFrom(from, (newest, first) => {
    [key, ref] = [first, versions.at(newest, revision)];
    return false;
  });
  if (key === '') throw new Error('the store has fewer keys than it has counted');
  if (ref === NO_VERSION || versions.isDeletion(ref)) return { key, pair: null };
  return { key, pair: { modRevision: versions.revision(ref), version: versions.version(ref) } };
}

function* countKeys(
  backend: KvMachineAccess,
  { prefix, first, revision }: { prefix: KeyText; first: KeyText; revision: number },
): WorkSteps<number> {
  for (let [from, count] = [first, 0]; ; yield) {
    const some = storeAtRevision(backend, revision).countExisting(from, prefix + ABOVE_BYTES, {
      revision,
      atMost: KEYS_PER_INSPECTION_STEP,
    });
    count += some.count;
    if (some.next === null) return count;
    from = some.next;
  }
}
