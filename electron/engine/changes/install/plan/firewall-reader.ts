/** The units that tell a node in `system` mode about changes of the firewall. The service runs only while the node is connected. */
import {
  firewallReaderUnits,
  hostPaths,
  type NodePaths,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { HostResource } from './resources.ts';
import { socketServiceResources } from './socket-service.ts';
import { quoteForSystemd } from './unit.ts';

/** It ends with nft, or when the node disconnects. It uses nothing that the node sends. */
const SCRIPT = '{ nft monitor; kill $$; } & read -r line; exit 0';

export function firewallReaderResources(
  nodeId: string,
  node: NodePaths,
  digest: (text: string) => string,
): HostResource[] {
  return socketServiceResources(firewallReaderUnits(nodeId), {
    node,
    digest,
    socketTitle: `Socket for the firewall changes that the Synod node ${nodeId} records`,
    title: `Firewall changes for the Synod node ${nodeId}`,
    settings: [
      ['ExecStart', `/bin/sh -c ${quoteForSystemd(SCRIPT)}`],
      ['StandardInput', 'socket'],
      ['Slice', 'system.slice'],
      ['TimeoutStopSec', '2'],
      ['Nice', '10'],
      ['CPUQuota', '10%'],
      // nft caches the whole ruleset. It must fail an allocation first, because the node counts the host's OOM kills.
      ['LimitDATA', '128M'],
      ['MemoryMax', '192M'],
      ['LimitCORE', '0'],
      ['CapabilityBoundingSet', 'CAP_NET_ADMIN'],
      ['NoNewPrivileges', 'yes'],
      ['ProtectSystem', 'strict'],
      ['ProtectHome', 'yes'],
      ['InaccessiblePaths', hostPaths('system').nodesDir],
      ['RestrictAddressFamilies', 'AF_UNIX AF_NETLINK'],
      ['RestrictNamespaces', 'yes'],
      ['SystemCallFilter', '@system-service'],
      ['SystemCallErrorNumber', 'EPERM'],
    ],
  });
}
