/** Stores how old a few revisions are, so that periodic compaction continues after a restart. */
import type { Logger } from 'pino';
import * as z from 'zod';
import { jsonCodec, StateFile } from '../../storage/state-file.ts';

const agesSchema = z.array(z.object({ revision: z.number().int().min(0), ageMs: z.number().min(0) }));
/** Oldest first. */
type Ages = z.infer<typeof agesSchema>;

const fileSchema = z.object({
  formatVersion: z.literal(1),
  generationId: z.string(),
  savedAtUnixMs: z.number(),
  ages: agesSchema,
});

export interface RevisionAgeStore {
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

export function openRevisionAgeStore({ path, generationId, nowUnixMs, logger }: RevisionAgesOptions): RevisionAgeStore {
  const file = new StateFile(path, jsonCodec(fileSchema), logger);
  const stored = file.readSync();
  return {
    load(maxElapsedMs) {
      if (stored?.generationId !== generationId) return [];
      const elapsedMs = Math.min(Math.max(0, nowUnixMs() - stored.savedAtUnixMs), maxElapsedMs);
      return stored.ages.map(({ revision, ageMs }) => ({ revision, ageMs: ageMs + elapsedMs }));
    },
    save(ages) {
      void file.write({ formatVersion: 1, generationId, savedAtUnixMs: nowUnixMs(), ages });
      return file.settled();
    },
  };
}
