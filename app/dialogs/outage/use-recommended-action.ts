/** The step that a cluster's header recommends. The page of its open incident shows the same step. */
import { useMutation } from '@tanstack/react-query';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { roleToStop } from '../../../electron/contract/state/operations.ts';
import { fleetStore } from '../../live/fleet.ts';
import { isOperationRunning } from '../../live/operations.ts';
import { engineCalls } from '../../state/calls.ts';
import { useEngineConnected } from '../../state/connection.ts';
import { useStore } from '../../state/store.ts';
import { type RecommendedAction, recommendedActionFor, recommendedActionInDrill } from './recommended-action.ts';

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
  if (drill === undefined) return recommendedActionFor(cluster);
  const { operationId } = drill;
  const isStopping = drill.isStopping === true || (stop.variables?.operationId === operationId && !stop.isError);
  const stopping = {
    label: isStopping ? 'Stopping the drill…' : 'Stop the drill',
    needs: roleToStop(drill.kind),
    run: () => stop.mutate({ operationId }),
    testId: 'drill-stop',
  };
  const during = recommendedActionInDrill(cluster, drill);
  return { ...during, drillId: operationId, actions: [...during.actions, stopping] };
}
