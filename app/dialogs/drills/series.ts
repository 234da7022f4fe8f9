/** Runs a drill once for each of several seeds. The window drives it, whichever screen it shows. */
import { type DrillRequest, seedOfRepetition } from '../../../electron/contract/drills/drills.ts';
import type { Failure } from '../../../electron/contract/model/model.ts';
import { waitForOperation } from '../../live/operations.ts';
import { engineCalls } from '../../state/calls.ts';
import { failureOf } from '../../state/failure.ts';
import { createStore } from '../../state/store.ts';

export interface DrillSeries {
  readonly firstSeed: number;
  readonly runs: number;
  readonly passed: number;
  /** The run that is under way, or the last one. */
  readonly operationId: string;
  /** `last`: the operator wants no further run. */
  readonly state: 'running' | 'last' | 'ended';
  /** Why the next run did not start. */
  readonly refused: Failure | null;
}

/** Keyed by cluster id. */
export const drillSeriesByCluster = createStore<Readonly<Record<string, DrillSeries | undefined>>>({});

export function updateDrillSeries(clusterId: string, change: Partial<DrillSeries> | null): void {
  const before = drillSeriesByCluster.get()[clusterId];
  drillSeriesByCluster.set({
    ...drillSeriesByCluster.get(),
    [clusterId]: change && before ? { ...before, ...change } : undefined,
  });
}

/** The tab shows the last result in place of the editor until it is dismissed. */
export function dismissEndedDrillSeries(clusterId: string): void {
  if (drillSeriesByCluster.get()[clusterId]?.state === 'ended') updateDrillSeries(clusterId, null);
}

/** Resolves when the first run has started, and rejects if that is refused. */
export async function startDrillSeries(order: DrillRequest, runs: number): Promise<void> {
  const { operationId } = await engineCalls.drills.run.call(order);
  const series: DrillSeries = { firstSeed: order.seed, runs, passed: 0, operationId, state: 'running', refused: null };
  drillSeriesByCluster.set({ ...drillSeriesByCluster.get(), [order.clusterId]: series });
  void goOn(order, series);
}

/** Like the command line, it stops after the first run that does not pass. */
async function goOn(order: DrillRequest, { runs, operationId: first }: DrillSeries): Promise<void> {
  const { clusterId } = order;
  try {
    for (let passed = 1, operationId = first; (await waitForOperation(operationId)).state === 'succeeded'; passed++) {
      updateDrillSeries(clusterId, { passed });
      if (passed === runs || drillSeriesByCluster.get()[clusterId]?.state !== 'running') break;
      ({ operationId } = await engineCalls.drills.run.call({ ...order, seed: seedOfRepetition(order.seed, passed) }));
      updateDrillSeries(clusterId, { operationId });
    }
    updateDrillSeries(clusterId, { state: 'ended' });
  } catch (error) {
    updateDrillSeries(clusterId, { state: 'ended', refused: failureOf(error) });
  }
}
