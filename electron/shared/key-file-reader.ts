/** Reads and validates a file of exported keys as a stream. */
import * as z from 'zod';
import { leaseIdSchema } from '../../cluster-node/shared/contract/clients/inspection.ts';
import { MAX_REQUEST_BYTES } from '../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { formatBytes, formatDistinctByteSizes } from '../../cluster-node/shared/contract/common/wording.ts';
import type { KeyValuePair } from '../contract/key-file.ts';
import { keyBytes, keyText } from '../contract/key-text.ts';
import { decodeTextChunks, encodingProblem, type FileSource } from '../contract/text-file.ts';
import { JsonError, JsonReader } from './json-reader.ts';
import { base64OfBytes } from './value-text.ts';

export const KEY_FILE_FORMAT = 'synod-keys';
export const MAX_KEY_FILE_BYTES = 256 * 2 ** 20;
/** JSON takes up to six characters for a byte. */
const MAX_ENTRY_LENGTH = 6 * MAX_REQUEST_BYTES + 1024;
const MIN_ENTRY_BYTES = '{"key":"k","value":""}'.length;
/** Check at most this many repeated fingerprints. Nearly all of that many come from duplicate keys, not hash collisions. */
const MAX_SUSPECTS = 20;

export class KeyFileError extends Error {
  override readonly name = 'KeyFileError';
  readonly kind = 'badKeysFile';
  readonly nextStep: string;

  constructor(message: string, nextStep = 'Nothing was changed. Correct the file, or export the keys again.') {
    super(message);
    this.nextStep = nextStep;
  }
}

export interface ValidatedKeyFile {
  readonly source: FileSource;
  /** The number of keys that had a lease. */
  readonly leased: number;
}

/** Reads the whole file, and keeps eight bytes per key to find duplicates. Throws KeyFileError. */
export async function validateKeyFile(source: FileSource): Promise<ValidatedKeyFile> {
  if (source.size > MAX_KEY_FILE_BYTES) {
    const [size, limit] = formatDistinctByteSizes(source.size, MAX_KEY_FILE_BYTES);
    throw new KeyFileError(`The file is ${size}, and the limit is ${limit}. Export smaller prefixes.`);
  }
  const fingerprints = new Float64Array(Math.ceil(source.size / MIN_ENTRY_BYTES));
  let [count, leased] = [0, 0];
  for await (const { key, lease } of readKeyFilePairs(source)) {
    fingerprints[count++] = hash53(key);
    if (lease !== null) leased++;
  }
  const suspects = new Set<number>();
  let previous = -1;
  for (const value of fingerprints.subarray(0, count).sort()) {
    if (value === previous && suspects.size < MAX_SUSPECTS) suspects.add(value);
    previous = value;
  }
  if (suspects.size > 0) await refuseDuplicates(source, suspects);
  return { source, leased };
}

async function refuseDuplicates(source: FileSource, suspects: ReadonlySet<number>): Promise<void> {
  const seen = new Set<string>();
  for await (const { key } of readKeyFilePairs(source)) {
    if (seen.has(key)) throw new KeyFileError(`The key ${key} appears twice in the file.`);
    if (suspects.has(hash53(key))) seen.add(key);
  }
}

/** A 53-bit hash. It detects accidents, not forgery. */
export function hash53(text: string): number {
  let [low, high] = [1, 2];
  for (let at = 0; at < text.length; at++) {
    low = Math.imul(low ^ (low >>> 15) ^ text.charCodeAt(at), 0x9e3779b1);
    high = Math.imul(high ^ (high >>> 13) ^ low, 0x85ebca6b);
  }
  return (high >>> 11) * 2 ** 32 + (low >>> 0);
}

const HINTS: Record<JsonError['kind'], string> = {
  syntax: 'Check that line and the end of the previous line for a missing or extra comma or quote, or a comment.',
  cutOff: 'The file may be truncated.',
  tooLarge: 'The value there is too large or too deeply nested, or it is never closed.',
};

/** Throws KeyFileError. */
export async function* readKeyFilePairs(source: FileSource): AsyncGenerator<KeyValuePair, void> {
  const json = new JsonReader(readableBlocks(source), MAX_ENTRY_LENGTH);
  const missing = new Map<unknown, unknown>(Object.entries({ format: KEY_FILE_FORMAT, version: 1, keys: [] }));
  const notAnExport = new KeyFileError(
    `The file is not a key export: it needs "format": "${KEY_FILE_FORMAT}", "version": 1 and one "keys" list.`,
  );
  try {
    if ((await json.peek()) === undefined) throw new KeyFileError('The file is empty.');
    if ((await json.peek()) === '[') throw notAnExport;
    for (let hasMember = await json.enter('{'); hasMember; hasMember = await json.next('}')) {
      const name = await json.name();
      if (name === 'keys') {
        if (!missing.has(name) || ((await json.peek()) ?? '[') !== '[') throw notAnExport;
        for (let entry = 1, hasEntry = await json.enter('['); hasEntry; entry++, hasEntry = await json.next(']'))
          yield pairOf(await json.value(), () => `Entry ${entry} of "keys", on line ${json.line},`);
      } else if ((await json.value()) !== missing.get(name) && missing.has(name)) throw notAnExport;
      missing.delete(name);
    }
    await json.end();
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
    throw new KeyFileError(`The file is not valid JSON at line ${error.line}. ${HINTS[error.kind]}`);
  }
  if (missing.size > 0) throw notAnExport;
}

async function* readableBlocks(source: FileSource): AsyncGenerator<string, void> {
  for await (const text of decodeTextChunks(source)) {
    const problem = encodingProblem(text);
    if (problem !== null) throw new KeyFileError(`The file cannot be read: ${problem}.`);
    yield text;
  }
}

const entrySchema = z.strictObject({
  key: z.string().min(1),
  value: z.string().optional(),
  base64: z.base64().optional(),
  lease: leaseIdSchema.nullish(),
});

function pairOf(entry: unknown, place: () => string): KeyValuePair {
  const wrong = (why: string) => new KeyFileError(`${place()} is not valid: ${why}.`);
  const parsed = entrySchema.safeParse(entry);
  if (!parsed.success)
    throw wrong(parsed.error.issues.map(({ path, message }) => [...path, message].join(': ')).join('; '));
  const { key, value, base64, lease = null } = parsed.data;
  const bytes = keyBytes(key);
  if (bytes === null) throw wrong(String.raw`in a key, write a backslash as \\ and a byte as \x with two hex digits`);
  if ((value === undefined) === (base64 === undefined)) throw wrong('it needs either "value" or "base64"');
  if (/\p{Surrogate}/u.test(`${key} ${value}`)) throw wrong('it contains an unpaired Unicode surrogate');
  const encoded = base64 ?? base64OfBytes(new TextEncoder().encode(value));
  const valueBytes = Math.floor((encoded.replace(/=+$/, '').length * 3) / 4);
  if (bytes.length + valueBytes > MAX_REQUEST_BYTES)
    throw wrong(`a node accepts at most ${formatBytes(MAX_REQUEST_BYTES)}`);
  return { key: keyText(bytes), value: encoded, lease };
}
