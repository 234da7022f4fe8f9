/** The engine's judgement of the hosts' health. */
import { useEffect } from 'react';
import { wholes } from '../../electron/contract/changes.ts';
import type { HostHealth, HostHealthSummary } from '../../electron/contract/host-health.ts';
import { engine } from '../state/connection.ts';
import { createStore, useStore } from '../state/store.ts';
import { follow } from './follow.ts';
import { type Answer, useAnswer } from './use-answer.ts';

/** null until the first answer arrives. */
export const hostHealths = createStore<readonly HostHealthSummary[] | null>(null);

/** Keeps `hostHealths` current. Called once. */
export function watchHostHealths(): void {
  follow({
    open: async (client, signal) => wholes<HostHealthSummary[]>(await client.health.changes(undefined, { signal })),
    onValue: hostHealths.set,
    whenItEnds: 'reopen',
  });
}

const none: readonly HostHealthSummary[] = [];

export function useHostHealths(): readonly HostHealthSummary[] {
  return useStore(hostHealths) ?? none;
}

const ASK_EVERY_MS = 10_000;
const askHealth = (request: { hostId: string }): Promise<HostHealth> => engine().health.get(request);

/**
 * The health of one host with disks, forecasts and drives, requested every ten seconds. Show `last`, which stays during
 * a request.
 */
export function useHostHealth(hostId: string): Answer<HostHealth> {
  const answer = useAnswer({ hostId }, askHealth);
  const { again } = answer;
  useEffect(() => {
    const timer = setInterval(again, ASK_EVERY_MS);
    return () => clearInterval(timer);
  }, [again]);
  return answer;
}
