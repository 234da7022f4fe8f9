import type { Logger } from 'pino';
import type { FleetStore } from '../../state/store/store.ts';
import { HistoryStore } from './store/history-store.ts';

/** Returns null if history is kept in memory only. */
export function openHistory({
  program,
  path,
  store,
  clock,
  log,
}: {
  readonly program: string | null;
  readonly path: string;
  readonly store: FleetStore;
  readonly clock: () => number;
  readonly log: Logger;
}): HistoryStore | null {
  if (program === null) return null;
  const about = { clusterId: null, hostId: null, nodeId: null, level: 'warn', subject: 'History' } as const;
  const onNotice = (text: string) => {
    try {
      store.appendEvent({ ...about, text });
    } catch (error) {
      // Storing the event may fail because of the same full disk.
      log.warn({ err: error }, text);
    }
  };
  return new HistoryStore({ program, path, nowUnixMs: clock(), onNotice });
}
