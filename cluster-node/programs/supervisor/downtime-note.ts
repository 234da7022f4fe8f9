/**
 * The lease of a fault that ends the node's process, as a file beside the node's `born.json`. Only the node writes it.
 * It is valid until its deadline or the host's next boot, and removing it heals the fault.
 *
 * Only the node compares the boot id. In a container, a hardened unit has a /proc of its own, with another boot id than
 * the agent sees.
 */
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { readFileOrEmpty } from '../../monitoring/metrics/read-proc.ts';
import { tryParseJson } from '../../shared/contract/common/parse-json.ts';
import { nodeFaultSchema } from '../../shared/contract/faults/fault.ts';
import { nodeLayout } from '../../shared/contract/host/host-layout.ts';
import { processIdentitySchema } from './process-identity.ts';

const noteSchema = z.object({
  faultId: z.string(),
  fault: nodeFaultSchema,
  /** The process that received the fault. */
  node: processIdentitySchema,
  /** Both times are measured with `hostMonotonicMs`. */
  fromMs: z.number(),
  untilMs: z.number(),
});
export type DowntimeFaultLease = z.infer<typeof noteSchema>;

/** The monotonic clock that all processes of a host share. */
export function hostMonotonicMs(): number {
  return Number(process.hrtime.bigint() / 1_000_000n);
}

export function downtimeFaultPathOf(firstStartPath: string): string {
  return join(dirname(firstStartPath), nodeLayout.downtime);
}

/** null: there is no valid downtime file. An unreadable file never keeps a node down. */
export function readDowntimeFault(path: string): Promise<DowntimeFaultLease | null> {
  return readFile(path, 'utf8').then(inForce, () => null);
}

export function readDowntimeFaultSync(path: string): DowntimeFaultLease | null {
  return inForce(readFileOrEmpty(path));
}

export function remainingDowntimeMs({ untilMs }: DowntimeFaultLease): number {
  return Math.max(0, untilMs - hostMonotonicMs());
}

function inForce(text: string): DowntimeFaultLease | null {
  const note = tryParseJson(noteSchema, text);
  return note !== null && note.fromMs <= hostMonotonicMs() && remainingDowntimeMs(note) > 0 ? note : null;
}
