/** Long work in short steps. Whoever runs the steps may do other work between two of them. */
export type WorkSteps<Result> = Generator<void, Result, void>;

/** Keys, or comparisons, in one step: about half a millisecond. */
export const KEYS_PER_WORK_STEP = 4096;

export function runToCompletion<Result>(steps: WorkSteps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

/** The first item that a stable sort would return, if there is any. */
export function* minInSteps<T>(items: readonly T[], compare: (a: T, b: T) => number): WorkSteps<T[]> {
  let least = 0;
  for (let at = 1; at < items.length; at++) {
    if (compare(items[at] as T, items[least] as T) < 0) least = at;
    if (at % KEYS_PER_WORK_STEP === 0) yield;
  }
  return items.slice(least, least + 1);
}

const RUN = 512;

/** A stable merge sort. */
export function* sortedInSteps<T>(items: readonly T[], compare: (a: T, b: T) => number): WorkSteps<T[]> {
  if (items.length <= RUN) return items.toSorted(compare);
  const middle = items.length >>> 1;
  const left = yield* sortedInSteps(items.slice(0, middle), compare);
  yield;
  const right = yield* sortedInSteps(items.slice(middle), compare);
  const merged: T[] = [];
  for (let atLeft = 0, atRight = 0; merged.length < items.length;) {
    const isLeft =
      atRight === right.length || (atLeft < left.length && compare(left[atLeft] as T, right[atRight] as T) <= 0);
    merged.push((isLeft ? left[atLeft++] : right[atRight++]) as T);
    if (merged.length % KEYS_PER_WORK_STEP === 0) yield;
  }
  return merged;
}
