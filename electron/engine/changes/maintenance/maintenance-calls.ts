import { setTimeout as sleep } from 'node:timers/promises';
import { implement } from '@orpc/server';
import { maintenanceCalls } from '../../../contract/maintenance.ts';
import { ownIdentity } from '../../state/computer/identity.ts';
import { beginChange } from '../runner/runner.ts';
import { endMaintenance, enterMaintenance, type MaintenanceParts } from './maintenance.ts';
import { type RebootParts, reboot } from './reboot.ts';
import { type RebootHostParts, SshRebootHost } from './reboot-host.ts';

const os = implement(maintenanceCalls);

const LOOK_MS = 1000;

type Parts = MaintenanceParts & RebootHostParts & Pick<RebootParts, 'clock'>;

export function rebootParts(parts: Parts): RebootParts {
  return {
    ...parts,
    hostOf: (hostId, signal = new AbortController().signal) => new SshRebootHost(parts, hostId, signal),
    ownIdentity,
    pause: (signal) => sleep(LOOK_MS, undefined, { signal }),
  };
}

export function maintenanceHandlers(parts: Parts) {
  return os.router({
    enter: os.enter.handler(({ input }) => beginChange(parts, enterMaintenance, { order: input, why: input.why })),
    exit: os.exit.handler(({ input }) => beginChange(parts, endMaintenance, { order: input, why: input.why })),
    reboot: os.reboot.handler(({ input }) => beginChange(rebootParts(parts), reboot, { order: input, why: input.why })),
  });
}
