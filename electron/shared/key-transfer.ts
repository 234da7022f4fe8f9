/**
 * The JSON file of exported keys, and the steps of an export and an import, for the console and the command line alike.
 * A key is in the form of `keyText`. A value is in `value` if it is text, and in `base64` otherwise.
 */
import { MAX_INSPECTION_PAGE_BYTES } from '../../cluster-node/shared/contract/clients/inspection.ts';
import { formatBytes, formatTimeLeft, pluralize } from '../../cluster-node/shared/contract/common/wording.ts';
import {
  type KeyImportPreview,
  type KeyExportPage,
  type KeyExportRequest,
  type KeyImportBatch,
  type KeyImportResult,
  type KeyImportPreviewRequest,
  MAX_IMPORT_BATCH_KEYS,
  type KeyValuePair,
  type KeyImportCounts,
} from '../contract/keys/key-file.ts';
import { hash53, KEY_FILE_FORMAT, KeyFileError, readKeyFilePairs, type ValidatedKeyFile } from './key-file-reader.ts';
import { bytesOfBase64, decodeIfText } from './value-text.ts';

/** Bytes of JSON in one call. A batch is larger only if its one key is. */
const BATCH_BYTES = 2 ** 20;
const EXAMPLES = 20;

export interface KeyExportChunk {
  readonly text: string;
  /** The number of keys exported so far. */
  readonly keys: number;
  readonly revision: number;
  /** Such as "2,000 of 9,000 keys, 110 KiB/s, 50 s left". */
  readonly progress: string;
}

const MIN_PAGE_BYTES = 64 * 1024;
/** Time per page: long compared with the round trips that each page costs, and short enough to show progress. */
const PAGE_MS = 10_000;

/** The size of the next page, given that `bytes` took `tookMs` to transfer. */
export function nextTransferPageBytes(bytes: number, tookMs: number): number {
  return Math.max(MIN_PAGE_BYTES, Math.min(Math.round((bytes * PAGE_MS) / tookMs), MAX_INSPECTION_PAGE_BYTES));
}

/** The file's text in parts. All keys are of one revision. */
export async function* exportKeyChunks(
  readPage: (request: KeyExportRequest) => Promise<KeyExportPage>,
  { cluster, ...request }: Omit<KeyExportRequest, 'from'> & { readonly cluster: string },
): AsyncGenerator<KeyExportChunk> {
  const beganAtMs = performance.now();
  let pageBytes = 2 * MIN_PAGE_BYTES;
  const read = async (place: Pick<KeyExportRequest, 'from' | 'revision'>) => {
    const askedAtMs = performance.now();
    const answer = await readPage({ ...request, ...place, pageBytes });
    pageBytes = nextTransferPageBytes(pageBytes, performance.now() - askedAtMs);
    return answer;
  };
  let page = await read({ revision: request.revision, from: null });
  const { revision, total } = page;
  const head = JSON.stringify({ format: KEY_FILE_FORMAT, version: 1, cluster, prefix: request.prefix, revision });
  let [keys, bytes] = [0, 0];
  const partOf = (text: string) => {
    bytes += text.length;
    const seconds = Math.max(1, performance.now() - beganAtMs) / 1000;
    return { text, keys, revision, progress: describeProgress({ keys, bytes, seconds }, total) };
  };
  yield partOf(`${plain(head).slice(0, -1)},"keys":[`);
  for (;;) {
    const lines = page.pairs.map((pair, at) => `${keys + at === 0 ? '' : ','}\n${lineOf(pair)}`);
    keys += lines.length;
    yield partOf(lines.join(''));
    if (page.next === null) break;
    page = await read({ revision, from: page.next });
  }
  yield partOf('\n]}\n');
}

function describeProgress(
  { keys, bytes, seconds }: Record<'keys' | 'bytes' | 'seconds', number>,
  total?: number,
): string {
  if (total === undefined) return `${keys.toLocaleString('en-US')} keys`;
  const done = `${keys.toLocaleString('en-US')} of ${total.toLocaleString('en-US')} keys`;
  if (keys === 0) return done;
  return `${done}, ${formatBytes(bytes / seconds)}/s, ${formatTimeLeft(((total - keys) * seconds) / keys)}`;
}

function lineOf({ key, value, lease }: KeyValuePair): string {
  const text = decodeIfText(bytesOfBase64(value));
  return plain(
    JSON.stringify({ key, ...(text === null ? { base64: value } : { value: text }), ...(lease && { lease }) }),
  );
}

/** Escapes the characters that `decodeText` or an editor would take for a mark or a line end. */
function plain(json: string): string {
  return json.replace(/[\u007f-\u009f\u2028\u2029\ufeff\ufffd]/g, (one) => {
    return `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
}

interface ImportSource {
  readonly file: ValidatedKeyFile;
  readonly withLeased: boolean;
}

/** Holds no values: the import reads the file again. */
export interface KeyImportPlan extends Omit<KeyImportPreview, 'existed'>, ImportSource {
  readonly batches: readonly { readonly checksum: number; readonly existed: Uint8Array }[];
  readonly total: number;
  /** Keys that had a lease, whether they are left out or not. */
  readonly leased: number;
}

/** Compares the file with the cluster. Throws KeyFileError, and what `compare` throws. */
export async function previewKeyImport(
  compare: (question: KeyImportPreviewRequest) => Promise<KeyImportPreview>,
  { clusterId, ...source }: ImportSource & { readonly clusterId: string },
): Promise<KeyImportPlan> {
  const batches = [];
  const sum = { revision: 0, tallies: emptyImportCounts, missing: [] as string[], different: [] as string[] };
  for await (const pairs of batchesOf(source)) {
    const found = await compare({ clusterId, pairs });
    sum.revision ||= found.revision;
    sum.tallies = addImportCounts(sum.tallies, found.tallies);
    for (const list of ['missing', 'different'] as const) sum[list] = [...sum[list], ...found[list]].slice(0, EXAMPLES);
    batches.push({ checksum: checksumOf(pairs), existed: Uint8Array.from(found.existed, Number) });
  }
  return { ...sum, ...source, batches, total: totalKeyCount(sum.tallies), leased: source.file.leased };
}

/** Why this import must not overwrite the values that differ. null: it may. */
export function overwriteRefusalOf({ file, tallies }: KeyImportPlan): string | null {
  if (!file.mayLackValues || tallies.different === 0) return null;
  return `Overwriting would erase the value of ${pluralize(tallies.different, 'key')}, because the file has no values. Export the keys again without --keys-only, or import without overwriting.`;
}

async function* batchesOf({ file, withLeased }: ImportSource): AsyncGenerator<KeyValuePair[], void> {
  let [pairs, bytes]: [KeyValuePair[], number] = [[], 0];
  for await (const block of readKeyFilePairs(file.source))
    for (const pair of block) {
      if (pair.lease !== null && !withLeased) continue;
      const size = 3 * pair.key.length + pair.value.length;
      if (pairs.length === MAX_IMPORT_BATCH_KEYS || (pairs.length > 0 && bytes + size > BATCH_BYTES)) {
        yield pairs;
        [pairs, bytes] = [[], 0];
      }
      pairs.push(pair);
      bytes += size;
    }
  if (pairs.length > 0) yield pairs;
}

const checksumOf = (pairs: readonly KeyValuePair[]) => hash53(JSON.stringify(pairs));

/** Writes the batches in order. A caller that stops iterating stops the import between two batches. */
export async function* runKeyImport(
  write: (batch: KeyImportBatch) => Promise<KeyImportResult>,
  plan: KeyImportPlan,
  { overwrite, ...about }: Pick<KeyImportBatch, 'clusterId' | 'fileName' | 'why'> & { readonly overwrite: boolean },
): AsyncGenerator<KeyImportResult> {
  const refusal = overwrite ? overwriteRefusalOf(plan) : null;
  if (refusal !== null) throw new KeyFileError(refusal, 'Nothing was changed.');
  let last: KeyImportResult | null = null;
  const overwriteUpTo = overwrite ? plan.revision : null;
  const batches = batchesOf(plan);
  for (const { checksum, existed } of plan.batches) {
    const pairs = (await batches.next().catch(() => null))?.value;
    if (pairs === undefined || checksumOf(pairs) !== checksum)
      throw new KeyFileError(
        `The file has changed or become unreadable since the preview. ${last?.outcome ?? 'Nothing was changed.'}`,
        'Import the file again. The preview shows what is left to write.',
      );
    const before: KeyImportCounts = last?.tallies ?? emptyImportCounts;
    last = await write({
      ...about,
      pairs,
      existed: Array.from(existed, Boolean),
      total: plan.total,
      overwriteUpTo,
      before,
      importId: last?.importId ?? null,
    });
    yield last;
  }
}

export const emptyImportCounts: KeyImportCounts = { missing: 0, same: 0, different: 0 };
export const totalKeyCount = ({ missing, same, different }: KeyImportCounts): number => missing + same + different;

export function addImportCounts(a: KeyImportCounts, b: KeyImportCounts): KeyImportCounts {
  return { missing: a.missing + b.missing, same: a.same + b.same, different: a.different + b.different };
}
