/** How the nodes verify the recovery point: the latest point that the backup destination alone can restore. */
import * as z from 'zod';
import { historyForkSchema } from './histories.ts';
import { logPointSchema } from './archiving.ts';

/** Identifies a set of encryption keys. */
export const encryptionKeyIdSchema = z.string().regex(/^(none|[0-9a-f]{12})$/);

/** A backup, and the unbroken run of archived segments after it. */
export const backupChainSchema = z.object({
  backup: z.string(),
  end: logPointSchema,
  /** The member slot of the node that wrote the last file. */
  lastWriter: z.number().int(),
  /** The fork that began the chain's history. Missing for a generation's first history. */
  fork: historyForkSchema.optional(),
});
export type BackupChain = z.infer<typeof backupChainSchema>;

/** What one host finds at the destination. */
export const backupChainCheckSchema = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('intact'),
    chain: backupChainSchema,
    /** The ends of the chain's last files. */
    points: z.array(logPointSchema),
    /** The running checksums show that each segment continues the file before it. */
    isJoined: z.boolean(),
  }),
  z.object({ kind: z.literal('empty') }),
  /**
   * `outdated`: a file cannot be verified, or is of an earlier key or generation. For either kind, a backup after `backupAtUnixMs`
   * repairs the chain.
   */
  z.object({ kind: z.enum(['broken', 'outdated']), reason: z.string(), backupAtUnixMs: z.number() }),
]);
export type BackupChainCheck = z.infer<typeof backupChainCheckSchema>;

/** A timestamp, raised above every version that the node has received, so that it orders events despite clock skew. */
const version = z.number();

const verifiedReadSchema = z.object({
  chain: backupChainSchema,
  /** The name of the node that has read the chain. */
  by: z.string(),
  /** Another node wrote the last file, so the destination is shared. */
  isSecondHost: z.boolean(),
  atUnixMs: z.number(),
  version,
});
export type VerifiedBackupRead = z.infer<typeof verifiedReadSchema>;

const problemSchema = z.object({
  kind: z.enum(['unreadable', 'notShared', 'ownDisk', 'broken', 'outdated', 'forked']).catch('broken'),
  text: z.string(),
  nextStep: z.string(),
});
export type BackupVerificationProblem = z.infer<typeof problemSchema>;

/** The knowledge that all nodes share. Each field merges by keeping the later value. */
const factsSchema = z.object({
  /** The furthest point that a node has sent to the destination. */
  written: z.object({ point: logPointSchema, by: z.string(), version }).nullable(),
  reading: verifiedReadSchema.nullable(),
  /** The member whose host has the destination on a local disk. The others remember that while its node is down. */
  ownDisk: z.object({ of: z.number().int().optional(), version }),
  /** A node has found a new problem, so earlier readings no longer count. */
  doubtedVersion: version,
  /** An operator has asked every node to check. */
  requestedVersion: version,
  backupWantedAfterUnixMs: z.number(),
});
export type BackupVerificationFacts = z.infer<typeof factsSchema>;

export const backupVerifierStateSchema = z.object({
  /** The destination and keys that the other fields are about. */
  target: z.string(),
  facts: factsSchema,
  name: z.string(),
  leads: z.boolean(),
  /** The node records running checksums with the files that it sends. Peers may require them only if it says so. */
  recordsChecksums: z.literal(true),
  /** When the node's last check began, and what was wrong. */
  checkedVersion: version,
  problem: problemSchema.nullable(),
});
export type BackupVerifierState = z.infer<typeof backupVerifierStateSchema>;

export const backupVerificationReportSchema = z.object({
  reading: verifiedReadSchema.nullable(),
  doubtedVersion: version,
  ownDiskOf: z.number().int().optional(),
  /** What this node has found. Once it `isLasting`, it opens an incident and sends an alert. */
  problem: problemSchema.extend({ isLasting: z.boolean() }).nullable(),
  /** The archive has recently continued in a new history. */
  forkNotice: z.object({ text: z.string(), nextStep: z.string(), isAlert: z.boolean() }).optional(),
});
export type BackupVerificationReport = z.infer<typeof backupVerificationReportSchema>;

/** The best read that no later problem has put in doubt. Reads by a second host rank first, then the newest. */
export function bestVerifiedBackupRead(
  known: readonly Pick<BackupVerificationReport, 'reading' | 'doubtedVersion'>[],
): VerifiedBackupRead | null {
  const doubted = Math.max(...known.map(({ doubtedVersion }) => doubtedVersion));
  const readings = known.flatMap(({ reading }) => (reading !== null && reading.version > doubted ? reading : []));
  return readings.sort((a, b) => Number(b.isSecondHost) - Number(a.isSecondHost) || b.version - a.version)[0] ?? null;
}

export const MOUNT_SHARE_ADVICE =
  'Mount the same network share at that path on every host, or choose S3. Then test the backups.';

/** The text names no host, so that every node that finds the problem reports it in the same words. */
export function describeLocalDiskRisk(directory: string): string {
  return `${directory} is on a host's own disk, so the backups would be lost with that host.`;
}
