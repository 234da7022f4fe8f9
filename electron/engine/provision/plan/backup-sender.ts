/**
 * The units that send a node's backups to a folder, in the system place (cluster-node/backups/sender.ts). They do not name
 * the folder, so they start while its mount hangs, and another folder needs no apply.
 */
import {
  backupSenderOf,
  hostPlace,
  type NodePlace,
  SYSTEM_USER,
} from '../../../../cluster-node/contract/host-layout.ts';
import type { Resource } from './resources.ts';
import { enabledUnits, hardening, noUnitFiles, programOf, unitText } from './unit.ts';

export function backupSender(nodeId: string, node: NodePlace, digest: (text: string) => string): Resource[] {
  const { socket, service } = backupSenderOf(nodeId);
  const texts = { [service.path]: serviceText(nodeId, node), [socket.path]: socketText(nodeId, node) };
  return [...enabledUnits(socket, texts, digest), { phase: 'Configuration', kind: 'socket', name: socket.name }];
}

export function noBackupSender(nodeId: string): Resource[] {
  const { socket, service } = backupSenderOf(nodeId);
  return [{ phase: 'Stop node', kind: 'noSocket', name: socket.name }, ...noUnitFiles(socket, service)];
}

function socketText(nodeId: string, node: NodePlace): string {
  return unitText({
    Unit: [
      ['Description', `Socket for sending the backups of the Synod node ${nodeId}`],
      // A console of an earlier release removes the node and leaves this unit.
      ['ConditionPathExists', node.config],
    ],
    Socket: [
      ['ListenStream', backupSenderOf(nodeId).address],
      ['SocketUser', SYSTEM_USER],
      ['SocketMode', '0600'],
      ['RemoveOnStop', 'yes'],
      ['Accept', 'yes'],
      ['MaxConnections', '4'],
    ],
    Install: [['WantedBy', 'multi-user.target']],
  });
}

function serviceText(nodeId: string, node: NodePlace): string {
  const { socket } = backupSenderOf(nodeId);
  const [, etc = '', state = '', run = ''] = hostPlace('system').roots;
  return unitText({
    Unit: [
      ['Description', `Sending of backups of the Synod node ${nodeId}`],
      ['PartOf', socket.name],
      ['CollectMode', 'inactive-or-failed'],
    ],
    Service: [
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
    ],
  });
}
