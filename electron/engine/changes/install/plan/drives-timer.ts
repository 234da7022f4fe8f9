/** The timer that reads SMART as root for a node in `system` mode, which may not open any device itself. */
import {
  drivesTimerOf,
  hostPaths,
  type NodePaths,
  SYSTEM_USER,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { DRIVES_INTERVAL_MS } from '../../../../../cluster-node/shared/contract/host/host-report.ts';
import type { HostResource } from './resources.ts';
import { enabledUnits, absentUnitFiles, nodeProgramOf, unitText } from './unit.ts';

export function drivesTimerResources(
  nodeId: string,
  node: NodePaths,
  digest: (text: string) => string,
): HostResource[] {
  const { timer, service } = drivesTimerOf(nodeId);
  const texts = { [service.path]: serviceText(nodeId, node), [timer.path]: timerText(nodeId) };
  return [...enabledUnits(timer, texts, digest), { phase: 'Configuration', kind: 'timer', name: timer.name }];
}

export function absentDrivesTimer(nodeId: string): HostResource[] {
  const { timer, service, folder } = drivesTimerOf(nodeId);
  return [
    { phase: 'Stop node', kind: 'noTimer', name: timer.name, service: service.name },
    ...absentUnitFiles(timer, service),
    // The timer may create the folder until it is stopped, so delete it in this phase, after the host is inspected again.
    { phase: 'Remove programs', kind: 'noTree', path: folder },
  ];
}

function timerText(nodeId: string): string {
  return unitText({
    Unit: [['Description', `Regular reading of SMART for the Synod node ${nodeId}`]],
    Timer: [
      ['OnActiveSec', '5'],
      ['OnUnitActiveSec', String(DRIVES_INTERVAL_MS / 1000)],
      ['AccuracySec', '5'],
    ],
    Install: [['WantedBy', 'multi-user.target']],
  });
}

/** PrivateDevices and ProtectClock cannot be used: both hide the drives. */
function serviceText(nodeId: string, node: NodePaths): string {
  const { name, reading } = drivesTimerOf(nodeId);
  return unitText({
    Unit: [
      ['Description', `Reading of SMART for the Synod node ${nodeId}`],
      // Consoles of earlier releases leave this unit behind when they remove the node.
      ['ConditionPathExists', node.config],
    ],
    Service: [
      ['Type', 'oneshot'],
      ['ExecStart', `${nodeProgramOf(node)} drives ${reading}`],
      // After a rollback, the program may not know this command.
      ['SuccessExitStatus', '2'],
      ['TimeoutStartSec', '180'],
      ['TimeoutStopSec', '5'],
      ['Nice', '10'],
      ['Group', SYSTEM_USER],
      ['UMask', '0027'],
      ['RuntimeDirectory', name],
      ['RuntimeDirectoryMode', '0750'],
      ['RuntimeDirectoryPreserve', 'yes'],
      // These capabilities allow ATA and SCSI commands, NVMe commands, and the device files of RAID controllers.
      ['CapabilityBoundingSet', 'CAP_SYS_RAWIO CAP_SYS_ADMIN CAP_MKNOD'],
      ['NoNewPrivileges', 'yes'],
      ['ProtectSystem', 'strict'],
      ['ProtectHome', 'yes'],
      ['InaccessiblePaths', hostPaths('system').nodesDir],
      ['RestrictAddressFamilies', 'AF_UNIX'],
      ['RestrictNamespaces', 'yes'],
      ['SystemCallFilter', '@system-service'],
      ['SystemCallErrorNumber', 'EPERM'],
    ],
  });
}
