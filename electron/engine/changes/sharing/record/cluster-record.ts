/**
 * The record of a cluster that its hosts store for other consoles: its members, how to reach their hosts, its
 * versions, and the last change. Contains no secrets.
 *
 * The file is one JSON object. The cluster's authority signs all other fields in canonical form.
 * docs/internals/adr/0013-shared-record.md explains what the signature proves.
 */
import { createHash } from 'node:crypto';
import * as z from 'zod';
import { tryParseJson } from '../../../../../cluster-node/shared/contract/common/parse-json.ts';
import type { DutiesFile } from '../../../../../cluster-node/shared/contract/services/duties.ts';
import { hostAddressSchema } from '../../../../contract/model/model.ts';
import { migrateClusterRecord } from '../../../migrations/cluster-record.ts';
import { tryOrNull } from '../../../state/basics/attempt.ts';
import type { KeyPair } from '../../../state/certificates/certificates.ts';
import {
  type StoredCluster,
  type StoredHost,
  type StoredMember,
  storedClusterSchema,
  storedMemberSchema,
  unfinishedChangeSchema,
} from '../../../state/store/records.ts';
import { canonicalJson } from '../../install/plan/canonical-json.ts';
import { caSignatureOf, caSignatureSchema, createSignatureVerifier } from './signature.ts';

export const clusterRecordOperationSchema = z.object({
  operationId: z.string(),
  kind: z.string(),
  title: z.string(),
  /** User and computer of the console that made the change. */
  who: z.string(),
  consoleId: z.string(),
  /** Times are on that console's clock. */
  startedAtUnixMs: z.number(),
  endedAtUnixMs: z.number().nullable(),
  /** `inProgress` remains if the console was killed. */
  result: z.enum(['inProgress', 'succeeded', 'failed']),
  outcome: z.string().nullable(),
});
export type ClusterRecordOperation = z.infer<typeof clusterRecordOperationSchema>;

/** How the writing console reaches the host. Does not contain its login. */
const recordedHostSchema = hostAddressSchema.omit({ auth: true });

/** What the writing console knows in addition to the desired state. */
const progressSchema = z.object({
  lifecycle: storedClusterSchema.shape.lifecycle,
  wasProvisioned: storedClusterSchema.shape.wasProvisioned,
  /** Omits the changes' completed steps, because the record is not written after each step. */
  unfinished: z.array(
    unfinishedChangeSchema.pick({ kind: true, title: true, order: true, skipsDone: true, atUnixMs: true }),
  ),
  /** Ids of the nodes that the last replacement of certificates left out. */
  leftOut: z.array(z.string()),
  /** `digestOfDuties` of the duties that the nodes should have. */
  duties: z.string().optional(),
});
export type ClusterRecordProgress = z.infer<typeof progressSchema>;

export const clusterRecordSchema = z.object({
  /** 4 while an attempt is unfinished. Otherwise it is 3, so that the cluster can be downgraded. */
  formatVersion: z.literal([3, 4]),
  /** Increases with each write by any console. */
  sequence: z.number().int().min(1),
  cluster: storedClusterSchema.omit({
    origin: true,
    lifecycle: true,
    beforeDestroy: true,
    wasProvisioned: true,
    duties: true,
    pendingSettings: true,
  }),
  /** Without host ids, because each console has its own. */
  members: z
    .array(storedMemberSchema.omit({ clusterId: true, hostId: true }).extend({ host: recordedHostSchema }))
    .min(1),
  /** The chain of the intermediate that signs for the nodes, as PEM. */
  issuer: z.array(z.string()).optional(),
  lastOperation: clusterRecordOperationSchema,
  progress: progressSchema,
});
export type ClusterRecord = z.infer<typeof clusterRecordSchema>;

const signedSchema = z.object({ signature: caSignatureSchema });
const numberedSchema = clusterRecordSchema.pick({ sequence: true });
const releasedSchema = z.object({ cluster: z.object({ releaseVersion: z.string() }) });
const objectSchema = z.record(z.string(), z.unknown());

export interface ClusterRecordInput {
  readonly cluster: StoredCluster;
  readonly members: readonly { readonly member: StoredMember; readonly host: StoredHost }[];
  readonly issuer?: readonly string[] | undefined;
  readonly sequence: number;
  readonly lastOperation: ClusterRecordOperation;
  readonly progress: ClusterRecordProgress;
}

export function clusterRecordOf({ cluster, members, issuer, ...rest }: ClusterRecordInput): ClusterRecord {
  // Removes fields that are not in the schema.
  return clusterRecordSchema.parse({
    formatVersion: cluster.order === undefined ? 3 : 4,
    cluster,
    members: members.map(({ member, host }) => ({ ...member, host })),
    ...(issuer && { issuer }),
    ...rest,
  });
}

/** Returns the text of the file. */
export function signClusterRecord(record: ClusterRecord, authority: KeyPair): string {
  const signature = caSignatureOf(record, authority);
  return `${JSON.stringify({ ...record, signature }, null, 2)}\n`;
}

/** A record with a valid signature of a trusted authority. */
export interface SignedClusterRecord {
  readonly record: ClusterRecord;
  /** SHA-256 of the record's text. */
  readonly digest: string;
  readonly authority: string;
}

/** The record has a valid signature, but a later release wrote it. */
export class NewerFormatError extends RangeError {
  /** The release that the record names for the nodes. null: unreadable. */
  readonly releaseVersion: string | null;

  constructor(releaseVersion: string | null) {
    super('it was written by a version of Synod that this console does not support');
    this.releaseVersion = releaseVersion;
  }
}

/** `authorities`: certificates as PEM. Throws RangeError with the reason if the record is not valid. */
export function verifyClusterRecord(text: string, authorities: readonly string[]): SignedClusterRecord {
  const fields = tryParseJson(objectSchema, text);
  if (fields === null) throw new RangeError('it is not a record');
  const verdict = createSignatureVerifier(authorities)(fields);
  if (verdict.kind === 'none') throw new RangeError('it is not signed');
  const { kind, authority } = verdict;
  if (kind === 'otherAuthority') throw new RangeError(`it is signed by the CA ${authority}, not by the expected CA`);
  if (kind === 'mismatch') throw new RangeError('its signature does not match its content');
  const record = clusterRecordSchema.safeParse(migrateClusterRecord(fields));
  if (!record.success)
    throw new NewerFormatError(releasedSchema.safeParse(fields).data?.cluster.releaseVersion ?? null);
  return { record: record.data, digest: clusterRecordDigestOf(text), authority };
}

/** What the file claims, whoever has signed it. null: it is no record. */
export function unverifiedClusterRecord(text: string): ClusterRecord | null {
  return tryOrNull(() => clusterRecordSchema.parse(migrateClusterRecord(objectSchema.parse(JSON.parse(text)))));
}

/** The number in a record, without verifying it. null: none. */
export function unverifiedRecordSequence(text: string): number | null {
  return tryParseJson(numberedSchema, text)?.sequence ?? null;
}

/** The authority that the file claims as its signer, unverified. null: none. */
export function unverifiedRecordSigner(text: string): string | null {
  return tryParseJson(signedSchema, text)?.signature.authority ?? null;
}

export function clusterRecordDigestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

/**
 * The digest covers the secrets too. That leaks nothing: whoever can read the record on a host can also read the
 * secrets there.
 */
export function digestOfDuties({ duties, secrets }: DutiesFile): string {
  return clusterRecordDigestOf(canonicalJson({ duties, secrets }));
}

/** For `KnownClusterRecord.nodes`. */
export function recordedNodesOf({ members }: ClusterRecord) {
  return Object.fromEntries(
    members.map(({ nodeId, host }) => [nodeId, { address: host.address, labels: host.labels }]),
  );
}
