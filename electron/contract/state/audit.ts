/** The audit log: who changed what, when and why. */
import * as z from 'zod';
import { call, ownData } from '../model/call.ts';
import { auditSignatureSchema } from '../model/authors.ts';
import { stepStateSchema } from '../model/model.ts';
import { remediesSchema } from '../model/remedies.ts';
import { stringOf } from '../../../cluster-node/shared/contract/common/string-kinds.ts';

export const auditEntrySchema = z.object({
  operationId: stringOf('safe'),
  kind: stringOf('safe'),
  title: stringOf('text'),
  /** Names at the time of the operation. null: none was involved. */
  cluster: stringOf('name').nullable(),
  host: stringOf('name').nullable().default(null),
  /** The address of a host that was added. */
  address: stringOf('address').optional(),
  /** Login and computer of the console. */
  who: stringOf('name'),
  /** Missing: the entry is not in the log of a cluster's hosts. */
  signature: auditSignatureSchema.optional(),
  /** The entry was read from the hosts, which keep no steps or commands. */
  isOfOtherConsole: z.literal(true).optional(),
  /** Says that entries next to this one may be missing, and why. */
  gap: stringOf('text').optional(),
  /** The operator's reason. null: none given. */
  why: stringOf('text').nullable(),
  /** Hash of the plan that was approved. null: none. */
  plan: stringOf('safe').nullable(),
  startedAtUnixMs: z.number(),
  /** null: the console did not see the operation end. */
  endedAtUnixMs: z.number().nullable(),
  result: z.enum(['succeeded', 'failed', 'unknown']),
  /** The operator has stopped it. Its result is then not known, because it may have stopped in the middle of a step. */
  isCancelled: z.literal(true).optional(),
  /** One sentence. */
  outcome: stringOf('text').nullable(),
  /** What the failure recommended at that time. Missing if it recommended nothing. */
  nextStep: z.string().optional(),
  remedies: remediesSchema,
  steps: z
    .array(
      z.object({
        /** null: the step belongs to no single host. */
        host: stringOf('name').nullable(),
        step: stringOf('text'),
        state: stepStateSchema,
        detail: stringOf('text').nullable(),
        tookMs: z.number().nullable(),
      }),
    )
    .default([]),
  commands: z.array(
    z.object({
      host: stringOf('name'),
      /** The command, or a description if it was a script. */
      command: stringOf('text'),
      /** null: the command never ran, or the console did not see it end. */
      exitCode: z.number().int().nullable(),
      startedAtUnixMs: z.number(),
      tookMs: z.number(),
    }),
  ),
});
export type AuditEntry = z.infer<typeof auditEntrySchema>;

export const auditResultOf = ({ result, isCancelled }: Pick<AuditEntry, 'result' | 'isCancelled'>) =>
  isCancelled ? 'cancelled' : result;

export const describeUnreadAudit = (cluster: string) =>
  `No host of ${cluster} has answered, so newer entries of other consoles may be missing.`;

export const auditQuerySchema = z.object({
  limit: z.number().int().min(1).max(10_000),
  /** Finds entries that contain all these words, also in their commands. Ignores case. */
  search: z.string().max(200).default(''),
  /** Name of the cluster. null: any. */
  cluster: z.string().nullable().default(null),
  result: auditEntrySchema.shape.result.nullable().default(null),
  /** Finds the entries that were under way in this period. */
  fromUnixMs: z.number().optional(),
  toUnixMs: z.number().optional(),
  /** The author's name, or its part before the "@". Ignores case. */
  who: z.string().trim().max(300).optional(),
  /** Does not ask the hosts first, so the newest entries of other consoles may be missing. */
  isFromCopy: z.boolean().default(false),
});
/** The input type: fields with a default are optional. */
export type AuditQuery = z.input<typeof auditQuerySchema>;

export const auditCalls = {
  /** Newest first. */
  list: call({ role: 'viewer', ...ownData })
    .input(auditQuerySchema)
    .output(z.array(auditEntrySchema)),
  /** The names in the log, also of clusters that no longer exist. */
  clusters: call({ role: 'viewer', ...ownData }).output(z.array(z.string())),
};
