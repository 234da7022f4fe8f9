/**
 * Sends a large watched value as differences: of 100 hosts, about 25 change between two updates, which are 250 ms
 * apart. The reader keeps the same object for every unchanged part, so the screen does not draw it again.
 */
import * as z from 'zod';

/** The difference between two JSON values. */
export type JsonDiff =
  /** Replaces the whole value. */
  | { readonly is: unknown }
  /** Changes parts of it, by key or index. null removes the key. `length`: the new length of a shortened array. */
  | { readonly of: Readonly<Record<string, JsonDiff | null>>; readonly length?: number | undefined };

export const jsonDiffSchema: z.ZodType<JsonDiff> = z.union([
  z.strictObject({ is: z.unknown() }),
  z.strictObject({
    of: z.record(z.string(), z.union([z.null(), z.lazy(() => jsonDiffSchema)])),
    length: z.number().int().min(0).optional(),
  }),
]);

/** Returns null when the values are equal. */
export function diffJson(before: unknown, after: unknown): JsonDiff | null {
  if (Object.is(before, after)) return null;
  if (!isContainer(before) || !isContainer(after) || Array.isArray(before) !== Array.isArray(after))
    return { is: after };
  const parts: Record<string, JsonDiff | null> = {};
  let isSame = true;
  for (const key of Object.keys(after)) {
    const value = after[key];
    const part = Object.hasOwn(before, key) ? diffJson(before[key], value) : { is: value };
    // JSON drops undefined, so the reader never sees such a key.
    if (part === null || value === undefined) continue;
    parts[key] = part;
    isSame = false;
  }
  if (!isSame && isShorterWhole(after, parts)) return { is: after };
  if (Array.isArray(before) && Array.isArray(after)) {
    const { length } = after;
    return length < before.length ? { of: parts, length } : isSame ? null : { of: parts };
  }
  for (const key of Object.keys(before)) {
    if (Object.hasOwn(after, key) && after[key] !== undefined) continue;
    parts[key] = null;
    isSame = false;
  }
  return isSame ? null : { of: parts };
}

/** Whether to send the whole object instead of a diff: most values have changed, and it has no nested part to reuse. */
function isShorterWhole(after: object, parts: object): boolean {
  const values = Object.values(after);
  return 2 * Object.keys(parts).length > values.length && !values.some(isContainer);
}

/** Applies `change` to `before` without modifying it. */
export function applyJsonDiff(before: unknown, change: JsonDiff): unknown {
  if ('is' in change) return change.is;
  if (!isContainer(before)) throw new TypeError('the change has parts, but the value before it has none');
  const after = (Array.isArray(before) ? before.slice(0, change.length) : { ...before }) as Record<string, unknown>;
  for (const [key, part] of Object.entries(change.of))
    if (part === null) delete after[key];
    else after[key] = applyJsonDiff(before[key], part);
  return after;
}

/** The sender's side. */
export async function* toJsonDiffs(values: AsyncIterable<unknown>): AsyncGenerator<JsonDiff, void, void> {
  let before: unknown;
  for await (const value of values) {
    const change = diffJson(before, value);
    before = value;
    if (change !== null) yield change;
  }
}

/** The reader's side: yields each value complete. `T` is the type that the sender watches. */
export async function* fromJsonDiffs<T>(changes: AsyncIterable<JsonDiff>): AsyncGenerator<T, void, void> {
  let whole: unknown;
  for await (const change of changes) yield (whole = applyJsonDiff(whole, change)) as T;
}

function isContainer(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}
