/** Input for checking hosts before nodes are created on them. */
import * as z from 'zod';
import { call, ownData } from '../model/call.ts';
import { hostCheckResultSchema, linkCheckResultSchema } from './checks.ts';
import { hostIdSchema, hostViewSchema } from '../model/model.ts';

const port = z.number().int().min(1).max(65535);
export const preflightRequestSchema = z.object({
  hostIds: z.array(hostIdSchema).min(1).max(100),
  /** Planned data folder. null: below the login's home. */
  dataDir: z.string().startsWith('/').max(4096).nullable(),
  /** null: 2380 and 2379. */
  peerPort: port.nullable(),
  clientPort: port.nullable(),
  /** Planned timeouts; disk and links must be fast enough for them. null: the defaults. */
  heartbeatMs: z.number().int().min(1).max(10_000).nullable(),
  electionTimeoutMs: z.number().int().min(10).max(60_000).nullable(),
});
export type PreflightRequest = z.infer<typeof preflightRequestSchema>;

/** Runs the fix of one item, and checks again. `commands` must equal those that were shown for these ports. */
export const hostFixRequestSchema = z.object({
  hostId: hostIdSchema,
  check: z.string(),
  fixId: z.string(),
  commands: z.array(z.string()),
  /** The ports of the check that offered the fix. */
  peerPort: port.nullish(),
  clientPort: port.nullish(),
});
export type HostFixRequest = z.infer<typeof hostFixRequestSchema>;

/** In the contract's group `hosts`. */
export const preflightCalls = {
  check: call({ role: 'operator', ...ownData })
    .input(z.object({ hostId: hostIdSchema }))
    .output(z.object({ host: hostViewSchema, items: z.array(hostCheckResultSchema) })),
  /** Checks several hosts, compares them, and tests the connections between them on a cluster's ports. */
  preflight: call({ role: 'admin', ...ownData })
    .input(preflightRequestSchema)
    .output(
      z.object({
        hosts: z.array(z.object({ host: hostViewSchema, items: z.array(hostCheckResultSchema) })),
        links: z.array(linkCheckResultSchema),
      }),
    ),
};
