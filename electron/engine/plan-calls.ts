import { implement } from '@orpc/server';
import { planCalls } from '../contract/planned-steps.ts';
import { alertSettings } from './changes/alerts/changes.ts';
import { rotation } from './changes/certificates/rotation.ts';
import { backupSettings } from './changes/clusters/backup-settings.ts';
import { restart } from './changes/install/cluster/restart.ts';
import type { ProvisioningParts } from './changes/install/cluster/rollout.ts';
import { endMaintenance, enterMaintenance } from './changes/maintenance/maintenance.ts';
import { rebootParts } from './changes/maintenance/maintenance-calls.ts';
import { reboot } from './changes/maintenance/reboot.ts';
import { setAsideDeletion } from './changes/restore/delete-set-aside.ts';
import { planChange, previewOfPlan } from './changes/runner/admission.ts';
import type { Change } from './changes/runner/change.ts';
import { FailureError } from './state/failures/failure.ts';
import type { StoredCluster } from './state/store/records.ts';

const os = implement(planCalls);

export function planHandlers(shared: ProvisioningParts) {
  const parts = { ...rebootParts(shared), ...shared };
  async function stepsOf<Order, Facts, Cluster extends StoredCluster | null>(
    change: Change<Order, Facts, typeof parts, Cluster>,
    order: Order,
  ) {
    const { plan } = await planChange(parts, change, { order });
    const lasting = plan.refusals?.find((one) => !(one instanceof FailureError && one.failure.kind === 'busy'));
    return previewOfPlan({ ...plan, refusals: lasting ? [lasting] : [] });
  }
  return os.router({
    steps: os.steps.handler(({ input }) => {
      switch (input.kind) {
        case 'restart':
          return stepsOf(restart, input);
        case 'deleteSetAside':
          return stepsOf(setAsideDeletion, input);
        case 'alertSettings':
          return stepsOf(alertSettings, input);
        case 'backupSettings':
          return stepsOf(backupSettings, input);
        case 'rotation':
          return stepsOf(rotation, input);
        case 'enterMaintenance':
          return stepsOf(enterMaintenance, input);
        case 'endMaintenance':
          return stepsOf(endMaintenance, input);
        case 'reboot':
          return stepsOf(reboot, { ...input, isPreview: true });
      }
    }),
  });
}
