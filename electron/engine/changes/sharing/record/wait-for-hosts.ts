/** How long a call waits for the hosts' records and audit logs, before it goes on with this console's copy. */
import { abortableSleep } from '../../../state/basics/pause.ts';

export const HOSTS_ANSWER_WITHIN_MS = 3000;

export interface AskedHost {
  readonly done: Promise<unknown>;
  /** How long this host may take once enough others have answered. */
  readonly graceMs: number;
}

interface Patience {
  /** Settles when enough hosts have answered. */
  readonly enough: Promise<unknown>;
  readonly withinMs?: number;
  /** A person is being asked for a password. That time does not count. */
  readonly isAsking?: () => boolean;
  readonly signal?: AbortSignal | undefined;
}

/** Never rejects. */
export async function waitForHosts(asked: readonly AskedHost[], patience: Patience): Promise<void> {
  const { enough, withinMs = HOSTS_ANSWER_WITHIN_MS } = patience;
  const waited = new AbortController();
  const signal = patience.signal ? AbortSignal.any([waited.signal, patience.signal]) : waited.signal;
  const graceBegins = Promise.allSettled([enough]);
  const answers = asked.map(({ done, graceMs }) =>
    Promise.race([done, graceBegins.then(() => abortableSleep(graceMs, signal))]),
  );
  const limit = async () => {
    await abortableSleep(withinMs, signal);
    while (patience.isAsking?.() && !signal.aborted) await abortableSleep(HOSTS_ANSWER_WITHIN_MS, signal);
  };
  await Promise.race([Promise.allSettled(answers), limit()]);
  waited.abort();
}
