/**
 * The JSON file of exported keys, and the steps of an export and an import, for the console and the command line alike.
 * A key is in the form of `keyText`. A value is in `value` if it is text, and in `base64` otherwise.
 */
import * as z from 'zod';
import { MOST_REQUEST_BYTES } from '../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { leaseIdSchema, MOST_PAGE_BYTES } from '../../cluster-node/shared/contract/clients/inspection.ts';
import { formatBytes, formatTimeLeft } from '../../cluster-node/shared/contract/common/wording.ts';
import {
  type Comparison,
  type ExportPage,
  type ExportRequest,
  type ImportBatch,
  type Imported,
  type ImportQuestion,
  MOST_IMPORTED_AT_ONCE,
  type Pair,
  type Tallies,
} from './key-file.ts';
import { keyBytes, keyText } from './key-text.ts';
import { decodeText, encodingProblem } from './text-file.ts';
import { base64OfBytes, bytesOfBase64, textOf } from './value-text.ts';

export const MAX_KEY_FILE_BYTES = 256 * 2 ** 20;
const FORMAT = 'synod-keys';
/** Bytes of JSON in one call. A batch is larger only if its one key is. */
const BATCH_BYTES = 2 ** 20;
const EXAMPLES = 20;

/** The file cannot be imported. Nothing was changed. */
export class KeyFileError extends Error {
  override readonly name = 'KeyFileError';
  readonly kind = 'badKeysFile';
  readonly nextStep = 'Nothing was changed. Correct the file, or export the keys again.';
}

export interface ExportPart {
  readonly text: string;
  /** So far. */
  readonly keys: number;
  readonly revision: number;
  /** Such as "2,000 of 9,000 keys, 110 KiB/s, 50 s left". */
  readonly progress: string;
}

const LEAST_PAGE_BYTES = 64 * 1024;
/** Long beside the round trips that each page costs, and short enough to show progress. */
const PAGE_MS = 10_000;

/** The size of the next page, on a line that took this long for so many bytes. */
export function fittingPageBytes(bytes: number, tookMs: number): number {
  return Math.max(LEAST_PAGE_BYTES, Math.min(Math.round((bytes * PAGE_MS) / tookMs), MOST_PAGE_BYTES));
}

/** The file's text in parts. All keys are of one revision. */
export async function* exportParts(
  readPage: (request: ExportRequest) => Promise<ExportPage>,
  { cluster, ...request }: Omit<ExportRequest, 'from'> & { readonly cluster: string },
): AsyncGenerator<ExportPart> {
  const beganAtMs = performance.now();
  let pageBytes = 2 * LEAST_PAGE_BYTES;
  const read = async (place: Pick<ExportRequest, 'from' | 'revision'>) => {
    const askedAtMs = performance.now();
    const answer = await readPage({ ...request, ...place, pageBytes });
    pageBytes = fittingPageBytes(pageBytes, performance.now() - askedAtMs);
    return answer;
  };
  let page = await read({ revision: request.revision, from: null });
  const { revision, total } = page;
  const head = JSON.stringify({ format: FORMAT, version: 1, cluster, prefix: request.prefix, revision });
  let [keys, bytes] = [0, 0];
  const partOf = (text: string) => {
    bytes += text.length;
    const seconds = Math.max(1, performance.now() - beganAtMs) / 1000;
    return { text, keys, revision, progress: sayProgress({ keys, bytes, seconds }, total) };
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

function sayProgress({ keys, bytes, seconds }: Record<'keys' | 'bytes' | 'seconds', number>, total?: number): string {
  if (total === undefined) return `${keys.toLocaleString('en-US')} keys`;
  const done = `${keys.toLocaleString('en-US')} of ${total.toLocaleString('en-US')} keys`;
  if (keys === 0) return done;
  return `${done}, ${formatBytes(bytes / seconds)}/s, ${formatTimeLeft(((total - keys) * seconds) / keys)}`;
}

function lineOf({ key, value, lease }: Pair): string {
  const text = textOf(bytesOfBase64(value));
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

const fileSchema = z.object({
  format: z.literal(FORMAT),
  version: z.literal(1),
  keys: z.custom<unknown[]>(Array.isArray),
});
const entrySchema = z.strictObject({
  key: z.string().min(1),
  value: z.string().optional(),
  base64: z.base64().optional(),
  lease: leaseIdSchema.nullish(),
});

/** The entries of a file, which `previewImport` checks one by one. Throws KeyFileError. */
export function entriesIn(bytes: Uint8Array): readonly unknown[] {
  const text = decodeText(bytes);
  const problem = encodingProblem(text);
  if (problem !== null) throw new KeyFileError(`The file cannot be read: ${problem}.`);
  const file = fileSchema.safeParse(jsonIn(text));
  if (file.success) return file.data.keys;
  throw new KeyFileError(
    `The file is no export of keys: it needs "format": "${FORMAT}", "version": 1 and a list "keys".`,
  );
}

export function refuseLargeFile(bytes: number): void {
  if (bytes <= MAX_KEY_FILE_BYTES) return;
  const limit = formatBytes(MAX_KEY_FILE_BYTES);
  throw new KeyFileError(`The file has ${formatBytes(bytes)}, and the limit is ${limit}. Export smaller prefixes.`);
}

function jsonIn(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    // The parser's message quotes the text, which may be a secret.
    if (text.trim() === '') throw new KeyFileError('The file is empty.');
    const isWhole = /\]\s*,?\s*\}$/.test(text.trimEnd().slice(-100));
    const hint = isWhole ? 'Look for a missing or extra comma or quote, or a comment.' : 'It may be cut off.';
    throw new KeyFileError(`The file is not valid JSON. ${hint}`);
  }
}

function pairOf(entry: unknown, at: number): Pair {
  const wrong = (why: string) => new KeyFileError(`Entry ${at + 1} of "keys" is not valid: ${why}.`);
  const parsed = entrySchema.safeParse(entry);
  if (!parsed.success)
    throw wrong(parsed.error.issues.map(({ path, message }) => [...path, message].join(': ')).join('; '));
  const { key, value, base64, lease = null } = parsed.data;
  const bytes = keyBytes(key);
  if (bytes === null) throw wrong(String.raw`in a key, write a backslash as \\ and a byte as \x with two hex digits`);
  if ((value === undefined) === (base64 === undefined)) throw wrong('it needs either "value" or "base64"');
  if (/\p{Surrogate}/u.test(`${key} ${value}`)) throw wrong('it has half a character');
  const encoded = base64 ?? base64OfBytes(new TextEncoder().encode(value));
  const valueBytes = Math.floor((encoded.replace(/=+$/, '').length * 3) / 4);
  if (bytes.length + valueBytes > MOST_REQUEST_BYTES)
    throw wrong(`a node accepts ${formatBytes(MOST_REQUEST_BYTES)} at most`);
  return { key: keyText(bytes), value: encoded, lease };
}

type Batch = Pick<ImportBatch, 'pairs' | 'existed'>;

export interface ImportPlan extends Omit<Comparison, 'existed'> {
  readonly batches: readonly Batch[];
  readonly total: number;
  /** Keys that had a lease, whether they are left out or not. */
  readonly leased: number;
}

/** Checks the whole file and compares it with the cluster. Throws KeyFileError, and what `compare` throws. */
export async function previewImport(
  compare: (question: ImportQuestion) => Promise<Comparison>,
  asked: { readonly clusterId: string; readonly entries: readonly unknown[]; readonly withLeased: boolean },
): Promise<ImportPlan> {
  const seen = new Set<string>();
  const batches: Batch[] = [];
  const sum = { revision: 0, tallies: noTallies, missing: [] as string[], different: [] as string[] };
  let [pairs, bytes, leased]: [Pair[], number, number] = [[], 0, 0];
  const endBatch = async () => {
    const found = await compare({ clusterId: asked.clusterId, pairs });
    sum.revision ||= found.revision;
    sum.tallies = addTallies(sum.tallies, found.tallies);
    for (const list of ['missing', 'different'] as const) sum[list] = [...sum[list], ...found[list]].slice(0, EXAMPLES);
    batches.push({ pairs, existed: found.existed });
    [pairs, bytes] = [[], 0];
  };
  for (const [at, entry] of asked.entries.entries()) {
    const pair = pairOf(entry, at);
    if (seen.has(pair.key)) throw new KeyFileError(`The key ${pair.key} is in the file twice.`);
    seen.add(pair.key);
    if (pair.lease !== null) leased += 1;
    if (pair.lease !== null && !asked.withLeased) continue;
    const size = 3 * pair.key.length + pair.value.length;
    if (pairs.length === MOST_IMPORTED_AT_ONCE || (pairs.length > 0 && bytes + size > BATCH_BYTES)) await endBatch();
    pairs.push(pair);
    bytes += size;
  }
  if (pairs.length > 0) await endBatch();
  return { ...sum, batches, total: keysIn(sum.tallies), leased };
}

/** Writes batch after batch. Whoever stops asking stops the import between two of them. */
export async function* runImport(
  write: (batch: ImportBatch) => Promise<Imported>,
  plan: ImportPlan,
  { overwrite, ...about }: Pick<ImportBatch, 'clusterId' | 'fileName' | 'why'> & { readonly overwrite: boolean },
): AsyncGenerator<Imported> {
  let last: Imported | null = null;
  const overwriteUpTo = overwrite ? plan.revision : null;
  for (const batch of plan.batches) {
    const before: Tallies = last?.tallies ?? noTallies;
    last = await write({
      ...about,
      ...batch,
      total: plan.total,
      overwriteUpTo,
      before,
      importId: last?.importId ?? null,
    });
    yield last;
  }
}

export const noTallies: Tallies = { missing: 0, same: 0, different: 0 };
export const keysIn = ({ missing, same, different }: Tallies): number => missing + same + different;

export function addTallies(a: Tallies, b: Tallies): Tallies {
  return { missing: a.missing + b.missing, same: a.same + b.same, different: a.different + b.different };
}
