/** The step that a cluster's header recommends. The page of its open incident shows the same step. */
import { useMutation } from '@tanstack/react-query';
import { type ClusterView, mayBeActiveFault } from '../../../electron/contract/model.ts';
import { fleetStore } from '../../live/fleet.ts';
import { isOperationRunning } from '../../live/operations.ts';
import { engineCalls } from '../../state/calls.ts';
import { useEngineConnected } from '../../state/connection.ts';
import { useStore } from '../../state/store.ts';
import { type RecommendedAction, recommendedActionFor } from './recommended-action.ts';

/** `drillId`: the operation of the drill that is running. `areFaultsOfDrill`: it has injected all active faults. */
export function useRecommendedAction(
  cluster: ClusterView,
): RecommendedAction & { drillId?: string; areFaultsOfDrill?: boolean } {
  const isConnected = useEngineConnected();
  const stop = useMutation(engineCalls.operations.stop.mutationOptions());
  const drill = useStore(fleetStore, (value) =>
    value?.operations.find(
      (one) => one.kind === 'drillRun' && one.clusterId === cluster.clusterId && isOperationRunning(one),
    ),
  );
  if (!isConnected) return { cause: null, nextStep: null, actions: [], runbook: undefined };
  const usual = recommendedActionFor(cluster);
  if (drill === undefined) return usual;
  const { operationId, title, startedAtUnixMs } = drill;
  const faults = cluster.faults.filter(mayBeActiveFault);
  const isStopping = stop.variables?.operationId === operationId && !stop.isError;
  const stopping = {
    label: isStopping ? 'Stopping the drill…' : 'Stop the drill',
    run: () => stop.mutate({ operationId }),
    testId: 'drill-stop',
  };
  // A problem that the drill did not inject keeps its advice.
  const isOwn = faults.length > 0 && faults.every((fault) => fault.injectedAtUnixMs >= startedAtUnixMs);
  if (!isOwn && cluster.wayOut) return { ...usual, drillId: operationId, actions: [...usual.actions, stopping] };
  return {
    drillId: operationId,
    areFaultsOfDrill: isOwn,
    cause: `${title} is running${isOwn ? `, and has injected: ${faults.map((one) => one.title).join('; ')}` : ''}.`,
    nextStep: 'The drill heals its faults when it ends or is stopped.',
    actions: [stopping],
    runbook: undefined,
  };
}
