/**
 * What consoles ask about a node's data, where etcd's API has no answer or only an expensive one. These are methods of
 * the client API that need root. Requests and answers are JSON. Keys have one character a byte, and the ids of leases
 * are written as etcdctl writes them.
 */
import * as z from 'zod';
import { revokedCertificateSchema } from '../cluster/trust.ts';
import { clientSchema } from './client-calls.ts';
import { agedClientLimitsSchema } from './client-limits.ts';
import {
  writeActivityBucketSchema,
  keyChangeFilterSchema,
  listedKeyChangeSchema,
  undoCountsSchema,
} from './key-changes.ts';
import { keySelectionSchema } from './key-selection.ts';
import { revisionSpansSchema } from './revision-spans.ts';
import { serviceSummarySchema, standbyNodeNoteSchema } from './service-summary.ts';
import { revisionAuthorSchema, revisionStampSchema } from './stamp.ts';

export const leaseIdSchema = z.string().regex(/^[0-9a-f]{16}$/, 'specify a lease ID of 16 hex digits');
export const formatLeaseId = (id: bigint): string => BigInt.asUintN(64, id).toString(16).padStart(16, '0');
export const parseLeaseId = (text: string): bigint => BigInt.asIntN(64, BigInt(`0x${text}`));

/** Lists of leases and locks truncate keys and values to this many bytes. */
export const MAX_LISTED_KEY_VALUE_BYTES = 2048;
/** The maximum number of waiters listed for a lock. */
export const MAX_LISTED_LOCK_WAITERS = 50;

export const MAX_INSPECTION_PAGE_BYTES = 1 << 20;

const count = z.number().int().min(0);
/** `serializable`: from what this node has applied, without asking a majority. */
const reading = z.object({ serializable: z.boolean() });
/** `revision` null: the newest. `from`: the previous response's `next`, or null. */
const scanning = reading.extend({ prefix: z.string(), from: z.string().nullable(), revision: count.nullable() });
/** `next` null: the end of the prefix was reached. */
const scanned = z.object({ revision: count, next: z.string().nullable(), looked: count });
/** `upTo` null: the newest revision. Otherwise the previous response's `next`. */
const walking = reading.extend({ ...keyChangeFilterSchema.shape, upTo: count.nullable() });
/** `next` null: no older change matches. `hasUnrecorded`: revisions without a stamp were left out, and might match. */
const walked = z.object({ revision: count, next: count.nullable(), hasUnrecorded: z.boolean() });
const searchText = z.string().max(MAX_LISTED_KEY_VALUE_BYTES);
const window = reading.extend({ text: searchText, offset: count, limit: count.max(200) });

export const keyVersionSchema = z.object({
  revision: count,
  /** The revision at which this version can be read. Later than `revision` if `revision` is compacted. */
  readAt: count,
  /** 0: a deletion. */
  version: count,
  valueBytes: count,
  lease: leaseIdSchema.nullable(),
  /** null: not recorded. */
  stamp: revisionStampSchema.nullable(),
});
export type KeyVersion = z.infer<typeof keyVersionSchema>;

export const listedLeaseSchema = z.object({
  lease: leaseIdSchema,
  grantedSeconds: count,
  /** null: the node has not checked this lease yet. */
  secondsLeft: count.nullable(),
  keyCount: count,
  /** Some of the lease's keys, sorted. */
  keys: z.array(z.string()),
  /** null: the node does not know. */
  grantedBy: revisionAuthorSchema.nullable(),
});
export type ListedLease = z.infer<typeof listedLeaseSchema>;

/** `by`: exactly a client's user, certificate name or address, or its whole name as it is shown. */
export const leaseGrantorFilterSchema = z.object({ by: z.string().min(1).max(500) });

const placeSchema = listedLeaseSchema.pick({ lease: true, grantedSeconds: true, secondsLeft: true }).extend({
  key: z.string(),
  /** Encoded like a key, with one character per byte. */
  value: z.string(),
  createRevision: count,
  /** Who uses the lease, where a node knows it. The engine adds it from `LeaseClients`. */
  client: clientSchema.optional(),
});
export const listedLockSchema = z.object({
  name: z.string(),
  /** A candidate of an election has a value. The keys of a lock have none. */
  kind: z.enum(['lock', 'election']),
  holder: placeSchema,
  waiting: count,
  /** The first waiters, in queue order. */
  queue: z.array(placeSchema),
});
export type ListedLock = z.infer<typeof listedLockSchema>;

/** `type` and the range are etcd's. */
const permissionSchema = z.object({ type: z.literal([0, 1, 2]), key: z.string(), rangeEnd: z.string() });

const storedStampSchema = z.object({ atUnixMs: z.number(), author: z.string() });

/** One change of one key. `value` is in base64; null: a deletion. Only the first change of a revision has its stamp. */
export const tailedKeyChangeSchema = z.object({
  revision: count,
  key: z.string(),
  value: z.string().nullable(),
  lease: leaseIdSchema.nullable(),
  stamp: storedStampSchema.nullable(),
});
export type TailedKeyChange = z.infer<typeof tailedKeyChangeSchema>;

export const inspectionCalls = {
  /** The keys and folders directly below a prefix. */
  List: {
    request: scanning.extend({ delimiter: z.string().min(1), limit: count.min(1) }),
    answer: scanned.omit({ looked: true }).extend({
      /** The number of keys from `from` onwards. */
      keys: count,
      entries: z.array(
        z.union([
          z.object({ key: z.string(), modRevision: count, version: count }),
          z.object({ prefix: z.string(), keys: count }),
        ]),
      ),
    }),
  },
  /** Scans a bounded number of keys, and returns those that match. */
  Find: {
    request: scanning.extend({
      /** Text to find in the key, ignoring the case of ASCII letters. */
      text: searchText,
      inValues: z.boolean(),
      /** Only deleted keys whose last value is still in the history. */
      deleted: z.boolean(),
      withValues: z.boolean(),
      limit: count.min(1).max(10_000),
      /** The wanted size of the answer. */
      pageBytes: count.max(MAX_INSPECTION_PAGE_BYTES).optional(),
    }),
    answer: scanned.extend({
      found: z.array(
        z.object({
          key: z.string(),
          modRevision: count,
          version: count,
          lease: leaseIdSchema.nullable(),
          /** In base64. Empty unless `withValues`. */
          value: z.string(),
        }),
      ),
    }),
  },
  /**
   * Sums a bounded number of keys by the next folder below the prefix. The prefix's own row counts the keys that are in
   * no folder.
   */
  Sizes: {
    request: scanning.extend({ delimiter: z.string().min(1) }),
    answer: scanned.extend({ rows: z.array(z.object({ prefix: z.string(), keys: count, bytes: count })) }),
  },
  /** Newest first, from `upTo` on. */
  Versions: {
    request: reading.extend({ key: z.string(), upTo: count.nullable(), limit: count.min(1).max(1000) }),
    answer: z.object({ revision: count, versions: z.array(keyVersionSchema), hasMore: z.boolean() }),
  },
  /** The revision that the store had at a time. A time in the future gives the present one. */
  RevisionAt: {
    request: reading.extend({ unixMs: z.number() }),
    answer: z.discriminatedUnion('kind', [
      z.object({ kind: z.literal('known'), revision: count }),
      /** The time precedes the history or its first timestamp. null: the history has no timestamps. */
      z.object({ kind: z.literal('tooEarly'), earliestUnixMs: z.number().nullable() }),
      /** Revisions without stamps were made between these two times. null: up to now. */
      z.object({ kind: z.literal('notRecorded'), sinceUnixMs: z.number(), untilUnixMs: z.number().nullable() }),
    ]),
  },
  /** Goes back through a bounded number of changes, and returns a line for each revision that matches. */
  Changes: {
    request: walking.extend({ limit: count.min(1).max(1000) }),
    answer: walked.extend({
      changes: z.array(listedKeyChangeSchema),
      /** The first change that the history has, or will have. `atUnixMs` null: not recorded. */
      oldest: z.object({ revision: count, atUnixMs: z.number().nullable(), isCompacted: z.boolean() }),
      /** The earliest timestamp in the history. null: there is none. */
      recordedFromUnixMs: z.number().nullable(),
      /** Always set. A console that misses it may apply the patterns again. */
      appliesPatterns: z.literal(true).optional(),
    }),
  },
  /** Like `Changes`, but aggregates the changes by time. `largest`: the revision that deleted the most keys. */
  Activity: {
    request: walking.extend({ bucketMs: count.min(1) }),
    answer: walked.extend({
      buckets: z.array(writeActivityBucketSchema),
      largest: z.object({ revision: count, deletes: count }).nullable(),
    }),
  },
  /** Goes through a bounded number of keys, and says what undoing the revisions in `spans` does to them. */
  Undo: {
    request: scanning.omit({ revision: true }).extend({
      ...keySelectionSchema.shape,
      spans: revisionSpansSchema.refine((spans) => spans.length > 0),
      /** The revision of the preview. */
      seen: count,
      /** The largest request that the cluster accepts. */
      requestBytes: count,
      /** Always set. A node that misses it may count the outcome `liveLease` as `lock`. */
      knowsLiveLease: z.boolean().optional(),
      /** null: a preview. `wroteAt` is reserved, and must be sent as null. */
      writing: z.object({ pageBytes: count.max(MAX_INSPECTION_PAGE_BYTES), wroteAt: count.nullable() }).nullable(),
    }),
    /** If there are `writes`, `next` is the key of the first write, so that the next page reads those keys back. */
    answer: scanned.pick({ next: true }).extend({
      /** `writes` are right for keys that have not changed since this revision. */
      revision: count,
      /** Counts the keys before `next`. While writing, a key restored since the preview keeps its previewed outcome. */
      tallies: undoCountsSchema,
      /** The common prefix of the counted keys. null: there are none. */
      common: z.string().nullable(),
      /** The size of what is still to be written. */
      bytes: count,
      /** One transaction. `modRevision` 0: the key is missing. `value` is in base64; null: delete the key. */
      writes: z.array(
        z.object({
          key: z.string(),
          modRevision: count,
          value: z.string().nullable(),
          lease: leaseIdSchema.nullable(),
        }),
      ),
      /**
       * Revisions since the preview that restored counted keys. `keys`: the counted keys that a revision restored.
       * `of`: all keys that it changed.
       */
      undoneAt: z.array(z.object({ revision: count, keys: count, of: count })),
    }),
  },
  /** The members that lack `WriteUnchanged`: always none. A console that asks and gets no answer undoes less safely. */
  OlderMembers: { request: reading, answer: z.object({ names: z.array(z.string()) }) },
  /** Adds up the leases that a client has granted up to the slot `grantedUpTo`. */
  GrantedLeases: {
    request: reading.extend(leaseGrantorFilterSchema.shape),
    answer: z.object({
      grantedUpTo: count,
      /** The revision at `grantedUpTo`. */
      attachedUpTo: count,
      generation: count,
      /** Every client that matches, by its number of leases, descending. */
      grantors: z.array(z.object({ name: z.string(), leases: count })),
      keyCount: count,
      /** The first few keys of these leases. */
      keys: z.array(z.string()),
      /** Keys that hold or wait for a lock or an election. */
      lockKeys: count,
      /** Leases that were renewed at least once. */
      renewed: count,
      /** Leases whose grantor this node does not know. */
      unattributed: count,
    }),
  },
  /**
   * Returns a bounded number of changes after the revision `after`, oldest first, omitting the first `skip`. `upTo`
   * null: up to the newest revision.
   */
  Tail: {
    request: reading.extend({ after: count, skip: count, upTo: count.nullable() }),
    answer: z.object({
      upTo: count,
      changes: z.array(tailedKeyChangeSchema),
      /** The revisions up to this one have no further changes. */
      completeUpTo: count,
      /** The changes within a revision keep their order as long as this stays the same. */
      orderId: z.string(),
      /** All leases that exist. null until `upTo` is complete. */
      leases: z.array(leaseIdSchema).nullable(),
    }),
  },
  /** The stamps of a bounded number of revisions, from `from` on. null: not recorded. */
  Stamps: {
    request: reading.extend({ from: count }),
    answer: z.object({ stamps: z.array(storedStampSchema.nullable()) }),
  },
  /** Lists leases in the order of their grants. `text` must occur in the id or a key. `lease` selects one lease. */
  Leases: {
    request: window.extend({ lease: leaseIdSchema.nullable(), keysUpTo: count.max(500) }),
    answer: z.object({ revision: count, generation: count, total: count, leases: z.array(listedLeaseSchema) }),
  },
  /**
   * Lists locks by name. `text` must occur in the name, or equal it if `isWholeName`. `lease` selects the locks that
   * this lease holds or waits for.
   */
  Locks: {
    request: window.extend({
      lease: leaseIdSchema.nullable(),
      isWholeName: z.boolean(),
      placesUpTo: count.max(MAX_LISTED_LOCK_WAITERS),
    }),
    answer: z.object({ revision: count, total: count, locks: z.array(listedLockSchema) }),
  },
  /** A node knows a lease's client only if the lease was granted or renewed through it. */
  LeaseClients: {
    request: reading.extend({ leases: z.array(leaseIdSchema).max(200 * (1 + MAX_LISTED_LOCK_WAITERS)) }),
    answer: z.object({ known: z.array(z.object({ lease: leaseIdSchema, client: clientSchema })) }),
  },
  /** Users and roles, without the hashes of passwords. */
  Access: {
    request: reading,
    answer: z.object({
      isEnabled: z.boolean(),
      users: z.array(z.object({ name: z.string(), hasPassword: z.boolean(), roles: z.array(z.string()) })),
      roles: z.array(z.object({ name: z.string(), permissions: z.array(permissionSchema) })),
    }),
  },
  /** Time since a client other than a console last used this node. 0: one watches. null: none has since its start. */
  LastUse: { request: reading, answer: z.object({ usedMsAgo: z.number().min(0).nullable() }) },
  /** What a standby of this cluster cannot learn from etcd's API. `auth` has the users as a snapshot stores them. */
  ForStandby: {
    request: reading.extend({
      withUsers: z.boolean(),
      withService: z.boolean().optional(),
      asker: standbyNodeNoteSchema.optional(),
    }),
    answer: z.object({
      isStandby: z.boolean(),
      revoked: z.array(revokedCertificateSchema),
      auth: z.unknown(),
      /** What the cluster's tokens are verified with, newest first. */
      signers: z.array(z.string()).optional(),
      limits: agedClientLimitsSchema.optional(),
      service: serviceSummarySchema.optional(),
    }),
  },
} as const;

export type InspectionCallName = keyof typeof inspectionCalls;
export type InspectionRequest<Name extends InspectionCallName> = z.infer<(typeof inspectionCalls)[Name]['request']>;
export type InspectionAnswer<Name extends InspectionCallName> = z.infer<(typeof inspectionCalls)[Name]['answer']>;

export const inspectionMethodPath = (name: InspectionCallName): string => `/synod.Inspection/${name}`;
