/** Lists keys below a prefix, and groups them into folders. */
import type { KeyValue } from '../../../../cluster-node/shared/contract/etcd/kv.ts';
import type { RangeResponse } from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { keyText } from '../../../contract/basics/key-text.ts';
import type { KeyEntry } from '../../../contract/keys/kv.ts';
import { EtcdCallError } from '../../hosts/etcd/call-error.ts';
import { type EtcdClient, keyAfter, rangeOfPrefix } from '../../hosts/etcd/client.ts';
import { rawKeyToText } from './key-forms.ts';

/** Maximum number of pages for one answer. `next` says where to continue. */
const MAX_PAGES = 24;

export interface ListKeysOptions {
  readonly prefix: Uint8Array;
  readonly delimiter: Uint8Array | null;
  readonly from: Uint8Array | null;
  readonly limit: number;
  /** 0: the current revision. */
  readonly revision: bigint;
  /** Read what the node knows, without asking a majority. */
  readonly serializable: boolean;
}

export interface ListedKeys {
  readonly revision: bigint;
  readonly entries: readonly KeyEntry[];
  readonly keys: number;
  readonly next: Uint8Array | null;
}

interface Folder {
  readonly prefix: Uint8Array;
  readonly entry: Extract<KeyEntry, { kind: 'folder' }>;
}

/** Rejects with EtcdCallError. */
export async function listKeys(client: EtcdClient, listing: ListKeysOptions): Promise<ListedKeys> {
  const { prefix, delimiter, from, limit, revision, serializable } = listing;
  if (delimiter === null) return listByRanges(client, listing);
  const raw = (bytes: Uint8Array) => Buffer.from(bytes).toString('latin1');
  const where = { prefix: raw(prefix), delimiter: raw(delimiter), from: from && raw(from) };
  try {
    const page = await client.inspect('List', { ...where, limit, serializable, revision: Number(revision) || null });
    const entries = page.entries.map(
      (one): KeyEntry =>
        'key' in one
          ? { kind: 'key', ...one, key: rawKeyToText(one.key) }
          : { kind: 'folder', ...one, prefix: rawKeyToText(one.prefix) },
    );
    const next = page.next === null ? null : Buffer.from(page.next, 'latin1');
    return { revision: BigInt(page.revision), entries, keys: page.keys, next };
  } catch (error) {
    // Range requests work around a compaction, because each keeps its revision readable while it runs.
    if (error instanceof EtcdCallError && error.refusal === 'compacted' && revision === 0n)
      return listByRanges(client, listing);
    throw error;
  }
}

/** Uses only etcd's API, which has no folders. If a folder extends past a page, its remaining keys are only counted. */
async function listByRanges(client: EtcdClient, listing: ListKeysOptions): Promise<ListedKeys> {
  const { prefix, serializable, limit } = listing;
  const { key: first, rangeEnd } = rangeOfPrefix(prefix);
  const entries: KeyEntry[] = [];
  let { revision } = listing;
  let next: Uint8Array | null = listing.from ?? first;
  let keys: number | null = null;
  for (let batch = 0; next !== null && entries.length < limit && batch < MAX_PAGES; batch++) {
    const most = BigInt(limit - entries.length);
    const request = { key: next, rangeEnd, revision, serializable, keysOnly: true, limit: most };
    const page: RangeResponse = await client.range(request);
    if (revision === 0n) revision = page.header?.revision ?? 0n;
    keys ??= Number(page.count);
    const folder = addEntries(entries, page.kvs, listing);
    const last = page.kvs.at(-1);
    if (!page.more || last === undefined) next = null;
    else if (folder === null) next = keyAfter(last.key);
    else {
      const whole = rangeOfPrefix(folder.prefix);
      folder.entry.keys = Number((await client.range({ ...whole, revision, serializable, countOnly: true })).count);
      next = whole.rangeEnd;
    }
  }
  return { revision, entries, keys: keys ?? 0, next };
}

/** Returns the folder that contains the last key, or null. */
function addEntries(
  entries: KeyEntry[],
  pairs: readonly KeyValue[],
  { prefix, delimiter }: Pick<ListKeysOptions, 'prefix' | 'delimiter'>,
): Folder | null {
  let folder: Folder | null = null;
  for (const { key, modRevision, version } of pairs) {
    const at = delimiter === null ? -1 : Buffer.from(key).indexOf(delimiter, prefix.length);
    if (delimiter === null || at < 0) {
      folder = null;
      entries.push({ kind: 'key', key: keyText(key), modRevision: Number(modRevision), version: Number(version) });
      continue;
    }
    const within = key.subarray(0, at + delimiter.length);
    if (folder === null || Buffer.compare(folder.prefix, within) !== 0) {
      folder = { prefix: within, entry: { kind: 'folder', prefix: keyText(within), keys: 0 } };
      entries.push(folder.entry);
    }
    folder.entry.keys++;
  }
  return folder;
}
