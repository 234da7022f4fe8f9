/** A cluster's changes, for the time axis of charts. */
import { skipToken, useQuery } from '@tanstack/react-query';
import { useEffect } from 'react';
import type { Mark } from '../../electron/contract/history.ts';
import { calls, refresh } from '../state/calls.ts';
import { useStore } from '../state/store.ts';
import { fleet } from './fleet.ts';

const none: readonly Mark[] = [];

export function useMarks(clusterId: string | null): readonly Mark[] {
  // Each mark comes with an operation, or with the start of a node.
  const occasion = useStore(fleet, (value) => {
    const { nodes = [] } = value?.clusters.find((cluster) => cluster.clusterId === clusterId) ?? {};
    const operations = value?.operations.map(({ operationId, state }) => operationId + state);
    return [operations, nodes.map(({ sample }) => sample?.startedAtUnixMs)].join();
  });
  useEffect(() => {
    if (occasion !== '') refresh(calls.history.marks);
  }, [occasion]);
  return (
    useQuery(calls.history.marks.queryOptions({ input: clusterId === null ? skipToken : { clusterId } })).data ?? none
  );
}
