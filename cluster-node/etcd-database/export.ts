/**
 * Exports a machine as etcd's database while the machine keeps running. The store orders versions by key and etcd by
 * revision, so they are listed and sorted first. That takes 32 bytes for each version; values stay in the store until
 * they are sent.
 */
import { encodeMessage } from '../basics/encode-message.ts';
import { KeyValue } from '../contract/etcd/kv.ts';
import type { BoltEntry } from '../formats/bolt-format.ts';
import { revisionKey, stateBuckets } from '../formats/etcd-buckets.ts';
import type { MachineContent } from '../machine/machine.ts';
import type { KeyText } from '../machine/ordered-map.ts';
import type { StoreView } from '../machine/store.ts';
import { NO_VERSION } from '../machine/versions.ts';
import { writeBolt } from './bolt-writer.ts';
import { Rows } from './rows.ts';

const VERSIONS_AT_ONCE = 2048;
const NOTHING = new Uint8Array(0);

interface History {
  readonly keys: readonly KeyText[];
  /** `key` is an index into `keys`. */
  readonly rows: Rows<'ref' | 'key' | 'rank'>;
  readonly order: Uint32Array;
}

/** The file in pieces, many of them empty because the work for each is bounded. The caller closes the view. */
export function* exportDatabase({ view, leases, auth }: MachineContent): Generator<Uint8Array, void, void> {
  const listing = listHistory(view);
  let step = listing.next();
  for (; !step.done; step = listing.next()) yield NOTHING;
  const history = step.value;
  yield* writeBolt({
    ...stateBuckets({ compactedUpTo: view.compactedUpTo, leases, auth }),
    key: { [Symbol.iterator]: () => entriesOf(view, history) },
  });
}

function* listHistory(view: StoreView): Generator<void, History, void> {
  const { versions, compactedUpTo } = view;
  const keys: KeyText[] = [];
  const rows = new Rows(['ref', 'key', 'rank']);
  let looked = 0;
  const next = view.walk();
  for (let at = next(); at !== null; at = next()) {
    const key = keys.push(at.key) - 1;
    for (let ref = at.value; ref !== NO_VERSION; ref = versions.previous(ref)) {
      if (++looked % VERSIONS_AT_ONCE === 0) yield;
      const revision = versions.revision(ref);
      if (revision > view.revision) continue;
      if (!versions.isKept(ref, compactedUpTo)) break;
      // Deletions come last in their revision, because one transaction may have put a key and then deleted it.
      rows.add({ ref, key, rank: 2 * revision + Number(versions.isDeletion(ref)) });
      if (versions.isLastKept(ref, compactedUpTo)) break;
    }
  }
  return { keys, rows, order: yield* rows.orderBy('rank', 2 * view.revision + 1) };
}

function* entriesOf({ versions }: StoreView, { keys, rows, order }: History): Generator<BoltEntry, void, void> {
  let revision = 0;
  let change = 0;
  for (const row of order) {
    const ref = rows.get(row, 'ref');
    const key = Buffer.from(keys[rows.get(row, 'key')] as KeyText, 'latin1');
    change = versions.revision(ref) === revision ? change + 1 : 0;
    revision = versions.revision(ref);
    const isDeletion = versions.isDeletion(ref);
    const pair = isDeletion ? KeyValue.create({ key }) : versions.pair(ref);
    yield { key: revisionKey(revision, change, isDeletion), value: encodeMessage(KeyValue, pair) };
  }
}
