/** The engine's judgement of the hosts' health. */
import { useQuery, type UseQueryResult } from '@tanstack/react-query';
import { fromJsonDiffs } from '../../electron/contract/basics/json-diff.ts';
import type { HostHealth, HostHealthSummary } from '../../electron/contract/monitoring/host-health.ts';
import { whileVisible } from '../state/attention.ts';
import { engineCalls } from '../state/calls.ts';
import { createStore, useStore } from '../state/store.ts';
import { followStream } from './follow.ts';

const hostHealths = createStore<readonly HostHealthSummary[]>([]);

/** Keeps `hostHealths` current. Called once. */
export function watchHostHealths(): void {
  whileVisible(() =>
    followStream({
      open: async (client, signal) =>
        fromJsonDiffs<HostHealthSummary[]>(await client.health.changes(undefined, { signal })),
      onValue: hostHealths.set,
      whenItEnds: 'reopen',
    }),
  );
}

export function useHostHealths(): readonly HostHealthSummary[] {
  return useStore(hostHealths);
}

const ASK_INTERVAL_MS = 10_000;

/** The health of one host with disks, forecasts and drives, requested every ten seconds. */
export function useHostHealth(hostId: string): UseQueryResult<HostHealth> {
  return useQuery(engineCalls.health.get.queryOptions({ input: { hostId }, refetchInterval: ASK_INTERVAL_MS }));
}
