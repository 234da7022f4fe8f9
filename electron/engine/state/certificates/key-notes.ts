/** What this console remembers about a cluster's keys, in `notes.json` beside them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { tryOrNull } from '../basics/attempt.ts';
import { writeDurably } from '../computer/private-files.ts';

const notesSchema = z.object({
  /** The certificate of the authority whose key was exported or imported, so that there is another copy. */
  copied: z.string().optional(),
  /** Ids of the nodes that the last replacement of certificates had to leave out. */
  leftOut: z.array(z.string()).default([]),
});
export type TlsKeyMetadata = z.infer<typeof notesSchema>;

/** A missing or damaged file has no notes. */
export function readTlsKeyMetadata(dir: string): TlsKeyMetadata {
  return (
    tryOrNull(() => notesSchema.parse(JSON.parse(readFileSync(join(dir, 'notes.json'), 'utf8')))) ?? { leftOut: [] }
  );
}

export async function updateTlsKeyMetadata(dir: string, change: Partial<TlsKeyMetadata>): Promise<void> {
  const before = readTlsKeyMetadata(dir);
  const text = JSON.stringify({ ...before, ...change });
  if (text !== JSON.stringify(before)) await writeDurably(join(dir, 'notes.json'), `${text}\n`);
}
