/**
 * The units that send a node's backups to a folder, in `system` mode (cluster-node/services/backups/sender.ts). They do
 * not name the folder, so they start while its mount hangs, and another folder needs no apply.
 */
import {
  backupSenderUnits,
  hostPaths,
  type NodePaths,
  SYSTEM_USER,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { HostResource } from './resources.ts';
import { socketService } from './socket-service.ts';
import { hardeningSettings, nodeProgramOf } from './unit.ts';

export function backupSenderResources(
  nodeId: string,
  node: NodePaths,
  digest: (text: string) => string,
): HostResource[] {
  const [, etc = '', state = '', run = ''] = hostPaths('system').roots;
  return socketService(backupSenderUnits(nodeId), {
    node,
    digest,
    socketTitle: `Socket for sending the backups of the Synod node ${nodeId}`,
    title: `Sending of backups of the Synod node ${nodeId}`,
    settings: [
      ['ExecStart', `${nodeProgramOf(node)} send`],
      ['StandardInput', 'socket'],
      ['StandardOutput', 'journal'],
      ['User', SYSTEM_USER],
      ['Group', SYSTEM_USER],
      // A template's own slice would outlive the node.
      ['Slice', 'system.slice'],
      ['Nice', '10'],
      ['TimeoutStopSec', '2'],
      ['LimitCORE', '0'],
      ['InaccessiblePaths', `${etc} -${run}`],
      ['ReadOnlyPaths', state],
      ['RestrictAddressFamilies', 'AF_UNIX'],
      ...hardeningSettings(''),
      // To give files the group of a shared directory. Without capabilities, that must be one of the user's own groups.
      ['SystemCallFilter', 'fchown'],
    ],
  });
}
