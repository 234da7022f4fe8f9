import type { HostContext } from '../../hosts/registry/context.ts';
import { HistoryStore } from './store/history-store.ts';

/** Returns null if history is kept in memory only. */
export function openHistoryStore(
  { store, clock, log }: Pick<HostContext, 'store' | 'clock' | 'log'>,
  program: string | null,
  path: string,
): HistoryStore | null {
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
