/** Runs a drill once for each of several seeds. The window drives it, whichever screen it shows. */
import { type DrillOrder, seedAfter } from '../../../electron/contract/drills.ts';
import type { Failure } from '../../../electron/contract/model.ts';
import { endOf } from '../../live/operations.ts';
import { calls } from '../../state/calls.ts';
import { failureOf } from '../../state/failure.ts';
import { createStore } from '../../state/store.ts';

export interface Series {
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
export const allSeries = createStore<Readonly<Record<string, Series | undefined>>>({});

export function changeSeries(clusterId: string, change: Partial<Series> | null): void {
  const before = allSeries.get()[clusterId];
  allSeries.set({ ...allSeries.get(), [clusterId]: change && before ? { ...before, ...change } : undefined });
}

/** The tab shows the last result in place of the editor until it is dismissed. */
export function dismissEndedSeries(clusterId: string): void {
  if (allSeries.get()[clusterId]?.state === 'ended') changeSeries(clusterId, null);
}

/** Resolves when the first run has started, and rejects if that is refused. */
export async function startSeries(order: DrillOrder, runs: number): Promise<void> {
  const { operationId } = await calls.drills.run.call(order);
  const series: Series = { firstSeed: order.seed, runs, passed: 0, operationId, state: 'running', refused: null };
  allSeries.set({ ...allSeries.get(), [order.clusterId]: series });
  void goOn(order, series);
}

/** Like the command line, it stops after the first run that does not pass. */
async function goOn(order: DrillOrder, { runs, operationId: first }: Series): Promise<void> {
  const { clusterId } = order;
  try {
    for (let passed = 1, operationId = first; (await endOf(operationId)).state === 'succeeded'; passed++) {
      changeSeries(clusterId, { passed });
      if (passed === runs || allSeries.get()[clusterId]?.state !== 'running') break;
      ({ operationId } = await calls.drills.run.call({ ...order, seed: seedAfter(order.seed, passed) }));
      changeSeries(clusterId, { operationId });
    }
    changeSeries(clusterId, { state: 'ended' });
  } catch (error) {
    changeSeries(clusterId, { state: 'ended', refused: failureOf(error) });
  }
}
