/** The timer that reads SMART as root for a node in `system` mode, which may not open any device itself. */
import {
  smartTimerUnitsOf,
  hostPaths,
  type NodePaths,
  SYSTEM_USER,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { DRIVE_POLL_INTERVAL_MS } from '../../../../../cluster-node/shared/contract/host/host-report.ts';
import type { HostResource } from './resources.ts';
import { enabledUnitResources, absentUnitResources, nodeProgramOf, systemdUnitText } from './unit.ts';

export function smartTimerResources(nodeId: string, node: NodePaths, digest: (text: string) => string): HostResource[] {
  const { timer, service } = smartTimerUnitsOf(nodeId);
  const texts = { [service.path]: serviceText(nodeId, node), [timer.path]: timerText(nodeId) };
  return [...enabledUnitResources(timer, texts, digest), { phase: 'Configuration', kind: 'timer', name: timer.name }];
}

export function absentSmartTimerResources(nodeId: string): HostResource[] {
  const { timer, service, folder } = smartTimerUnitsOf(nodeId);
  return [
    { phase: 'Stop node', kind: 'noTimer', name: timer.name, service: service.name },
    ...absentUnitResources(timer, service),
    // The timer may create the folder until it is stopped, so delete it in this phase, after the host is inspected again.
    { phase: 'Remove programs', kind: 'noTree', path: folder },
  ];
}

function timerText(nodeId: string): string {
  return systemdUnitText({
    Unit: [['Description', `Regular reading of SMART for the Synod node ${nodeId}`]],
    Timer: [
      ['OnActiveSec', '5'],
      ['OnUnitActiveSec', String(DRIVE_POLL_INTERVAL_MS / 1000)],
      ['AccuracySec', '5'],
    ],
    Install: [['WantedBy', 'multi-user.target']],
  });
}

/** PrivateDevices and ProtectClock cannot be used: both hide the drives. */
function serviceText(nodeId: string, node: NodePaths): string {
  const { name, reading } = smartTimerUnitsOf(nodeId);
  return systemdUnitText({
    Unit: [['Description', `Reading of SMART for the Synod node ${nodeId}`]],
    Service: [
      ['Type', 'oneshot'],
      ['ExecStart', `${nodeProgramOf(node)} drives ${reading}`],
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
