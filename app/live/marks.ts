/** A cluster's changes and crashes, for the time axis of charts. */
import { skipToken, useQuery } from '@tanstack/react-query';
import { useEffect, useMemo } from 'react';
import type { Mark } from '../../electron/contract/history.ts';
import type { Incident } from '../../electron/contract/incidents.ts';
import { calls, refresh } from '../state/calls.ts';
import { useStore } from '../state/store.ts';
import { fleet } from './fleet.ts';
import { incidents } from './incidents/incidents.ts';

const none: readonly Mark[] = [];
/** The operations of other consoles are not announced. */
const ASK_AGAIN_MS = 5000;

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
  const { data = none } = useQuery(
    calls.history.marks.queryOptions({
      input: clusterId === null ? skipToken : { clusterId },
      refetchInterval: ASK_AGAIN_MS,
    }),
  );
  const known = useStore(incidents);
  return useMemo(() => [...data, ...crashMarks(known, clusterId)], [data, known, clusterId]);
}

function crashMarks(known: readonly Incident[], clusterId: string | null): Mark[] {
  const { nodes = [] } = fleet.get()?.clusters.find((cluster) => cluster.clusterId === clusterId) ?? {};
  return known
    .flatMap((incident) => (incident.clusterId === clusterId ? [incident, ...(incident.symptoms ?? [])] : []))
    .flatMap(({ crashes = [], hostId }) => {
      const title = `${nodes.find((node) => node.hostId === hostId)?.name ?? 'A node'} crashed`;
      return crashes.map((period) => ({ ...period, title }));
    });
}
