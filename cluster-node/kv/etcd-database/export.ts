/**
 * Exports a machine as etcd's database while the machine keeps running. The store orders versions by key and etcd by
 * revision, so they are listed and sorted first. That takes 32 bytes for each version; values stay in the store until
 * they are sent.
 */
import { encodeProtobufMessage } from '../../shared/basics/encode-message.ts';
import { KeyValue } from '../../shared/contract/etcd/kv.ts';
import {
  ETCD_REVISION_KEY_BYTES,
  etcdMetadataBuckets,
  writeEtcdRevisionKey,
} from '../../shared/formats/etcd-buckets.ts';
import type { DatabaseExportSource } from '../machine.ts';
import type { KeyText } from '../ordered-map.ts';
import { ProtobufFieldWriter, KeyValueEncoder } from '../pair-encoding.ts';
import type { MvccStoreView } from '../store.ts';
import { NO_VERSION, type VersionRef } from '../versions.ts';
import { type BoltBucketEntry, type LazyBytes, writeBoltFile } from './bolt-writer.ts';
import { OffHeapTable } from './rows.ts';

const VERSIONS_AT_ONCE = 2048;
const NOTHING = new Uint8Array(0);

interface History {
  readonly keys: readonly KeyText[];
  /** For a deletion, `key` is an index into `keys`. */
  readonly rows: OffHeapTable<'ref' | 'key' | 'rank'>;
  readonly order: Uint32Array;
}

/** Yields the file in chunks, like `writeBoltFile`. The caller closes the view. */
export function* exportEtcdDatabase({ view, leases, auth }: DatabaseExportSource): Generator<Uint8Array, void, void> {
  const listing = listHistory(view);
  let step = listing.next();
  for (; !step.done; step = listing.next()) yield NOTHING;
  const history = step.value;
  yield* writeBoltFile({
    ...etcdMetadataBuckets({ compactedUpTo: view.compactedUpTo, leases, auth }),
    key: { [Symbol.iterator]: () => entriesOf(view, history) },
  });
}

function* listHistory(view: MvccStoreView): Generator<void, History, void> {
  const { versions, compactedUpTo } = view;
  const keys: KeyText[] = [];
  const rows = new OffHeapTable(['ref', 'key', 'rank']);
  let visited = 0;
  const next = view.walk();
  for (let at = next(); at !== null; at = next()) {
    for (let ref = at.value; ref !== NO_VERSION; ref = versions.previous(ref)) {
      if (++visited % VERSIONS_AT_ONCE === 0) yield;
      const revision = versions.revision(ref);
      if (revision > view.revision) continue;
      if (!versions.isKept(ref, compactedUpTo)) break;
      const isDeletion = versions.isDeletion(ref);
      const isLast = versions.isLastKept(ref, compactedUpTo);
      const previous = isDeletion || isLast ? NO_VERSION : versions.previous(ref);
      // One transaction may have deleted a key, put it, and deleted it again. All other deletions come last in their revision.
      const wasDeleted = previous !== NO_VERSION && versions.revision(previous) === revision;
      if (wasDeleted) rows.add({ ref: previous, key: keys.push(at.key) - 1, rank: 2 * revision });
      rows.add({ ref, key: isDeletion ? keys.push(at.key) - 1 : 0, rank: 2 * revision + Number(isDeletion) });
      if (isLast) break;
      if (wasDeleted) ref = previous;
    }
  }
  return { keys, rows, order: yield* rows.orderBy('rank', 2 * view.revision + 1) };
}

function* entriesOf(
  { versions }: MvccStoreView,
  { keys, rows, order }: History,
): Generator<BoltBucketEntry, void, void> {
  const encoder = new KeyValueEncoder(versions, false);
  let key = new RevisionKey(0, 0, false);
  for (const row of order) {
    const ref = rows.get(row, 'ref');
    const revision = versions.revision(ref);
    key = new RevisionKey(revision, revision === key.revision ? key.change + 1 : 0, versions.isDeletion(ref));
    yield { key, value: key.isDeletion ? deletionOf(keys[rows.get(row, 'key')] as KeyText) : new Pair(encoder, ref) };
  }
}

function deletionOf(key: KeyText): Uint8Array {
  return encodeProtobufMessage(KeyValue, KeyValue.create({ key: Buffer.from(key, 'latin1') }));
}

class RevisionKey implements LazyBytes {
  readonly revision: number;
  readonly change: number;
  readonly isDeletion: boolean;

  constructor(revision: number, change: number, isDeletion: boolean) {
    this.revision = revision;
    this.change = change;
    this.isDeletion = isDeletion;
  }

  get length(): number {
    return ETCD_REVISION_KEY_BYTES + Number(this.isDeletion);
  }

  writeTo(page: Buffer, at: number): void {
    writeEtcdRevisionKey(this, page, at);
  }
}

class Pair implements LazyBytes {
  readonly length: number;
  readonly #encoder: KeyValueEncoder;
  readonly #ref: VersionRef;

  constructor(encoder: KeyValueEncoder, ref: VersionRef) {
    this.length = encoder.contentBytes(ref);
    this.#encoder = encoder;
    this.#ref = ref;
  }

  writeTo(page: Buffer, at: number): void {
    this.#encoder.writeContent(new ProtobufFieldWriter(page, at), this.#ref);
  }
}
