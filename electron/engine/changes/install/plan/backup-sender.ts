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
import { socketServiceResources } from './socket-service.ts';
import { unitHardeningSettings, nodeProgramOf } from './unit.ts';

export function backupSenderResources(
  nodeId: string,
  node: NodePaths,
  digest: (text: string) => string,
): HostResource[] {
  const [, etc = '', state = '', run = ''] = hostPaths('system').roots;
  return socketServiceResources(backupSenderUnits(nodeId), {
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
      // By default a template unit gets its own slice, which would remain after the node is removed.
      ['Slice', 'system.slice'],
      ['Nice', '10'],
      ['TimeoutStopSec', '2'],
      ['LimitCORE', '0'],
      ['InaccessiblePaths', `${etc} -${run}`],
      ['ReadOnlyPaths', state],
      ['RestrictAddressFamilies', 'AF_UNIX'],
      ...unitHardeningSettings(''),
      // Lets the sender give files the group of a shared directory. It has no capabilities, so its user must be in that
      // group.
      ['SystemCallFilter', 'fchown'],
    ],
  });
}
