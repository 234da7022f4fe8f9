/** Reading a cluster's keys, and changing them only if they are still as the operator saw them. */
import * as z from 'zod';
import { leaseIdSchema } from '../../../cluster-node/shared/contract/clients/inspection.ts';
import {
  MAX_KEY_PATTERNS,
  keyPatternProblem,
  TOO_MANY_PATTERNS_MESSAGE,
} from '../../../cluster-node/shared/contract/clients/key-selection.ts';
import { call, fromHosts } from '../model/call.ts';
import { keyBytes } from '../basics/key-text.ts';
import { clusterIdSchema, nameSchema, nodeIdSchema } from '../model/model.ts';

/** Largest value that `put` takes, and the default limit of a node (etcd's). */
export const MAX_VALUE_BYTES = 1.5 * 2 ** 20;
/** No node holds a larger value, whatever its settings, and wherever its keys came from. */
export const MAX_STORED_VALUE_BYTES = 11 * 2 ** 20;

/** Limits a key in the form of `keyText`. Linux passes at most 128 KiB in one argument of a command. */
export const MAX_KEY_TEXT_BYTES = 128_000;

/** In the form of `keyText`. */
export const keyPrefixSchema = z
  .string()
  .max(MAX_KEY_TEXT_BYTES)
  .refine((text) => keyBytes(text) !== null, String.raw`write a backslash as \\ and a byte as \x with two hex digits`);
export const keySchema = keyPrefixSchema.min(1, 'specify a key of at least one character');

export const keyPatternsSchema = z
  .array(keyPrefixSchema.refine((pattern) => keyPatternProblem(pattern) === null, 'specify a valid glob'))
  .max(MAX_KEY_PATTERNS, TOO_MANY_PATTERNS_MESSAGE);

/** Lets a call read compacted history from the archived log. `identity`: the text of age's file of secret keys. */
export const archiveAccessSchema = z.object({ identity: z.string().max(65_536).optional() });
export type ArchiveAccess = z.infer<typeof archiveAccessSchema>;
/** Replaces the node's name in an answer from the archived log. */
export const ARCHIVE_SOURCE_NAME = 'archive';

/** The parts of the history that a list does not cover. */
export const missingHistorySchema = z.object({
  reasons: z.array(z.string()),
  /** The archived log may have changes up to this revision, but the call did not allow reading it. */
  archivedUpTo: z.number().optional(),
  needsIdentity: z.boolean().optional(),
});
export type MissingHistory = z.infer<typeof missingHistorySchema>;

export const revisionSchema = z.number().int().min(1);
export const kvReadRequestSchema = z.object({
  clusterId: clusterIdSchema,
  /** The node whose local, possibly stale state is read. null: read all acknowledged writes, which needs a majority. */
  asKnownBy: nodeIdSchema.nullable(),
  /** An earlier revision. null: the present one. */
  revision: revisionSchema.nullable(),
  archive: archiveAccessSchema.optional(),
});
/** The node that answered, and the revision that was read. */
export const kvReadResultSchema = z.object({ nodeId: nodeIdSchema, node: nameSchema, revision: revisionSchema });

const keyListRequestSchema = kvReadRequestSchema.extend({
  prefix: keyPrefixSchema,
  /** Keys that share a prefix up to this text are listed as one folder. null: list every key. */
  delimiter: z.string().min(1).max(8).nullable(),
  /** `next` of the previous page. null: the first page. */
  from: keyPrefixSchema.nullable(),
  /** Maximum number of entries. */
  limit: z.number().int().min(1).max(10_000),
});
export type KeyListRequest = z.infer<typeof keyListRequestSchema>;

const keyEntrySchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('key'), key: z.string(), modRevision: revisionSchema, version: z.number().int() }),
  /** `keys`: number of keys in the folder. */
  z.object({ kind: z.literal('folder'), prefix: z.string(), keys: z.number().int() }),
]);
export type KeyEntry = z.infer<typeof keyEntrySchema>;

const keyListSchema = kvReadResultSchema.extend({
  /** Sorted by key. */
  entries: z.array(keyEntrySchema),
  /** Number of keys with the prefix, from `from` on, including those in folders. */
  keys: z.number().int(),
  /** null: this is the last page. */
  next: z.string().nullable(),
});
export type KeyList = z.infer<typeof keyListSchema>;

const keyReadRequestSchema = kvReadRequestSchema.extend({
  key: keySchema,
  /** Longer values are truncated to this length. */
  valueBytesUpTo: z.number().int().min(0).max(MAX_STORED_VALUE_BYTES),
});
export type KeyReadRequest = z.infer<typeof keyReadRequestSchema>;

const keyValueSchema = z.object({
  /** In base64. Cut off if `valueBytes` exceeds `valueBytesUpTo`. */
  value: z.string(),
  valueBytes: z.number().int(),
  /** Revisions at which the key was created and last written. */
  createRevision: revisionSchema,
  modRevision: revisionSchema,
  /** Number of writes since it was created. */
  version: z.number().int(),
  /** Id of the lease that deletes the key when it ends, as etcdctl writes it. null: none. */
  lease: leaseIdSchema.nullable(),
});
export type KeyValue = z.infer<typeof keyValueSchema>;
/** `found` null: there is no such key. */
const keyReadSchema = kvReadResultSchema.extend({ found: keyValueSchema.nullable() });
export type KeyReadResult = z.infer<typeof keyReadSchema>;

export const keyWriteRequestSchema = z.object({
  clusterId: clusterIdSchema,
  key: keySchema,
  why: z.string().max(500).nullable(),
});
const keyPutSchema = keyWriteRequestSchema.extend({
  value: z.base64().max(Math.ceil(MAX_VALUE_BYTES / 3) * 4, 'a value can be at most 1.5 MiB'),
  /** `modRevision` that the operator saw. 0: there was no such key. */
  seenRevision: z.number().int().min(0),
});
export type KeyPutRequest = z.infer<typeof keyPutSchema>;
const keyDeleteSchema = keyWriteRequestSchema.extend({
  seenRevision: revisionSchema,
  /** Must repeat the key. */
  confirmKey: z.string(),
});
export type KeyDeleteRequest = z.infer<typeof keyDeleteSchema>;
/** The revision that the change created. */
export const keyWriteResultSchema = z.object({ revision: revisionSchema });

export const kvCalls = {
  list: call({ role: 'operator', ...fromHosts })
    .input(keyListRequestSchema)
    .output(keyListSchema),
  get: call({ role: 'operator', ...fromHosts })
    .input(keyReadRequestSchema)
    .output(keyReadSchema),
  /**
   * `put` and `delete` change a key only if it is still as the operator saw it, and fail with `changedSince` otherwise.
   * `changeUnknown`: the change may have happened. After any other failure nothing was changed.
   */
  put: call({ role: 'admin', ...fromHosts })
    .input(keyPutSchema)
    .output(keyWriteResultSchema),
  delete: call({ role: 'admin', ...fromHosts })
    .input(keyDeleteSchema)
    .output(keyWriteResultSchema),
};
