/** A cluster's changes, for the time axis of charts. */
import { skipToken, useQuery } from '@tanstack/react-query';
import { useEffect } from 'react';
import type { Mark } from '../../electron/contract/history.ts';
import { calls, refresh } from '../state/calls.ts';
import { useStore } from '../state/store.ts';
import { fleet } from './fleet.ts';

const none: readonly Mark[] = [];
/** The operations of other consoles are not announced. */
const ASK_AGAIN_MS = 5000;

export function useMarks(clusterId: string | null): readonly Mark[] {
  // Each mark and each new member comes with an operation, or with the start of a node.
  const occasion = useStore(fleet, (value) => {
    const { nodes = [] } = value?.clusters.find((cluster) => cluster.clusterId === clusterId) ?? {};
    const operations = value?.operations.map(({ operationId, state }) => operationId + state);
    return [operations, nodes.map(({ sample }) => sample?.startedAtUnixMs)].join();
  });
  useEffect(() => {
    if (occasion !== '') for (const call of [calls.history.marks, calls.history.coverage]) refresh(call);
  }, [occasion]);
  const { data = none } = useQuery(
    calls.history.marks.queryOptions({
      input: clusterId === null ? skipToken : { clusterId },
      refetchInterval: ASK_AGAIN_MS,
    }),
  );
  return data;
}
