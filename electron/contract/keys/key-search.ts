/** Queries for which a node scans all keys of a prefix. */
import * as z from 'zod';
import { MAX_LISTED_KEY_VALUE_BYTES } from '../../../cluster-node/shared/contract/clients/inspection.ts';
import { call, fromHosts } from '../model/call.ts';
import { keyBytes } from '../basics/key-text.ts';
import { keyPrefixSchema, kvReadRequestSchema, kvReadResultSchema, revisionSchema } from './kv.ts';

/** Written like a key. Letters match in either case. */
export const keySearchTextSchema = keyPrefixSchema.refine(
  (text) => (keyBytes(text)?.length ?? 0) <= MAX_LISTED_KEY_VALUE_BYTES,
  'the search text can be at most 2,048 bytes long',
);
/** The previous response's `next`. It is not a key in the form of `keyText`. null: from the beginning. */
export const keyCursorSchema = z.base64().nullable();

const keySearchSchema = kvReadRequestSchema.extend({
  prefix: keyPrefixSchema,
  text: keySearchTextSchema,
  /** The text may also be in the value. */
  inValues: z.boolean(),
  /** Only deleted keys whose last value is still in the history. */
  deleted: z.boolean(),
  from: keyCursorSchema,
  limit: z.number().int().min(1).max(10_000),
});
export type KeySearch = z.infer<typeof keySearchSchema>;

const keysFoundSchema = kvReadResultSchema.extend({
  /** Sorted. For a deleted key, `version` is 0 and `modRevision` is the revision of its deletion. */
  found: z.array(z.object({ key: z.string(), modRevision: revisionSchema, version: z.number().int() })),
  /** The number of keys scanned for this response. */
  looked: z.number().int(),
  next: keyCursorSchema,
});
export type KeySearchResult = z.infer<typeof keysFoundSchema>;

const sizesRequestSchema = kvReadRequestSchema.extend({ prefix: keyPrefixSchema, delimiter: z.string().min(1).max(8) });
export type KeySizesRequest = z.infer<typeof sizesRequestSchema>;

/** Bytes of keys and values, without history. */
const sizeSchema = z.object({ keys: z.number().int(), bytes: z.number().int() });
export type KeySize = z.infer<typeof sizeSchema>;
const keySizesSchema = kvReadResultSchema.extend({
  total: sizeSchema,
  /** The largest folders directly below the prefix, largest first. */
  folders: z.array(sizeSchema.extend({ prefix: z.string() })),
  otherFolders: sizeSchema,
  /** The keys that are in no folder below the prefix. */
  loose: sizeSchema,
});
export type KeySizes = z.infer<typeof keySizesSchema>;

export const keySearchCalls = {
  /** One answer covers up to 100,000 keys, so it may be empty although there is a `next`. */
  find: call({ role: 'operator', ...fromHosts })
    .input(keySearchSchema)
    .output(keysFoundSchema),
  sizes: call({ role: 'operator', ...fromHosts })
    .input(sizesRequestSchema)
    .output(keySizesSchema),
};
