import { implement } from '@orpc/server';
import { fromRecoveryConsent } from '../../../contract/consent.ts';
import { recoveryCalls } from '../../../contract/recovery.ts';
import type { ProvisioningParts } from '../install/cluster/rollout.ts';
import { planChange } from '../runner/admission.ts';
import { refuseConflict } from '../runner/conflicts.ts';
import { beginChange } from '../runner/runner.ts';
import { previewOf, recovery } from './recovery.ts';

const os = implement(recoveryCalls);

export function recoveryHandlers(parts: ProvisioningParts) {
  return os.router({
    preview: os.preview.handler(async ({ input, signal }) => {
      refuseConflict(parts.operations, { cluster: parts.store.cluster(input.clusterId) });
      return previewOf((await planChange(parts, recovery, { order: { ...input, signal } })).facts);
    }),
    run: os.run.handler(({ input: { clusterId, without, confirmName, why, consent, acceptDowngrade, ...agreed } }) =>
      beginChange(parts, recovery, {
        order: { clusterId, without, agreed },
        confirmName,
        why,
        acceptDowngrade,
        consent: consent && fromRecoveryConsent(clusterId, consent),
      }),
    ),
  });
}
