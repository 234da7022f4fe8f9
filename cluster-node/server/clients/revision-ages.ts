/** Stores how old a few revisions are, so that periodic compaction continues after a restart. */
import { readFileSync } from 'node:fs';
import type { Logger } from 'pino';
import * as z from 'zod';
import { writeFileDurably } from '../../storage/files.ts';

const agesSchema = z.array(z.object({ revision: z.number().int().min(0), ageMs: z.number().min(0) }));
/** Oldest first. */
type Ages = z.infer<typeof agesSchema>;

const fileSchema = z.object({
  formatVersion: z.literal(1),
  generationId: z.string(),
  savedAtUnixMs: z.number(),
  ages: agesSchema,
});

export interface RevisionAges {
  /** Adds the time since the ages were saved, up to `maxElapsedMs`. Without a usable file, the list is empty. */
  load(maxElapsedMs: number): Ages;
  /** Never rejects. */
  save(ages: Ages): Promise<void>;
}

interface RevisionAgesOptions {
  readonly path: string;
  /** After a restore or a recovery, the same revision number can belong to a newer write. */
  readonly generationId: string;
  readonly nowUnixMs: () => number;
  readonly logger: Pick<Logger, 'warn'>;
}

export function revisionAgesFile({ path, generationId, nowUnixMs, logger }: RevisionAgesOptions): RevisionAges {
  const stored = read(path);
  let isWriting = false;
  return {
    load(maxElapsedMs) {
      if (stored?.generationId !== generationId) return [];
      const elapsedMs = Math.min(Math.max(0, nowUnixMs() - stored.savedAtUnixMs), maxElapsedMs);
      return stored.ages.map(({ revision, ageMs }) => ({ revision, ageMs: ageMs + elapsedMs }));
    },
    async save(ages) {
      if (isWriting) return;
      isWriting = true;
      const text = JSON.stringify({ formatVersion: 1, generationId, savedAtUnixMs: nowUnixMs(), ages });
      await writeFileDurably(path, Buffer.from(text)).catch((err: unknown) =>
        logger.warn({ err }, 'cannot store the compaction schedule; a restart would delay compaction'),
      );
      isWriting = false;
    },
  };
}

function read(path: string): z.infer<typeof fileSchema> | null {
  try {
    return fileSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
  } catch {
    return null;
  }
}
