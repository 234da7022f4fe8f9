/**
 * When faults were active, for shading charts. The fleet's snapshot has the recent ones, the history the earlier ones.
 */

import { keepPreviousData, skipToken, useQuery } from '@tanstack/react-query';
import { useMemo } from 'react';
import type { FaultPeriod } from '../../electron/contract/monitoring/history.ts';
import type { FaultView } from '../../electron/contract/model/model.ts';
import type { Period } from '../../electron/contract/basics/period.ts';
import { engineCalls } from '../state/calls.ts';
import { useStore } from '../state/store.ts';
import { fleetStore } from './fleet.ts';

/** The fleet's snapshot contains ended faults for an hour. */
const REPORTED_MS = 3_600_000;
const none: readonly never[] = [];

/** `clusterId` null: no faults. `whole` null: the period is not known yet. */
export function useFaultPeriods(clusterId: string | null, whole: Period | null): readonly FaultPeriod[] {
  const reported = useStore(
    fleetStore,
    (value) => value?.clusters.find((cluster) => cluster.clusterId === clusterId)?.faults ?? none,
  );
  const isReported = useStore(
    fleetStore,
    (value) => whole === null || whole.fromUnixMs > (value?.atUnixMs ?? 0) - REPORTED_MS,
  );
  const question =
    clusterId === null || whole === null || isReported
      ? null
      : { clusterId, fromUnixMs: whole.fromUnixMs, toUnixMs: whole.toUnixMs };
  const { data: answered = none } = useQuery(
    engineCalls.history.faults.queryOptions({ input: question ?? skipToken, placeholderData: keepPreviousData }),
  );
  const recorded = question === null ? none : answered;
  return useMemo(() => mergeFaultPeriods(reported, recorded), [reported, recorded]);
}

/** Merges both lists. For faults in both, the fleet's snapshot wins. */
export function mergeFaultPeriods(
  reported: readonly FaultView[],
  recorded: readonly FaultPeriod[],
): readonly FaultPeriod[] {
  const current = reported
    .filter((fault) => fault.state !== 'notInjected')
    .map(({ faultId, kind, nodes, title, injectedAtUnixMs, endedAtUnixMs }) => ({
      faultId,
      kind,
      nodeIds: nodes.map(({ nodeId }) => nodeId),
      title,
      fromUnixMs: injectedAtUnixMs,
      toUnixMs: endedAtUnixMs,
    }));
  const names = new Set(current.map((period) => period.faultId));
  return [...recorded.filter((period) => !names.has(period.faultId)), ...current];
}
