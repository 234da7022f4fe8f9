/** A cluster's changes, for the time axis of charts. */
import { skipToken, useQuery } from '@tanstack/react-query';
import { useEffect } from 'react';
import type { ChartMark } from '../../electron/contract/monitoring/history.ts';
import { engineCalls, refreshQueries } from '../state/calls.ts';
import { useStore } from '../state/store.ts';
import { fleetStore } from './fleet.ts';

const none: readonly ChartMark[] = [];
/** The polling interval. The engine sends no notification for the operations of other consoles. */
const ASK_AGAIN_MS = 5000;

export function useChartMarks(clusterId: string | null): readonly ChartMark[] {
  // Refetch when an operation changes or a node starts: only these events add marks or members.
  const occasion = useStore(fleetStore, (value) => {
    const { nodes = [] } = value?.clusters.find((cluster) => cluster.clusterId === clusterId) ?? {};
    const operations = value?.operations.map(({ operationId, state }) => operationId + state);
    return [operations, nodes.map(({ sample }) => sample?.startedAtUnixMs)].join();
  });
  useEffect(() => {
    if (occasion !== '')
      for (const call of [engineCalls.history.marks, engineCalls.history.coverage]) refreshQueries(call);
  }, [occasion]);
  const { data = none } = useQuery(
    engineCalls.history.marks.queryOptions({
      input: clusterId === null ? skipToken : { clusterId },
      refetchInterval: ASK_AGAIN_MS,
    }),
  );
  return data;
}
