/** Compares all keys with the source's at one revision, in pages. etcd's own hash differs from Synod's. */
import type { KeyValueMachine } from '../../kv/machine.ts';
import { type KeyText, keyText } from '../../kv/ordered-map.ts';
import { NO_VERSION } from '../../kv/versions.ts';
import { KeyValue } from '../../shared/contract/etcd/kv.ts';
import type { RangeRequest } from '../../shared/contract/etcd/rpc.ts';
import type { SourceChange } from './followed-revision.ts';
import { type StandbyDeps, StandbyStopError } from './source.ts';

const SAMPLED_KEYS = 5;
const PAGE_KEYS = 1000;
const PAGE_BYTES = 1 << 20;
/** After each page, the comparison rests this many times as long as the page took, to spare the source. */
const REST_FACTOR = 3;
/** As a key, the lowest. As the end of a range, no end. */
const ZERO: KeyText = '\0';
const ZERO_BYTE = Uint8Array.of(0);

/** false: a compaction came in between. Throws StandbyStopError if the keys differ. */
export async function compareKeys({ source, node, clock, signal }: StandbyDeps): Promise<boolean> {
  const { revision } = node.machine;
  for (let from: KeyText | null = ZERO; from !== null;) {
    signal.throwIfAborted();
    const beganAtMs = clock.nowMs();
    if (node.machine.history.compactedUpTo > revision) return false;
    const { pairs, next } = pageOf(node.machine, from, revision);
    const [key, rangeEnd] = [Buffer.from(from, 'latin1'), Buffer.from(next ?? ZERO, 'latin1')];
    const theirs = await source.range({ key, rangeEnd, revision: BigInt(revision), limit: BigInt(pairs.length + 1) });
    if (theirs === null) return false;
    if (theirs.length !== pairs.length || !theirs.every((pair, at) => isSame(pairs[at], pair, node.machine)))
      throw new StandbyStopError('differs', `the keys differ at revision ${revision}`);
    from = next;
    await clock.sleep(REST_FACTOR * (clock.nowMs() - beganAtMs));
  }
  return true;
}

/**
 * The changes of the source's next revision, found by comparing all keys. Throws StandbyStopError if that revision is
 * compacted.
 */
export async function* changesOfNextRevision({ source, node, signal }: StandbyDeps): AsyncGenerator<SourceChange> {
  const before = node.machine.revision;
  const revision = BigInt(before + 1);
  const read = async (request: Partial<RangeRequest>) =>
    (await source.range({ ...request, revision })) ??
    Promise.reject(new StandbyStopError('compacted', `the source has compacted revision ${revision}`));
  for (let from: KeyText | null = ZERO; from !== null;) {
    signal.throwIfAborted();
    const { pairs, next } = pageOf(node.machine, from, before);
    const [key, rangeEnd] = [Buffer.from(from, 'latin1'), Buffer.from(next ?? ZERO, 'latin1')];
    const theirs = await read({ key, rangeEnd, keysOnly: true });
    const kept = new Set(theirs.map((pair) => keyText(pair.key)));
    for (const { key } of pairs)
      if (!kept.has(keyText(key))) yield { pair: KeyValue.create({ key, modRevision: revision }), isDeletion: true };
    for (const { key, modRevision } of theirs)
      for (const pair of modRevision === revision ? await read({ key }) : []) yield { pair, isDeletion: false };
    from = next;
  }
}

/**
 * Whether the source has one of the oldest keys that were copied from it. An etcd that was restored from a backup has,
 * and a new etcd with the same peer URLs and token, and therefore the same id, has not.
 */
export async function hasCopiedKeys({ source, node }: StandbyDeps, copiedUpTo: number): Promise<boolean> {
  const oldest = oldestCopiedKeys(node.machine, copiedUpTo);
  const theirs = await Promise.all(oldest.map(({ key }) => source.range({ key, keysOnly: true })));
  return oldest.some(({ createRevision }, at) => theirs[at]?.[0]?.createRevision === createRevision);
}

/** Oldest first. */
export function oldestCopiedKeys(machine: KeyValueMachine, copiedUpTo: number): KeyValue[] {
  return pageOf(machine, ZERO, machine.revision)
    .pairs.filter(({ createRevision }) => createRevision <= copiedUpTo)
    .toSorted((a, b) => Number(a.createRevision - b.createRevision))
    .slice(0, SAMPLED_KEYS);
}

/** Like `hasCopiedKeys`, but also finds keys that were deleted here. It may cost etcd a scan of all keys. */
export async function hasKeysOfHistory({ source, node }: StandbyDeps, copiedUpTo: number): Promise<boolean> {
  const theirs = await source.range({ key: ZERO_BYTE, rangeEnd: ZERO_BYTE, keysOnly: true, limit: BigInt(PAGE_KEYS) });
  const { history } = node.machine;
  const { versions } = history;
  return (theirs ?? []).some(({ key, createRevision, modRevision }) => {
    let isKnown = false;
    history.forEachIn({ key, rangeEnd: new Uint8Array(0) }, (newest) => {
      const refs = newest === NO_VERSION ? [] : [newest, versions.at(newest, Number(modRevision))];
      isKnown = refs.some(
        (ref) =>
          ref !== NO_VERSION && !versions.isDeletion(ref) && versions.createRevision(ref) === Number(createRevision),
      );
    });
    return isKnown && createRevision <= copiedUpTo;
  });
}

/** The pairs are copies. `next`: the first key after them; null: there is none. */
function pageOf({ keys }: KeyValueMachine, from: KeyText, revision: number) {
  const page: { pairs: KeyValue[]; next: KeyText | null } = { pairs: [], next: null };
  let [visited, bytes] = [0, 0];
  keys.forEachFrom(from, (newest, key) => {
    if (visited++ === PAGE_KEYS || bytes >= PAGE_BYTES) page.next = key;
    const ref = page.next === null ? keys.versions.at(newest, revision) : NO_VERSION;
    if (ref !== NO_VERSION && !keys.versions.isDeletion(ref)) {
      const pair = keys.versions.pair(ref);
      page.pairs.push({ ...pair, key: Buffer.from(pair.key), value: Buffer.from(pair.value) });
      bytes += pair.value.length;
    }
    return page.next === null;
  });
  return page;
}

function isSame(own: KeyValue | undefined, theirs: KeyValue, { leases }: KeyValueMachine): boolean {
  if (own === undefined) return false;
  // etcd may keep a key whose lease is gone. The import of its snapshot has detached such a key.
  const isOrphan = own.lease === 0n && leases.get(theirs.lease) === undefined;
  return (
    (own.lease === theirs.lease || isOrphan) &&
    (['createRevision', 'modRevision', 'version'] as const).every((field) => own[field] === theirs[field]) &&
    Buffer.compare(own.key, theirs.key) === 0 &&
    Buffer.compare(own.value, theirs.value) === 0
  );
}
