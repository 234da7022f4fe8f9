/**
 * Counts late writes: a write failed at its client, a later write to the same key succeeded, and then the failed write
 * took effect. Such a history is linearizable, because a write with an unknown outcome may take effect at any time.
 */

export interface SentWrite {
  readonly key: string | number;
  /** On a clock that all clients share. */
  readonly calledAt: number;
  /** When its client had an error. null: it succeeded. */
  readonly failedAt: number | null;
  /** The revision or slot in which it took effect. null: it had no effect. */
  readonly position: number | null;
}

export function countLateWrites(writes: readonly SentWrite[]): number {
  const byKey = Map.groupBy(writes, ({ key }) => key);
  const failed = writes.filter(({ failedAt }) => failedAt !== null);
  return failed.filter((write) => byKey.get(write.key)?.some((other) => overwrote(write, other))).length;
}

/** A write that was sent before the error is concurrent with the failed write, so either order is expected. */
function overwrote({ failedAt, position }: SentWrite, later: SentWrite): boolean {
  if (failedAt === null || position === null || later.failedAt !== null || later.position === null) return false;
  return later.calledAt > failedAt && later.position < position;
}
