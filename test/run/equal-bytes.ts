/** Vitest compares buffers element by element, which takes seconds for a megabyte. Unequal ones still go that way, for its report. */
import { expect } from 'vitest';

expect.addEqualityTesters([
  (one: unknown, other: unknown) => {
    const areBytes = one instanceof Uint8Array && other instanceof Uint8Array && one.constructor === other.constructor;
    return areBytes && Buffer.compare(one, other) === 0 ? true : undefined;
  },
]);
