/**
 * A source that starts with its hosts may have been replaced meanwhile, and its successor may encrypt its backups by now.
 * So it sends nothing until its standby has called as a standby, or a successor has had the time to freeze it.
 */
import type { StateFile } from '../../storage/state-file.ts';

/** A standby calls every 3 s. One that is away must not keep its source without backups. */
export const STANDBY_WAIT_MS = 15_000;

interface Deps {
  /** Whether a standby has called during the node's last run. */
  readonly note: Pick<StateFile<true>, 'readSync' | 'write'>;
  readonly hasStandbyCalled: () => boolean;
  /** Without a quorum, the node can neither answer a standby nor be frozen. */
  readonly hasQuorum: () => boolean;
  readonly nowMs: () => number;
}

/** Returns a function that says whether the node still waits. Call that often. */
export function createStandbyWait({ note, hasStandbyCalled, hasQuorum, nowMs }: Deps): () => boolean {
  let isNoted = note.readSync() === true;
  let untilMs: number | null = null;
  return () => {
    if (untilMs === null && hasQuorum()) untilMs = nowMs() + STANDBY_WAIT_MS;
    const hasCalled = hasStandbyCalled();
    const isExpected = hasCalled || (isNoted && nowMs() < (untilMs ?? Infinity));
    if (isExpected !== isNoted) void note.write(isExpected || null);
    isNoted = isExpected;
    return isExpected && !hasCalled;
  };
}
