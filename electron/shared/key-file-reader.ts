/** Reads and validates a file of keys from Synod, etcdctl or Consul as a stream. */
import { MAX_REQUEST_BYTES } from '../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { formatDistinctByteSizes, pluralize } from '../../cluster-node/shared/contract/common/wording.ts';
import type { KeyValuePair } from '../contract/keys/key-file.ts';
import { MAX_KEY_TEXT_BYTES } from '../contract/keys/kv.ts';
import { decodeTextChunks, encodingProblem, type FileSource } from '../contract/basics/text-file.ts';
import { JsonError, JsonReader } from './json-reader.ts';
import { isKeyTooLongToName, keyEntryFormats, keyPairOf, modRevisionOf } from './key-file-entries.ts';

export const KEY_FILE_FORMAT = 'synod-keys';
export const MAX_KEY_FILE_BYTES = 256 * 2 ** 20;
/** Reading a larger file takes seconds, so its end is checked first. */
const LARGE_FILE_BYTES = 32 * 2 ** 20;
/** JSON takes up to six characters for a byte. */
const MAX_ENTRY_LENGTH = 6 * MAX_REQUEST_BYTES + 1024;
const MIN_ENTRY_BYTES = '{"key":"aw=="}'.length;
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

/** What is known about a file once it has been read to its end. */
interface KeyFileFindings {
  warnings: string[];
  /** The file is from etcdctl and all its values are empty, which cannot be told from an export without values. */
  mayLackValues: boolean;
}

interface KeyFileSource extends FileSource {
  /** Leaves out the keys that were not changed after this revision. Only the files of etcdctl have revisions. */
  readonly changedAfter?: number | undefined;
}

export interface ValidatedKeyFile extends Readonly<KeyFileFindings> {
  readonly source: KeyFileSource;
  /** The number of keys that had a lease. */
  readonly leased: number;
}

/** Reads the whole file, and keeps eight bytes per key to find duplicates. Throws KeyFileError. */
export async function validateKeyFile(source: KeyFileSource): Promise<ValidatedKeyFile> {
  if (source.size > MAX_KEY_FILE_BYTES) {
    const [size, limit] = formatDistinctByteSizes(source.size, MAX_KEY_FILE_BYTES);
    throw new KeyFileError(`The file is ${size}, and the limit is ${limit}. Export smaller prefixes.`);
  }
  const readEnd = async () => new TextDecoder().decode(await source.read(source.size - 4096, 4096));
  if (source.size > LARGE_FILE_BYTES && !/[\]}][\s\0]*$/.test(await readEnd()))
    throw new KeyFileError(`The file does not end like JSON. ${HINTS.cutOff}`);
  const fingerprints = new Float64Array(Math.ceil(source.size / MIN_ENTRY_BYTES));
  let [count, leased] = [0, 0];
  const findings: KeyFileFindings = { warnings: [], mayLackValues: false };
  for await (const pairs of readKeyFilePairs(source, findings))
    for (const { key, lease } of pairs) {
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
  return { source, leased, ...findings };
}

async function refuseDuplicates(source: KeyFileSource, suspects: ReadonlySet<number>): Promise<void> {
  const seen = new Set<string>();
  for await (const pairs of readKeyFilePairs(source))
    for (const { key } of pairs) {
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

const HINTS: Record<Exclude<JsonError['kind'], 'tooManyParts'>, string> = {
  syntax: 'Check that line and the end of the previous line for a missing or extra comma or quote, or a comment.',
  cutOff: 'The file may be truncated.',
  tooLarge: 'The value there is too large or too deeply nested, or it is never closed.',
};

const notAnExport = () =>
  new KeyFileError(
    `The file is not a key export: it needs "format": "${KEY_FILE_FORMAT}", "version": 1 and one "keys" list, or must be the output of "etcdctl get -w json" or "consul kv export".`,
  );

/** Yields the pairs of one block at a time, and fills in `findings` at the end. Throws KeyFileError. */
export async function* readKeyFilePairs(
  source: KeyFileSource,
  findings: KeyFileFindings = { warnings: [], mayLackValues: false },
): AsyncGenerator<KeyValuePair[], void> {
  const json = new JsonReader(readableBlocks(source), MAX_ENTRY_LENGTH);
  /** The members of the outer object that tell the format. A list is represented by its length. */
  const members = new Map<unknown, unknown>();
  let [entry, others, longKeys, hasValues, isInList] = [0, 0, 0, false, false];
  try {
    const first = await json.peek();
    if (first === undefined) throw new KeyFileError('The file is empty.');
    const isList = first === '[';
    for (let hasMember = isList || (await json.enter('{')); hasMember; hasMember = !isList && (await json.next('}'))) {
      const name = isList ? 'consul' : await json.name(MAX_MEMBER_LENGTH);
      const format = isList ? keyEntryFormats.consul : name === 'keys' || name === 'kvs' ? keyEntryFormats[name] : null;
      if (format === null) {
        if (++others > MAX_OTHER_MEMBERS) throw notAnExport();
        const value = await json.value(MAX_MEMBER_LENGTH);
        members.set(TELLING_MEMBERS.has(name) ? name : OTHER_MEMBER, value);
        continue;
      }
      if (members.has('keys') || members.has('kvs') || ((await json.peek()) ?? '[') !== '[') throw notAnExport();
      let itemsRead = 0;
      const refuse = (why: string) => {
        const place = `${isList ? '' : ` of "${String(name)}"`}, on line ${json.lineOfItem(itemsRead)}`;
        throw new KeyFileError(`Entry ${entry}${place}, is not valid: ${why}.`);
      };
      isInList = true;
      for (let hasEntry = await json.enter('['); hasEntry; hasEntry = await json.next(']')) {
        const pairs: KeyValuePair[] = [];
        itemsRead = 0;
        for (const item of await json.items()) {
          entry++;
          const pair = keyPairOf(item, format, refuse);
          if (isKeyTooLongToName(pair.key)) {
            // Synod must read back whatever it has exported.
            if (name !== 'keys') refuse('its key is too long for Synod to read or delete it afterwards');
            longKeys++;
          }
          hasValues ||= pair.value !== '';
          if (source.changedAfter === undefined || modRevisionOf(item, refuse) > source.changedAfter) pairs.push(pair);
          itemsRead++;
        }
        yield pairs;
      }
      isInList = false;
      members.set(name, entry);
    }
    await json.end();
    const { warnings } = findings;
    if (!isList) warnings.push(...checkMembers(members));
    findings.mayLackValues = members.has('kvs') && entry > 0 && !hasValues;
    if (findings.mayLackValues) warnings.push('All values in the file are empty, as after "etcdctl get --keys-only".');
    if (longKeys > 0)
      warnings.push(
        `The file has ${pluralize(longKeys, 'very long key')}, which only an etcd client can read or delete afterwards.`,
      );
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
    // No part of an export is that large, except for the value of a key.
    if (error.kind === 'tooManyParts' || (error.kind === 'tooLarge' && !isInList)) throw notAnExport();
    throw new KeyFileError(`The file is not valid JSON at line ${error.line}. ${HINTS[error.kind]}`);
  }
}

/** An export has only a few members besides its list. */
const MAX_OTHER_MEMBERS = 12;
/** The longest of them is the prefix, which is a key. */
const MAX_MEMBER_LENGTH = 6 * MAX_KEY_TEXT_BYTES + 1024;
const TELLING_MEMBERS: ReadonlySet<unknown> = new Set(['format', 'version', 'header', 'count', 'more']);
const OTHER_MEMBER = Symbol('other');

/** Returns warnings. */
function checkMembers(members: ReadonlyMap<unknown, unknown>): string[] {
  if (members.has('keys') && members.get('format') === KEY_FILE_FORMAT && members.get('version') === 1) return [];
  // etcdctl omits all that is empty or zero, and the output of its other commands has a header too.
  const foundNothing = members.has('header') && !members.has(OTHER_MEMBER);
  if (members.has('keys') || !(members.has('kvs') || foundNothing)) throw notAnExport();
  const [listed, count] = [Number(members.get('kvs') ?? 0), Number(members.get('count') ?? 0)];
  if (members.get('more') === true || (listed === 0 && count > 0))
    throw new KeyFileError(
      `The file has only ${listed} of ${count} keys.`,
      `Nothing was changed. Run "etcdctl get" again without --limit and --count-only.${listed === 0 ? ' If you filtered by revision, no key matched.' : ''}`,
    );
  // etcd counts the keys before it filters them.
  return count > listed ? [`The file has ${listed} of ${count} keys, as after a filter by revision.`] : [];
}

async function* readableBlocks(source: FileSource): AsyncGenerator<string, void> {
  for await (const text of decodeTextChunks(source)) {
    const problem = encodingProblem(text);
    if (problem !== null) throw new KeyFileError(`The file cannot be read: ${problem}.`);
    yield text;
  }
}
