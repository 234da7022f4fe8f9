/** A service that systemd starts for each connection of a node, to do what the node's sandbox forbids. */
import {
  type NodePaths,
  type SocketUnits,
  SYSTEM_USER,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { HostResource } from './resources.ts';
import { enabledUnitResources, absentUnitResources, type SystemdUnitSetting, systemdUnitText } from './unit.ts';

interface SocketService {
  readonly node: NodePaths;
  readonly digest: (text: string) => string;
  readonly socketTitle: string;
  readonly title: string;
  readonly settings: readonly SystemdUnitSetting[];
}

export function socketServiceResources(
  { socket, service, address }: SocketUnits,
  given: SocketService,
): HostResource[] {
  const texts = {
    [service.path]: systemdUnitText({
      Unit: [
        ['Description', given.title],
        ['PartOf', socket.name],
        ['CollectMode', 'inactive-or-failed'],
      ],
      Service: given.settings,
    }),
    [socket.path]: systemdUnitText({
      Unit: [['Description', given.socketTitle]],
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
  return [
    ...enabledUnitResources(socket, texts, given.digest),
    { phase: 'Configuration', kind: 'socket', name: socket.name },
  ];
}

export function absentSocketServiceResources({ socket, service }: SocketUnits): HostResource[] {
  return [{ phase: 'Stop node', kind: 'noSocket', name: socket.name }, ...absentUnitResources(socket, service)];
}
