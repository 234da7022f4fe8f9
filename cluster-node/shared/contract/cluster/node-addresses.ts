/** Where others reach a node, and where it listens. On a plain host, all of these are one address. */

export interface NodeAddresses {
  /** Where peers reach the node. */
  readonly address: string;
  /** Where clients reach the node. Absent: at `address`. */
  readonly clientAddress?: string | undefined;
  /** Absent: `address`. */
  readonly listenPeer?: string | undefined;
  /** Defaults to `clientAddress`, or else to the address on which the node listens for peers. */
  readonly listenClient?: string | undefined;
}

export function clientAddressOf({ address, clientAddress }: NodeAddresses): string {
  return clientAddress ?? address;
}

/** What the node binds its two ports to. */
export function listenAddressesOf(node: NodeAddresses): { readonly peer: string; readonly client: string } {
  const peer = node.listenPeer ?? node.address;
  return { peer, client: node.listenClient ?? node.clientAddress ?? peer };
}

/** True for the addresses that mean all interfaces. `::` includes those of IPv4. */
export function isWildcardAddress(address: string): boolean {
  return address === '0.0.0.0' || /^[0:]*:[0:]*$/.test(address);
}

/** Where a program on the node's own host reaches the client port. The host may not reach a translated address. */
export function localClientAddressOf(node: NodeAddresses): string {
  const { client } = listenAddressesOf(node);
  return isWildcardAddress(client) ? '127.0.0.1' : client;
}

/** As in a URL: an IPv6 address is in brackets. */
export function joinHostPort(address: string, port: number): string {
  return `${address.includes(':') ? `[${address}]` : address}:${port}`;
}

/** Such as "10.0.0.11:2379". */
export function clientEndpointOf(node: NodeAddresses & { readonly clientPort: number }): string {
  return joinHostPort(clientAddressOf(node), node.clientPort);
}
