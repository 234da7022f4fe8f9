/**
 * Imports keys in transactions. Each one reads its keys first and writes only if they have not changed since, so a batch
 * can be repeated on another node, and a whole import can be run again.
 */
import { MAX_REQUEST_BYTES } from '../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { pluralize } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { KeyValue } from '../../../../cluster-node/shared/contract/etcd/kv.ts';
import { RangeRequest, type RequestOp, TxnRequest } from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import type {
  KeyImportPreview,
  KeyImportBatch,
  KeyImportResult,
  KeyImportPreviewRequest,
  KeyValuePair,
  KeyImportCounts,
} from '../../../contract/keys/key-file.ts';
import { settingTexts } from '../../../contract/model/settings.ts';
import { addImportCounts, totalKeyCount, emptyImportCounts } from '../../../shared/key-transfer.ts';
import type { EtcdClient } from '../../hosts/etcd/client.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import { newId } from '../../state/store/ids.ts';
import { askNodes, type NodesToAsk, withKnownCause } from './ask-nodes.ts';
import { modRevisionCompare, putKeepingLease } from './guarded-change.ts';
import { keyTextToBytes } from './key-forms.ts';
import type { KvDeps, NodeSelector } from './nodes-to-ask.ts';

/** A transaction may have 128 operations. */
const KEYS_PER_TRANSACTION = 100;
/** Below the lowest request size limit that a cluster can set. Only a transaction with a single large key exceeds it. */
const BYTES_PER_TRANSACTION = 48 * 1024;
const ATTEMPTS = 3;
const EXAMPLES = 20;
const AGAIN = 'Import the same file again. Its preview shows what is left, and no key is written twice.';

interface Chunk {
  readonly pairs: KeyValuePair[];
  /** The counts from before a write that got no reply. If that write succeeded, a retry finds its keys already equal. */
  sent: KeyImportCounts | null;
}

interface Compared {
  readonly name: string;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** 0: the key is missing. */
  readonly modRevision: number;
  readonly state: keyof KeyImportCounts;
}

export async function previewKeyImportBatch(
  { nodesFor }: KvDeps,
  asked: KeyImportPreviewRequest,
): Promise<KeyImportPreview> {
  const nodes = await nodesFor(asked);
  const { value: parts } = await askNodes(nodes, async (client) => {
    const compared = [];
    for (const chunk of chunksOf(asked.pairs)) compared.push(await compare(client, chunk.pairs));
    return compared;
  });
  const all = parts.flatMap(({ keys }) => keys);
  for (const one of all) if (one.state !== 'same') refuseLarge(one, nodes);
  const first = (state: keyof KeyImportCounts) =>
    all.flatMap((one) => (one.state === state ? one.name : [])).slice(0, EXAMPLES);
  const revision = parts[0]?.revision ?? 1;
  const existed = all.map(({ state }) => state !== 'missing');
  return { revision, existed, tallies: talliesOf(all), missing: first('missing'), different: first('different') };
}

export async function importKeyBatch({ nodesFor, audit }: KvDeps, batch: KeyImportBatch): Promise<KeyImportResult> {
  const nodes = await nodesFor(batch);
  const importId = batch.importId ?? newId('a');
  const title = `Import ${pluralize(batch.total, 'key')} from ${batch.fileName}`;
  const about = { operationId: importId, kind: 'keysImportFile', title, cluster: nodes.cluster, why: batch.why };
  const left = chunksOf(batch.pairs);
  const existed = new Set(batch.pairs.flatMap(({ key }, at) => (batch.existed[at] ? key : [])));
  let tallies = batch.before;
  audit.progress(about, { result: 'unknown', outcome: standing(batch, tallies) });
  try {
    await askNodes({ ...nodes, mayChange: true }, async (client) => {
      for (let [chunk] = left; chunk !== undefined; [chunk] = left) {
        const written = await write(client, chunk, { existed, overwriteUpTo: batch.overwriteUpTo });
        tallies = addImportCounts(tallies, written);
        left.shift();
      }
    });
  } catch (error) {
    const failure = stopped(error, nodes, { said: standing(batch, tallies), unsure: left[0]?.pairs ?? [] });
    const result = failure.failure.kind === 'changeUnknown' ? 'unknown' : 'failed';
    audit.progress(about, { result, outcome: failure.message, failure: failure.failure });
    throw failure;
  }
  const outcome = standing(batch, tallies);
  audit.progress(about, { result: totalKeyCount(tallies) < batch.total ? 'unknown' : 'succeeded', outcome });
  return { importId, tallies, outcome };
}

function standing({ total, overwriteUpTo }: KeyImportBatch, tallies: KeyImportCounts): string {
  const { missing, same, different } = tallies;
  const done =
    totalKeyCount(tallies) < total
      ? `The import processed ${totalKeyCount(tallies)} of ${pluralize(total, 'key')}`
      : `The import of ${pluralize(total, 'key')} is complete`;
  const others = overwriteUpTo === null ? 'skipped with a different value' : 'overwritten';
  return `${done}: ${missing} created, ${different} ${others}, ${same} already identical.`;
}

/** The underlying errors say "Nothing was changed", which is true only of the last transaction. */
function stopped(
  error: unknown,
  nodes: NodesToAsk,
  { said, unsure }: { said: string; unsure: readonly KeyValuePair[] },
): FailureError {
  const { kind, message, remedies } = failureOf(error);
  const isUnanswered = kind === 'noAnswer' || kind === 'changeUnknown';
  const why = isUnanswered ? 'Then the cluster did not respond in time.' : `Then it was refused: ${message}`;
  const open =
    kind === 'changeUnknown'
      ? ` The next ${pluralize(unsure.length, 'key')}, from ${unsure[0]?.key} on, may have been written too.`
      : '';
  const first = isUnanswered
    ? withKnownCause(nodes, 'Wait until the cluster responds again.')
    : kind === 'changedSince'
      ? 'Check that key.'
      : 'Fix the problem that the node reports.';
  return new FailureError(
    { kind, message: `${said} ${why}${open}`, nextStep: `${first} ${AGAIN}`, remedies },
    { cause: error },
  );
}

async function write(
  client: EtcdClient,
  chunk: Chunk,
  { existed, overwriteUpTo }: { existed: ReadonlySet<string>; overwriteUpTo: number | null },
): Promise<KeyImportCounts> {
  for (let attempt = 1; ; attempt++) {
    const { keys } = await compare(client, chunk.pairs);
    const deleted = keys.find(({ name, state }) => state === 'missing' && existed.has(name));
    if (deleted !== undefined) throw changedSince(`${deleted.name} was deleted after the preview.`);
    const writes = keys.filter(({ state }) => state === 'missing' || (state === 'different' && overwriteUpTo !== null));
    const newer = writes.find(({ modRevision }) => modRevision > (overwriteUpTo ?? 0));
    if (newer !== undefined)
      throw changedSince(`${newer.name} was written at revision ${newer.modRevision}, after the preview.`);
    if (writes.length === 0) return chunk.sent ?? talliesOf(keys);
    chunk.sent = talliesOf(keys);
    const { succeeded } = await client.txn(writeOf(writes));
    if (succeeded) return chunk.sent;
    chunk.sent = null;
    if (attempt === ATTEMPTS) throw changedSince(`clients keep changing keys from ${writes[0]?.name} on.`);
  }
}

function writeOf(keys: readonly Compared[]): TxnRequest {
  return {
    compare: keys.map(({ key, modRevision }) => modRevisionCompare(key, modRevision)),
    success: keys.map(({ key, value, modRevision }) => putKeepingLease(key, value, modRevision > 0)),
    failure: [],
  };
}

/** Refuses an oversized key in advance, so that the import does not fail halfway. */
function refuseLarge(one: Compared, { cluster, maxRequestBytes }: Awaited<ReturnType<NodeSelector>>): void {
  if (2 * one.key.length + one.value.length < BYTES_PER_TRANSACTION) return;
  const bytes = TxnRequest.encode(writeOf([one])).finish().length;
  if (bytes <= maxRequestBytes) return;
  const raise = `Raise the setting "${settingTexts.maxRequestBytes.label}" of ${cluster} and apply it, or remove`;
  throw new FailureError({
    kind: 'badKeysFile',
    message: `Writing ${one.name} requires a request of ${bytes} bytes, but ${cluster} accepts at most ${maxRequestBytes}.`,
    nextStep: `Nothing was changed. ${bytes > MAX_REQUEST_BYTES ? 'Remove' : raise} this key from the file.`,
  });
}

function changedSince(message: string): FailureError {
  return new FailureError({ kind: 'changedSince', message, nextStep: AGAIN });
}

async function compare(
  client: EtcdClient,
  chunk: readonly KeyValuePair[],
): Promise<{ revision: number; keys: Compared[] }> {
  const pairs = chunk.map(({ key, value }) => ({
    name: key,
    key: keyTextToBytes(key),
    value: Buffer.from(value, 'base64'),
  }));
  const reads = pairs.map(
    ({ key }): RequestOp => ({ request: { $case: 'requestRange', value: RangeRequest.create({ key }) } }),
  );
  const { header, responses } = await client.txn({ compare: [], success: reads, failure: [] });
  const keys = pairs.map((pair, at): Compared => {
    const { response } = responses[at] ?? {};
    const found: KeyValue | undefined = response?.$case === 'responseRange' ? response.value.kvs[0] : undefined;
    if (found === undefined) return { ...pair, modRevision: 0, state: 'missing' };
    return {
      ...pair,
      modRevision: Number(found.modRevision),
      state: pair.value.equals(found.value) ? 'same' : 'different',
    };
  });
  return { revision: Number(header?.revision), keys };
}

function talliesOf(keys: readonly Compared[]): KeyImportCounts {
  const tallies = { ...emptyImportCounts };
  for (const { state } of keys) tallies[state] += 1;
  return tallies;
}

function chunksOf(pairs: readonly KeyValuePair[]): Chunk[] {
  const chunks: Chunk[] = [];
  let bytes = 0;
  for (const pair of pairs) {
    // The key counts twice, because the comparison contains it too. The remainder allows for message overhead.
    const size = 2 * Buffer.byteLength(pair.key) + pair.value.length + 64;
    const last = chunks.at(-1);
    const fits =
      last !== undefined && last.pairs.length < KEYS_PER_TRANSACTION && bytes + size <= BYTES_PER_TRANSACTION;
    if (fits) last.pairs.push(pair);
    else chunks.push({ pairs: [pair], sent: null });
    bytes = (fits ? bytes : 0) + size;
  }
  return chunks;
}
