/**
 * The report of the lab's server process. It sends this over IPC to the process that started it, and writes it to
 * `server.json`.
 */
import * as z from 'zod';
import { processIdentitySchema } from './process-identity.ts';

export const labServerReportSchema = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('listening'),
    identity: processIdentitySchema,
    /** Actual port of each host. It differs from the state file if that port was taken. */
    hosts: z.array(z.object({ name: z.string(), address: z.string(), sshPort: z.number().int() })),
  }),
  z.object({ kind: z.literal('failed'), problem: z.string() }),
]);
export type LabServerReport = z.infer<typeof labServerReportSchema>;
export type LabListeningReport = Extract<LabServerReport, { kind: 'listening' }>;
