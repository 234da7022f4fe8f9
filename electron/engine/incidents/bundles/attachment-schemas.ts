/** Declares the strings of the attachments that have no schema of their own. Numbers need no declaration. */
import * as z from 'zod';
import { stringOf } from '../../../../cluster-node/shared/contract/common/string-kinds.ts';
import { storedClusterSchema, storedMemberSchema } from '../../state/store/records.ts';

const [safe, name, text] = [stringOf('safe'), stringOf('name'), stringOf('text')];

export const clusterAttachmentSchema = storedClusterSchema.extend({ members: z.array(storedMemberSchema) });

export const versionsAttachmentSchema = z.object({
  engineVersion: safe,
  nodes: z.array(z.object({ name, version: safe, os: safe, kernel: safe, architecture: safe, libc: safe })),
});

/** The report of the node's `inspect` command. */
export const dataFolderAttachmentSchema = z.object({
  dataDir: name,
  superblock: z.object({ contents: z.object({ clusterId: safe, nodeId: safe, incarnation: safe }) }),
  segments: z.array(z.object({ file: safe })),
  snapshots: z.array(z.object({ file: safe, sha256: safe, damage: text })),
  incoming: z.array(z.object({ file: safe })),
  knownDisks: z.object({ contents: z.record(safe, z.object({ incarnation: safe })), damage: text }),
  quarantine: z.object({ contents: z.object({ reason: text }), damage: text }),
  damages: z.array(z.object({ kind: safe, file: safe, text })),
  verdict: safe,
  reason: text,
});
