/** Search, sizes and export: a node goes through the keys of a prefix, a bounded number for each request. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { InspectionRequest } from '../../../../cluster-node/shared/contract/clients/inspection.ts';
import type { KeyExportPage, KeyExportRequest } from '../../../contract/keys/key-file.ts';
import type {
  KeySearch,
  KeySize,
  KeySizes,
  KeySizesRequest,
  KeySearchResult,
} from '../../../contract/keys/key-search.ts';
import { type EtcdClient, rangeOfPrefix } from '../../hosts/etcd/client.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import { newId } from '../../state/store/ids.ts';
import { askNodes } from './ask-nodes.ts';
import { keyTextToBytes, encodeKeyCursor, toRawKey, decodeKeyCursor, rawKeyToText } from './key-forms.ts';
import { answeringNodeFields, type KvDeps, type NodeSelector } from './nodes-to-ask.ts';

const AGAIN_MS = 1000;
const MAX_FOLDERS = 200;
const EXPORTED_AT_ONCE = 10_000;

export async function findKeys(nodesFor: NodeSelector, search: KeySearch): Promise<KeySearchResult> {
  const { inValues, deleted, limit } = search;
  const request = { ...scanOf(search), text: toRawKey(search.text), inValues, deleted, limit, withValues: false };
  const { value, member } = await askNodes(await nodesFor(search), (client) => client.inspect('Find', request));
  const found = value.found.map(({ key, modRevision, version }) => ({ key: rawKeyToText(key), modRevision, version }));
  return { ...answeringNodeFields(member), ...value, found, next: encodeKeyCursor(value.next) };
}

/** The audit log gets an entry before the first page leaves. */
export async function exportKeys({ nodesFor, audit }: KvDeps, asked: KeyExportRequest): Promise<KeyExportPage> {
  const page = await exportPagePatiently(nodesFor, asked);
  if (asked.from !== null) return page;
  const { cluster } = await nodesFor(asked);
  const title = asked.prefix === '' ? 'Export all keys' : `Export the keys under ${asked.prefix}`;
  const about = { operationId: newId('a'), kind: 'keysExportFile', title, cluster, why: null };
  audit.progress(about, { result: 'succeeded', outcome: `The export began at revision ${page.revision}.` });
  return page;
}

/** Retries every page but the first, so that a running export survives a short outage. */
async function exportPagePatiently(nodesFor: NodeSelector, asked: KeyExportRequest): Promise<KeyExportPage> {
  for (let failedAtMs: number | undefined; ; await sleep(AGAIN_MS))
    try {
      return await exportPage(nodesFor, asked);
    } catch (error) {
      failedAtMs ??= performance.now();
      const mayPass = asked.from !== null && failureOf(error).kind === 'noAnswer';
      if (!mayPass || performance.now() - failedAtMs > progressTimeoutsMs.election) throw error;
    }
}

async function exportPage(nodesFor: NodeSelector, asked: KeyExportRequest): Promise<KeyExportPage> {
  const nodes = await nodesFor(asked);
  const { value: page, member } = await askNodes(nodes, async (client) => {
    const scan = scanOf(asked);
    const all = { ...scan, text: '', inValues: false, deleted: false, withValues: true, limit: EXPORTED_AT_ONCE };
    const counting = { countOnly: true, serializable: scan.serializable, revision: BigInt(asked.revision ?? 0) };
    const count = () => client.range({ ...rangeOfPrefix(keyTextToBytes(asked.prefix)), ...counting });
    // A node that refuses clients cannot count keys, but can still export them.
    const total = () => (asked.from === null ? count().catch(() => null) : null);
    const counted = await (asked.revision === null ? count() : total());
    // Without a fixed revision, one response could mix keys from several revisions.
    const revision = asked.revision ?? Number(counted?.header?.revision);
    const found = await client.inspect('Find', { ...all, revision, pageBytes: asked.pageBytes });
    return { ...found, total: counted === null ? undefined : Number(counted.count) };
  });
  const { changedAfter } = asked;
  const pairs = page.found
    .filter(({ modRevision }) => modRevision > (changedAfter ?? 0))
    .map(({ key, value, lease }) => ({ key: rawKeyToText(key), value, lease }));
  return {
    ...answeringNodeFields(member),
    revision: page.revision,
    pairs,
    next: encodeKeyCursor(page.next),
    total: changedAfter === undefined ? page.total : undefined,
  };
}

export async function sizesOfKeys(nodesFor: NodeSelector, asked: KeySizesRequest): Promise<KeySizes> {
  const request = { ...scanOf({ ...asked, from: null }), delimiter: Buffer.from(asked.delimiter).toString('latin1') };
  const { value, member } = await askNodes(await nodesFor(asked), (client) => addUp(client, request));
  return { ...answeringNodeFields(member), ...value };
}

async function addUp(client: EtcdClient, request: InspectionRequest<'Sizes'>) {
  const [total, loose, otherFolders] = [nothing(), nothing(), nothing()];
  const folders = new Map<string, KeySize>();
  for (let { from } = request; ;) {
    const { rows, next, revision } = await client.inspect('Sizes', { ...request, from });
    for (const row of rows) {
      add(total, row);
      if (row.prefix === request.prefix) add(loose, row);
      else folders.set(row.prefix, add(folders.get(row.prefix) ?? nothing(), row));
    }
    const ranked = [...folders].sort(([, a], [, b]) => b.bytes - a.bytes);
    for (const [prefix, size] of ranked.splice(MAX_FOLDERS)) {
      // The next answer may add to this folder.
      if (next?.startsWith(prefix)) continue;
      add(otherFolders, size);
      folders.delete(prefix);
    }
    from = next;
    if (from !== null) continue;
    const largest = ranked.map(([prefix, size]) => ({ prefix: rawKeyToText(prefix), ...size }));
    return { revision, total, loose, otherFolders, folders: largest };
  }
}

const nothing = (): KeySize => ({ keys: 0, bytes: 0 });

function add(sum: KeySize, { keys, bytes }: KeySize): KeySize {
  sum.keys += keys;
  sum.bytes += bytes;
  return sum;
}

function scanOf({ prefix, from, revision, asKnownBy }: KeyExportRequest) {
  return { prefix: toRawKey(prefix), from: decodeKeyCursor(from), revision, serializable: asKnownBy !== null };
}
