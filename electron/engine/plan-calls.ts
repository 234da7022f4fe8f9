import { implement } from '@orpc/server';
import { planCalls } from '../contract/planned-steps.ts';
import { alertSettings } from './alerts/changes.ts';
import { runsOf } from './changes/admission.ts';
import { endMaintenance, enterMaintenance } from './maintenance/maintenance.ts';
import { rebootParts } from './maintenance/maintenance-calls.ts';
import { reboot } from './maintenance/reboot.ts';
import { backupSettings } from './provision/backup-settings.ts';
import { setAsideDeletion } from './provision/restoring/delete-set-aside.ts';
import { restart } from './provision/rollout/restart.ts';
import type { ProvisioningParts } from './provision/rollout/rollout.ts';
import { rotation } from './provision/rollout/rotation.ts';

const os = implement(planCalls);

export function planHandlers(shared: ProvisioningParts) {
  const parts = { ...rebootParts(shared), ...shared };
  async function stepsOf<Order, Facts>(
    change: {
      observe: (from: typeof parts, order: Order) => Facts | Promise<Facts>;
      plan: (order: Order, facts: Facts) => Parameters<typeof runsOf>[0];
    },
    order: Order,
  ) {
    return { runs: runsOf(change.plan(order, await change.observe(parts, order))) };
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
          return stepsOf(reboot, input);
      }
    }),
  });
}
