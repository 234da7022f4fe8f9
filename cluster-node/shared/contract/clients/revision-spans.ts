/**
 * A set of revisions, as ascending, non-adjacent spans, written as "341" or "341-350+352". The separator is not a
 * comma, because the console shows a single revision as "1,234".
 */
import * as z from 'zod';

const revision = z.number().int().min(1);

/** Both ends of a span are inclusive. */
export const revisionSpansSchema = z
  .array(z.tuple([revision, revision]))
  .refine((spans) => spans.every(([first, last], at) => first <= last && first > (spans[at - 1]?.[1] ?? 0)));
export type RevisionSpans = z.infer<typeof revisionSpansSchema>;

/** Sorts the spans, and merges those that overlap or are adjacent. */
export function mergeRevisionSpans(spans: Readonly<RevisionSpans>): RevisionSpans {
  const joined: RevisionSpans = [];
  for (const [first, last] of spans.toSorted((a, b) => a[0] - b[0])) {
    const before = joined.at(-1);
    if (before !== undefined && first <= before[1] + 1) before[1] = Math.max(before[1], last);
    else joined.push([first, last]);
  }
  return joined;
}

export function isInRevisionSpans(spans: RevisionSpans, wanted: number): boolean {
  for (let [low, high] = [0, spans.length]; low < high;) {
    const middle = (low + high) >>> 1;
    const [first, last] = spans[middle] as RevisionSpans[number];
    if (wanted < first) high = middle;
    else if (wanted > last) low = middle + 1;
    else return true;
  }
  return false;
}

/** null: the spans contain no revision, or more than one. */
export function onlyRevision(spans: RevisionSpans): number | null {
  const [first = null, last] = spans[0] ?? [];
  return spans.length === 1 && first === last ? first : null;
}

export function formatRevisionSpans(spans: RevisionSpans): string {
  return spans.map(([first, last]) => (first === last ? first : `${first}-${last}`)).join('+');
}

/** null: the text is not a valid list of spans. */
export function parseRevisionSpans(text: string): RevisionSpans | null {
  const spans: RevisionSpans = [];
  for (const part of text.split('+')) {
    const [, first, last = first] = /^([1-9]\d{0,14})(?:-([1-9]\d{0,14}))?$/.exec(part) ?? [];
    if (first === undefined || Number(first) > Number(last)) return null;
    spans.push([Number(first), Number(last)]);
  }
  return mergeRevisionSpans(spans);
}
