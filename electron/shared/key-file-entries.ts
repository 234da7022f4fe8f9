/** One key of a file, as Synod, etcdctl and Consul write it. */
import * as z from 'zod';
import { formatLeaseId, leaseIdSchema } from '../../cluster-node/shared/contract/clients/inspection.ts';
import { MAX_REQUEST_BYTES } from '../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { formatBytes } from '../../cluster-node/shared/contract/common/wording.ts';
import type { KeyValuePair } from '../contract/keys/key-file.ts';
import { isPlainKey, keyBytes, keyText } from '../contract/basics/key-text.ts';
import { MAX_KEY_TEXT_BYTES } from '../contract/keys/kv.ts';
import { base64OfBytes, bytesOfBase64 } from './value-text.ts';

/** Throws with the entry's place. */
type Refuse = (why: string) => never;
/** A plain key stays text, because converting it to bytes and back takes longer than all other checks of an entry. */
type EntryKey = string | Uint8Array;
type EntryFormat = (entry: unknown, refuse: Refuse) => Omit<KeyValuePair, 'key'> & { readonly key: EntryKey };

const encoder = new TextEncoder();
const base64OfText = (text: string) => (/\P{ASCII}/u.test(text) ? base64OfBytes(encoder.encode(text)) : btoa(text));
const base64Schema = z.base64('it is not base64');

const ownSchema = z.strictObject({
  key: z.string().min(1),
  value: z.string('a value is text, so put it in double quotes, even if it is a number or JSON').optional(),
  base64: base64Schema.optional(),
  lease: leaseIdSchema.nullish(),
});
const etcdSchema = z.object({
  key: base64Schema.min(1),
  value: base64Schema.optional(),
  /** The JSON gateway writes it as text. */
  lease: z.union([z.number(), z.string().regex(/^-?\d{1,19}$/)]).optional(),
});
const revisionSchema = z.object({
  mod_revision: z.coerce.number('only the files of etcdctl say when a key was changed'),
});
const consulSchema = z.object({
  // Without this mark, a handwritten list whose values happen to be valid base64 would be decoded.
  flags: z.number('a list of keys must come from "consul kv export", which writes this number'),
  key: z.string().min(1),
  value: base64Schema.nullable(),
});

function parsed<T>(schema: z.ZodType<T>, entry: unknown, refuse: Refuse): T {
  const { data, error } = schema.safeParse(entry);
  return error ? refuse(error.issues.map(({ path, message }) => [...path, message].join(': ')).join('; ')) : data;
}

export const modRevisionOf = (entry: unknown, refuse: Refuse) => parsed(revisionSchema, entry, refuse).mod_revision;

function checkUnicode(text: string, refuse: Refuse): void {
  if (!text.isWellFormed()) refuse('it contains an unpaired Unicode surrogate');
}

/** `keys` and `kvs` are the names of the lists in the files of Synod and etcdctl. */
export const keyEntryFormats = {
  keys: (entry, refuse) => {
    const { key, value, base64, lease = null } = parsed(ownSchema, entry, refuse);
    const bytes = isPlainKey(key) ? key : keyBytes(key);
    if (bytes === null)
      return refuse(String.raw`in a key, write a backslash as \\ and a byte as \x with two hex digits`);
    if ((value === undefined) === (base64 === undefined)) refuse('it needs either "value" or "base64"');
    for (const text of [key, value ?? '']) checkUnicode(text, refuse);
    return { key: bytes, value: base64 ?? base64OfText(value ?? ''), lease };
  },
  kvs: (entry, refuse) => {
    const { key, value = '', lease = 0 } = parsed(etcdSchema, entry, refuse);
    // JSON.parse rounds the ID, which does no harm: an import only asks whether a key had a lease.
    const id = Math.trunc(Number(lease));
    const text = atob(key);
    return {
      key: isPlainKey(text) ? text : bytesOfBase64(key),
      value,
      lease: id === 0 ? null : formatLeaseId(BigInt(id)),
    };
  },
  consul: (entry, refuse) => {
    const { key, value } = parsed(consulSchema, entry, refuse);
    checkUnicode(key, refuse);
    return { key: isPlainKey(key) ? key : encoder.encode(key), value: value ?? '', lease: null };
  },
} satisfies Record<string, EntryFormat>;

export function keyPairOf(entry: unknown, format: EntryFormat, refuse: Refuse): KeyValuePair {
  const { key, value, lease } = format(entry, refuse);
  const valueBytes = (value.length * 3) / 4 - Number(value.endsWith('=')) - Number(value.endsWith('=='));
  if (key.length + valueBytes > MAX_REQUEST_BYTES) refuse(`a node accepts at most ${formatBytes(MAX_REQUEST_BYTES)}`);
  return { key: typeof key === 'string' ? key : keyText(key), value, lease };
}

/** Whether the commands and the console refuse this key, in the form of `keyText`. */
export function isKeyTooLongToName(text: string): boolean {
  return 3 * text.length > MAX_KEY_TEXT_BYTES && encoder.encode(text).length > MAX_KEY_TEXT_BYTES;
}
