/** Completes the context of all changes of clusters, and connects what the runner needs from the folders above it. */

import type { HostContext } from '../../hosts/registry/context.ts';
import type { OperationRun } from '../../state/operations/operations.ts';
import { abandonment } from '../generations/abandon.ts';
import { abandonDestruction } from '../install/cluster/removal.ts';
import type { ProvisioningParts } from '../install/cluster/rollout.ts';
import type { ApplyContext } from '../install/host/context.ts';
import { recallLeft } from '../members/returned-host.ts';
import { Claim } from '../record/claim.ts';
import { keepKnownRecord } from '../record/known-records.ts';
import { OperationLock } from '../record/operation-lock.ts';
import { refuseWhileHeld } from '../record/shared-record.ts';
import type { Outcome } from '../runner/change.ts';
import { runChange } from '../runner/runner.ts';

export function provisioningParts(parts: ApplyContext): ProvisioningParts {
  return {
    ...parts,
    newClaim: (request, at) => new Claim(parts, request, at),
    newLock: (title, at) => new OperationLock(parts, { title, mayVanish: false }, at),
    refuseWhileHeld: (cluster) => refuseWhileHeld(parts, cluster),
  };
}

/** A host that was forgotten may answer again, and still have nodes. */
export function recallReturningHosts({ store, hosts }: HostContext): void {
  hosts.onChange((hostId) => {
    if (!hosts.isReachable(hostId)) return;
    // These clusters were destroyed here meanwhile, so any record on the host is outdated.
    for (const clusterId of recallLeft(store, hosts.get(hostId)))
      keepKnownRecord(store, clusterId, { sequence: Number.MAX_SAFE_INTEGER, digest: '' });
  });
}

/** Abandons an unfinished destruction, or else restore or recovery, as part of `run`. Returns the outcome. */
export async function abandonOrder(parts: ProvisioningParts, clusterId: string, run: OperationRun): Promise<Outcome> {
  const { lifecycle, order } = parts.store.cluster(clusterId);
  if (lifecycle === 'destroying') return runChange(parts, abandonDestruction, { order: { clusterId }, run });
  if (!order) return 'Nothing is left to abandon.';
  return await runChange(parts, abandonment, { order: { clusterId, order, signal: run.signal }, run });
}
