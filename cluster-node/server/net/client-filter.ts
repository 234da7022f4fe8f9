/** Applies injected faults to the connections of the client port, by the address that they come from. */
import { BlockList, isIPv6, Socket } from 'node:net';
import { remoteAddressOf } from './address.ts';
import { type SocketDelay, delaySocket } from './held-socket.ts';

interface ClientRule {
  /** IP addresses, and networks such as 10.0.0.0/24. */
  readonly networks: readonly string[];
  readonly holdMs: SocketDelay;
  /** Asked once for each connection. */
  readonly resets?: () => boolean;
}

interface Connection {
  readonly rules: Set<ClientRule>;
  readonly reconsider: () => void;
}

export class ClientFaultFilter {
  readonly #rules = new Map<ClientRule, (address: string) => boolean>();
  /** null: no rule has matched the connection. */
  readonly #connections = new Map<Socket, Connection | null>();

  /** Call it before anything was read from the socket. */
  watch(socket: Socket): void {
    if (socket.destroyed) return;
    this.#connections.set(socket, null);
    socket.once('close', () => this.#connections.delete(socket));
    for (const [rule, matches] of this.#rules) if (matches(remoteAddressOf(socket))) this.#apply(rule, socket);
  }

  /** Returns the function that removes the rule. What it has held back is delivered then. */
  add(rule: ClientRule): () => void {
    const matches = matcherOf(rule.networks);
    this.#rules.set(rule, matches);
    for (const socket of this.#connections.keys()) if (matches(remoteAddressOf(socket))) this.#apply(rule, socket);
    return () => {
      this.#rules.delete(rule);
      for (const connection of this.#connections.values()) if (connection?.rules.delete(rule)) connection.reconsider();
    };
  }

  #apply(rule: ClientRule, socket: Socket): void {
    const connection = this.#connections.get(socket) ?? connectionOf(socket);
    this.#connections.set(socket, connection);
    connection.rules.add(rule);
    // Deferred, because this may run in a TLS callback that still uses the socket.
    if (rule.resets?.()) setImmediate(reset, socket);
  }
}

function connectionOf(socket: Socket): Connection {
  const rules = new Set<ClientRule>();
  const hold: SocketDelay = (direction) => [...rules].reduce((sum, { holdMs }) => sum + holdMs(direction), 0);
  return { rules, reconsider: delaySocket(socket, hold) };
}

function reset(socket: Socket): void {
  const under: unknown = Reflect.get(socket, '_parent');
  if (!socket.destroyed && !socket.writableEnded) (under instanceof Socket ? under : socket).resetAndDestroy();
  socket.destroy();
}

/** One list for each family, because a BlockList finds every IPv4 address in ::/0. */
function matcherOf(networks: readonly string[]): (address: string) => boolean {
  const lists = { ipv4: new BlockList(), ipv6: new BlockList() };
  const familyOf = (address: string) => (isIPv6(address) ? 'ipv6' : 'ipv4');
  for (const network of networks) {
    const [address = '', prefix] = network.split('/');
    const family = familyOf(address);
    if (prefix === undefined) lists[family].addAddress(address, family);
    else lists[family].addSubnet(address, Number(prefix), family);
  }
  return (address) => lists[familyOf(address)].check(address, familyOf(address));
}
