/** A service that systemd starts for each connection of a node, to do what the node's sandbox forbids. */
import {
  type NodePlace,
  type SocketUnits,
  SYSTEM_USER,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { Resource } from './resources.ts';
import { enabledUnits, noUnitFiles, type Setting, unitText } from './unit.ts';

interface SocketService {
  readonly node: NodePlace;
  readonly digest: (text: string) => string;
  readonly socketTitle: string;
  readonly title: string;
  readonly settings: readonly Setting[];
}

export function socketService({ socket, service, address }: SocketUnits, given: SocketService): Resource[] {
  const texts = {
    [service.path]: unitText({
      Unit: [
        ['Description', given.title],
        ['PartOf', socket.name],
        ['CollectMode', 'inactive-or-failed'],
      ],
      Service: given.settings,
    }),
    [socket.path]: unitText({
      Unit: [
        ['Description', given.socketTitle],
        // A console of an earlier release removes the node and leaves this unit.
        ['ConditionPathExists', given.node.config],
      ],
      Socket: [
        ['ListenStream', address],
        ['SocketUser', SYSTEM_USER],
        ['SocketMode', '0600'],
        ['RemoveOnStop', 'yes'],
        ['Accept', 'yes'],
        ['MaxConnections', '4'],
      ],
      Install: [['WantedBy', 'multi-user.target']],
    }),
  };
  return [...enabledUnits(socket, texts, given.digest), { phase: 'Configuration', kind: 'socket', name: socket.name }];
}

export function noSocketService({ socket, service }: SocketUnits): Resource[] {
  return [{ phase: 'Stop node', kind: 'noSocket', name: socket.name }, ...noUnitFiles(socket, service)];
}
