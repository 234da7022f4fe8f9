/**
 * The units that send a node's backups to a folder, in the system place (cluster-node/services/backups/sender.ts). They do not name
 * the folder, so they start while its mount hangs, and another folder needs no apply.
 */
import {
  backupSenderOf,
  hostPlace,
  type NodePlace,
  SYSTEM_USER,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { Resource } from './resources.ts';
import { socketService } from './socket-service.ts';
import { hardening, programOf } from './unit.ts';

export function backupSender(nodeId: string, node: NodePlace, digest: (text: string) => string): Resource[] {
  const [, etc = '', state = '', run = ''] = hostPlace('system').roots;
  return socketService(backupSenderOf(nodeId), {
    node,
    digest,
    socketTitle: `Socket for sending the backups of the Synod node ${nodeId}`,
    title: `Sending of backups of the Synod node ${nodeId}`,
    settings: [
      ['ExecStart', `${programOf(node)} send`],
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
      ...hardening(''),
      // To give files the group of a shared directory. Without capabilities, that must be one of the user's own groups.
      ['SystemCallFilter', 'fchown'],
    ],
  });
}
