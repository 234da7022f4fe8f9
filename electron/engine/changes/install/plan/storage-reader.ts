/**
 * The units that give a node in `system` mode the state of LVM mirrors, multipath, btrfs and ZFS. The service runs as
 * root, and only while a node whose data lies on one of these is connected.
 */
import {
  hostPaths,
  type NodePaths,
  storageReaderUnits,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { STORAGE_TOOLS_SCRIPT } from '../../../../../cluster-node/shared/contract/host/storage-tools.ts';
import type { HostResource } from './resources.ts';
import { socketServiceResources } from './socket-service.ts';
import { quoteForSystemd } from './unit.ts';

export function storageReaderResources(
  nodeId: string,
  node: NodePaths,
  digest: (text: string) => string,
): HostResource[] {
  return socketServiceResources(storageReaderUnits(nodeId), {
    node,
    digest,
    socketTitle: `Socket for the state of the storage under the Synod node ${nodeId}`,
    title: `State of the storage under the Synod node ${nodeId}`,
    settings: [
      ['ExecStart', `/bin/sh -c ${quoteForSystemd(STORAGE_TOOLS_SCRIPT)}`],
      ['StandardInput', 'socket'],
      ['Slice', 'system.slice'],
      ['TimeoutStopSec', '2'],
      ['CapabilityBoundingSet', 'CAP_SYS_ADMIN CAP_DAC_READ_SEARCH'],
      ['NoNewPrivileges', 'yes'],
      ['ProtectSystem', 'strict'],
      ['InaccessiblePaths', hostPaths('system').nodesDir],
      ['RestrictAddressFamilies', 'AF_UNIX'],
      ['RestrictNamespaces', 'yes'],
      ['SystemCallFilter', '@system-service'],
      ['SystemCallErrorNumber', 'EPERM'],
    ],
  });
}
