/** The findings of a check of hosts. */
import * as z from 'zod';
import { remediesSchema } from '../model/remedies.ts';

/** A fix that Synod can run on a host after the operator has seen its commands. */
export const hostCheckFixSchema = z.object({
  fixId: z.string(),
  title: z.string(),
  /** The exact script, run as root with `sh -e`. */
  commands: z.array(z.string()),
  /** How to undo it by hand. */
  undo: z.array(z.string()),
});
export type HostCheckFix = z.infer<typeof hostCheckFixSchema>;

export const hostCheckResultSchema = z.object({
  check: z.string(),
  verdict: z.enum(['pass', 'warn', 'fail', 'unknown']),
  /** The finding behind the verdict. */
  found: z.string(),
  nextStep: z.string().nullable(),
  remedies: remediesSchema,
  fix: hostCheckFixSchema.nullable(),
});
export type HostCheckResult = z.infer<typeof hostCheckResultSchema>;

/** The name that is shown for a check. `check` itself is an identifier that scripts read in `--json` output. */
export const hostCheckTitle = (check: string) => (check === 'disk sync' ? 'sync latency' : check);

/** Whether one host reaches another on a port that the cluster would use. */
export const linkCheckResultSchema = z.object({
  fromHostId: z.string(),
  toHostId: z.string(),
  port: z.number().int(),
  verdict: hostCheckResultSchema.shape.verdict,
  found: z.string(),
  nextStep: z.string().nullable(),
  /** Median time to connect. null: no connection. */
  roundTripMs: z.number().nullable(),
});
export type LinkCheckResult = z.infer<typeof linkCheckResultSchema>;
