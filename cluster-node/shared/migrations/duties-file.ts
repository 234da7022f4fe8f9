/** Up to 0.7.0, the part of a `ca` beyond 64 KiB was written into `moreCa` beside it. */
import * as z from 'zod';
import { type DutiesFile, dutiesFileSchema } from '../contract/services/duties.ts';

const splitBundleSchema = z.looseObject({ ca: z.string(), moreCa: z.string() });

function withWholeBundle(_key: string, value: unknown): unknown {
  const { data } = splitBundleSchema.safeParse(value);
  return data ? { ...data, ca: data.ca + data.moreCa } : value;
}

/** null: the text is unusable. No reason is given, because a parser's message may quote a secret. */
export function parseDuties(text: string): DutiesFile | null {
  try {
    const { duties, secrets } = dutiesFileSchema.parse(JSON.parse(text, withWholeBundle));
    return { duties, secrets };
  } catch {
    return null;
  }
}
