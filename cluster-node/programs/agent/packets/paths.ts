/** Which packets a fault means on this host. Another cluster here has other ports, or listens on other addresses. */
import type { KernelFault } from '../../../shared/contract/faults/fault.ts';
import { EVERYWHERE, type PacketAim } from '../../../shared/contract/faults/fault-traffic.ts';
import { isWildcard, listenAddressesOf, type NodeAddresses } from '../../../shared/contract/cluster/node-addresses.ts';
import { resolved } from './addresses.ts';
import type { Flow } from './rules.ts';

export type OwnPorts = NodeAddresses & { readonly peerPort: number; readonly clientPort: number };

/** A link's packets are matched where they arrive: TCP notices at once what its own kernel drops. */
export async function pathsOf(fault: KernelFault, self: OwnPorts, senders: PacketAim['senders']): Promise<Flow[][]> {
  const listens = listenAddressesOf(self);
  if ('networks' in fault) {
    const [own, port] = [await boundTo(listens.client), self.clientPort];
    return [
      [{ hook: 'input', from: fault.networks, to: own, end: 'dport', port }],
      [{ hook: 'output', from: own, to: fault.networks, end: 'sport', port }],
    ];
  }
  const own = await boundTo(listens.peer);
  return Promise.all(
    senders.map(
      async ({ address, peerPort, sources }): Promise<Flow[]> => [
        { hook: 'input', from: await resolved([address, ...sources]), to: own, end: 'dport', port: self.peerPort },
        { hook: 'input', from: await resolved([address]), to: EVERYWHERE, end: 'sport', port: peerPort },
      ],
    ),
  );
}

async function boundTo(address: string): Promise<string[]> {
  if (address === '0.0.0.0') return ['0.0.0.0/0'];
  return isWildcard(address) ? EVERYWHERE : resolved([address]);
}
