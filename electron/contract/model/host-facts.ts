/** What the engine reads from a host when it connects. */
import * as z from 'zod';

export const hostFactsSchema = z.object({
  os: z.string(),
  kernel: z.string(),
  architecture: z.string(),
  libc: z.string().nullable(),
  hostname: z.string(),
  user: z.string(),
  home: z.string(),
  /** Identifies machine and login: two hosts with the same value are the same place. */
  machineId: z.string().nullable(),
  cpuCount: z.number().int().nullable(),
  memoryBytes: z.number().nullable(),
  homeFreeBytes: z.number().nullable(),
  serviceManager: z.enum(['systemd', 'none']),
  privilege: z.enum(['root', 'sudo', 'none']),
  gatheredAtUnixMs: z.number(),
});
export type HostFacts = z.infer<typeof hostFactsSchema>;
