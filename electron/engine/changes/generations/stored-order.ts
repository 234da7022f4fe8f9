/**
 * What restores and recoveries do with their stored order. `phases.ts` stores it before the first node stops. Their
 * success ends it. After a failure it stays, to be continued or abandoned, unless no data was touched yet.
 */

import { unfinishedReseed } from '../../monitoring/status/unfinished-order.ts';
import { generationOf, type ReseedOrder } from '../../state/store/records.ts';
import type { ClusterWork } from '../install/cluster/rollout.ts';
import { REPLACES_DATA } from '../runner/conflicts.ts';
import { resultOf } from '../runner/outcomes.ts';
import { runNested } from '../runner/runner.ts';
import { abandonment } from './abandon.ts';

/** Part of a plan. */
export const keepsOrder = { unfinished: 'ends', touches: REPLACES_DATA, onFailure: afterFailure } as const;

/** Abandons the order under the lock of the change that has stored it. Returns the outcome. */
export async function abandonWithin(work: ClusterWork, order: ReseedOrder): Promise<string> {
  const abandon = { clusterId: work.cluster.clusterId, order, signal: work.run.signal };
  return resultOf(await runNested(work, abandonment, { order: abandon })).detail;
}

/** Before the generation has begun, the nodes start again on the data that they have. */
async function afterFailure(work: ClusterWork, error: unknown): Promise<unknown> {
  const { parts, run } = work;
  const now = parts.store.cluster(work.cluster.clusterId);
  if (now.lifecycle !== 'provisioning') await parts.seeds.discard(now.clusterId, generationOf(now) + 1);
  else if (now.order && unfinishedReseed(now)?.stage === 'stopping' && !run.signal.aborted)
    await abandonWithin(work, now.order).catch((err: unknown) =>
      parts.log.warn({ err }, 'the stored change request was not reverted'),
    );
  return error;
}
