/** Only one engine can use a state folder, so a program joins the running one or opens its own. */
import { setTimeout as pause } from 'node:timers/promises';
import { failureOf } from '../engine/state/failures/failure.ts';

const JOIN_TIMEOUT_MS = 30_000;
const JOIN_POLL_MS = 100;

/**
 * `join` returns null when there is no engine to join. This waits for one that holds the folder but cannot be joined: it
 * is starting or closing.
 */
export async function retryJoinOrOpenEngine<T>(join: () => Promise<T | null>, open: () => Promise<T>): Promise<T> {
  const untilMs = performance.now() + JOIN_TIMEOUT_MS;
  for (;;) {
    const joined = await join();
    if (joined !== null) return joined;
    try {
      return await open();
    } catch (error) {
      if (failureOf(error).kind !== 'stateFolderInUse' || performance.now() > untilMs) throw error;
    }
    await pause(JOIN_POLL_MS);
  }
}
