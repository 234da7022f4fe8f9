/** Time spans, and the operations on them that the rules need. */
export interface Span {
  readonly fromUnixMs: number;
  readonly toUnixMs: number;
}

/** Items that are close enough in time to count as one episode. */
export interface Episode<T> extends Span {
  readonly parts: readonly T[];
}

/** One good second does not end an episode. */
const SAME_EPISODE_MS = 1500;

export const lengthOf = (span: Span) => span.toUnixMs - span.fromUnixMs;
export const spanOf = ({ fromUnixMs, toUnixMs }: Span): Span => ({ fromUnixMs, toUnixMs });
export const endingAt = (toUnixMs: number, ms: number): Span => ({ fromUnixMs: toUnixMs - ms, toUnixMs });
export const widened = (span: Span, ms: number): Span => ({
  fromUnixMs: span.fromUnixMs - ms,
  toUnixMs: span.toUnixMs + ms,
});
export const overlap = (a: Span, b: Span) => a.fromUnixMs <= b.toUnixMs && b.fromUnixMs <= a.toUnixMs;
export const sharedMs = (a: Span, b: Span) =>
  Math.max(0, Math.min(a.toUnixMs, b.toUnixMs) - Math.max(a.fromUnixMs, b.fromUnixMs));
export const contains = (outer: Span, inner: Span) =>
  outer.fromUnixMs <= inner.fromUnixMs && inner.toUnixMs <= outer.toUnixMs;

export function episodesOf<T extends Span>(spans: readonly T[], gapMs = SAME_EPISODE_MS): Episode<T>[] {
  const episodes: { fromUnixMs: number; toUnixMs: number; parts: T[] }[] = [];
  for (const span of spans.toSorted((a, b) => a.fromUnixMs - b.fromUnixMs)) {
    const last = episodes.at(-1);
    if (last !== undefined && span.fromUnixMs <= last.toUnixMs + gapMs) {
      last.toUnixMs = Math.max(last.toUnixMs, span.toUnixMs);
      last.parts.push(span);
    } else episodes.push({ ...spanOf(span), parts: [span] });
  }
  return episodes;
}

/** Those of `sorted` that overlap the span. They must follow each other in time, as samples do. */
export function during<T extends Span>(sorted: readonly T[], span: Span): T[] {
  let [first, end] = [0, sorted.length];
  while (first < end) {
    const middle = (first + end) >>> 1;
    if ((sorted[middle] as T).toUnixMs < span.fromUnixMs) first = middle + 1;
    else end = middle;
  }
  while (end < sorted.length && (sorted[end] as T).fromUnixMs <= span.toUnixMs) end++;
  return sorted.slice(first, end);
}

/** The times at which at least `count` of the spans overlap. */
export function whenAtLeast(count: number, spans: readonly Span[]): Span[] {
  const edges = spans.flatMap((span) => [
    { at: span.fromUnixMs, step: 1 },
    { at: span.toUnixMs, step: -1 },
  ]);
  const found: Span[] = [];
  let [depth, fromUnixMs] = [0, 0];
  for (const { at, step } of edges.sort((a, b) => a.at - b.at)) {
    depth += step;
    if (step === 1 && depth === count) fromUnixMs = at;
    if (step === -1 && depth === count - 1) found.push({ fromUnixMs, toUnixMs: at });
  }
  return found;
}

/** The parts of `whole` that none of the spans covers. */
export function gapsIn(whole: Span, spans: readonly Span[]): Span[] {
  const covered = episodesOf(
    spans.filter((span) => overlap(span, whole)),
    0,
  );
  return [whole.fromUnixMs, ...covered.map(({ toUnixMs }) => toUnixMs)]
    .map((fromUnixMs, at) => ({ fromUnixMs, toUnixMs: covered[at]?.fromUnixMs ?? whole.toUnixMs }))
    .filter((gap) => lengthOf(gap) > 0);
}
