/** For reading what may be missing or damaged, where the reason does not matter. */

/** null: `work` has thrown. */
export function tryOrNull<T>(work: () => T): T | null {
  try {
    return work();
  } catch {
    return null;
  }
}
