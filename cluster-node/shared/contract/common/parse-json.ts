import type * as z from 'zod';

/** Returns null if the text is missing, is not JSON, or does not match the schema. */
export function tryParseJson<T>(schema: z.ZodType<T>, text: string | null | undefined): T | null {
  try {
    return schema.parse(JSON.parse(text ?? ''));
  } catch {
    return null;
  }
}
