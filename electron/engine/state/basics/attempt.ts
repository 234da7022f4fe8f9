/** For reading what may be missing or damaged, where the reason does not matter. */
import type * as z from 'zod';

/** null: `work` has thrown. */
export function tryOrNull<T>(work: () => T): T | null {
  try {
    return work();
  } catch {
    return null;
  }
}

/** null: the text is missing, is not JSON, or does not fit the schema. */
export function parseJsonAs<T>(schema: z.ZodType<T>, text: string | null | undefined): T | null {
  return tryOrNull(() => schema.parse(JSON.parse(text ?? '')));
}
