/** Reads the `key=value` lines that scripts print on a host. */
import type * as z from 'zod';

/** The values of all lines that begin with `prefix`, such as "zone=". */
export function linesAfterPrefix(stdout: string, prefix: string): string[] {
  return stdout.split('\n').flatMap((line) => (line.startsWith(prefix) ? [line.slice(prefix.length)] : []));
}

/** If several lines have one key, the last counts. */
export function parseKeyValueLines<T>(schema: z.ZodType<T>, stdout: string): z.ZodSafeParseResult<T> {
  const pairs = [...stdout.matchAll(/(?<![^\n])([^=\n]+)=([^\n]*)/g)];
  return schema.safeParse(Object.fromEntries(pairs.map(([, key, value]) => [key, value?.trim()])));
}

/** null: the text is not a number. */
export function parseNumber(text: string): number | null {
  return /^\d+(\.\d+)?$/.test(text) ? Number(text) : null;
}

/** In bytes. */
export function parseKibibytes(text: string): number | null {
  const size = parseNumber(text);
  return size === null ? null : size * 1024;
}
