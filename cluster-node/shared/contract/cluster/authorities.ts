/** The CAs with which a node verifies an alert receiver or a backup destination. The duties name such fields `ca`. */
import * as z from 'zod';

/** PEM text. The limit allows for PEM being larger than the largest DER certificate file. */
export const caBundleSchema = z.string().max(400_000);

/** Earlier releases ignore the whole file of duties if a `ca` is longer. */
const RELEASED_CHARACTERS = 65_536;

const holderSchema = z.looseObject({ ca: z.string(), moreCa: z.string().default('') });

/** For `JSON.stringify`: moves the certificates that do not fit into `moreCa`. */
export function caBundleJsonReplacer(_key: string, value: unknown): unknown {
  const { data } = holderSchema.safeParse(value);
  if (data === undefined || data.ca.length <= RELEASED_CHARACTERS) return value;
  const next = data.ca.lastIndexOf('-----BEGIN', RELEASED_CHARACTERS);
  const cut = next > 0 ? next : RELEASED_CHARACTERS;
  return { ...data, ca: data.ca.slice(0, cut), moreCa: data.ca.slice(cut) };
}

/** For `JSON.parse`: reverses `caBundleJsonReplacer`. */
export function caBundleJsonReviver(_key: string, value: unknown): unknown {
  const { data } = holderSchema.safeParse(value);
  return data?.moreCa ? { ...data, ca: data.ca + data.moreCa } : value;
}
