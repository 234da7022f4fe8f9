/** A host needs the maintenance lock of every cluster with a node on it. Used by the console and the host's command. */
import type { MaintenanceLockRefusal, MaintenanceLockResult, MaintenanceLockRequest } from './maintenance.ts';

/** The maintenance lock of one node's cluster. */
export interface NodeMaintenanceLock {
  take(request: MaintenanceLockRequest): Promise<MaintenanceLockResult>;
  release(isForced: boolean, lockId?: string): Promise<MaintenanceLockResult>;
}

export interface LockRetryOptions {
  readonly waitMs: number;
  readonly nowMs: () => number;
  /** Should take a random time, so that hosts which have collided do not collide again. */
  readonly pause: (refusal: MaintenanceLockRefusal) => Promise<void>;
}

/**
 * Acquires all locks or none, so that two hosts never wait for each other. After a refusal, a lock is kept if it was
 * already held, or if another command has extended it meanwhile.
 */
export async function acquireMaintenanceLocks(
  locks: readonly NodeMaintenanceLock[],
  request: MaintenanceLockRequest,
): Promise<MaintenanceLockResult> {
  const taken: { turn: NodeMaintenanceLock; turnId: string | undefined }[] = [];
  for (const turn of locks) {
    const result = await turn.take(request);
    if (result.kind !== 'done') {
      await Promise.all(taken.map((one) => one.turn.release(true, one.turnId)));
      return result;
    }
    if (result.isChanged) taken.push({ turn, turnId: result.turnId });
  }
  return { kind: 'done', isChanged: taken.length > 0 };
}

export async function releaseMaintenanceLocks(
  locks: readonly NodeMaintenanceLock[],
  isForced: boolean,
): Promise<MaintenanceLockResult> {
  const results = await Promise.all(locks.map((lock) => lock.release(isForced)));
  const isChanged = results.some((result) => result.kind === 'done' && result.isChanged);
  return results.find(({ kind }) => kind !== 'done') ?? { kind: 'done', isChanged };
}

/** Retries until the call succeeds, the timeout expires, or waiting cannot help. */
export async function retryLockCall(
  attempt: () => Promise<MaintenanceLockResult>,
  patience: LockRetryOptions,
): Promise<MaintenanceLockResult> {
  const untilMs = patience.nowMs() + patience.waitMs;
  for (;;) {
    const result = await attempt();
    if (result.kind === 'done' || result.kind === 'tooFewVoters') return result;
    if (patience.nowMs() >= untilMs) return result;
    await patience.pause(result);
  }
}
