import { implement } from '@orpc/server';
import { recoveryCalls } from '../../../contract/recovery.ts';
import { planChange } from '../../changes/admission.ts';
import { refuseConflict } from '../../changes/conflicts.ts';
import { beginSlowChange } from '../../changes/slow-change.ts';
import type { ProvisioningParts } from '../rollout/rollout.ts';
import { previewOf, recovery } from './recovery.ts';

const os = implement(recoveryCalls);

export function recoveryHandlers(parts: ProvisioningParts) {
  return os.router({
    preview: os.preview.handler(async ({ input, signal }) => {
      refuseConflict(parts.operations, { cluster: parts.store.cluster(input.clusterId) });
      return previewOf((await planChange(parts, recovery, { order: { ...input, signal } })).facts);
    }),
    run: os.run.handler(({ input: { clusterId, without, confirmName, why, ...agreed } }) =>
      beginSlowChange(parts, recovery, { order: { clusterId, without, agreed }, confirmName, why }),
    ),
  });
}
