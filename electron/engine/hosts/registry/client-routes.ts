/**
 * Routes from this console to the nodes' client API: directly to the client port, or through SSH if that fails. The
 * route to a node's own socket needs neither the cluster's key nor a valid certificate, because whoever can log in to
 * the host already controls its data.
 */
import { hostPaths } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { localClientAddressOf } from '../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { currentAuthor } from '../../state/computer/person.ts';
import type { ClusterTlsKeys, ConsoleTls } from '../../state/certificates/cluster-keys.ts';
import { endpointOf, type StoredCluster, type StoredMember } from '../../state/store/records.ts';
import {
  type TransportStream,
  type EtcdEndpoint,
  type ConnectionRoute,
  endpointAddressOf,
} from '../etcd/open-session.ts';
import type { HostRegistry } from './hosts.ts';
import { interpretedRelayCommand } from './interpreted-relay.ts';
import type { HostPrivileges } from './privileges.ts';
import { openRelay, type RelayTarget, relayCommand } from './relay.ts';

export interface MemberRoute extends EtcdEndpoint {
  readonly member: StoredMember;
}

/** Keeps the route of the first connection, so that no relays are started if the node goes down later. */
export interface PinnedRoute extends MemberRoute {
  /** null: no connection has been opened yet. */
  readonly routeTaken: () => ConnectionRoute | null;
}

export interface ClientRoutesDeps {
  readonly hosts: Pick<HostRegistry, 'get' | 'view'>;
  readonly privileges: Pick<HostPrivileges, 'channel'>;
  readonly keysOf: (clusterId: string) => ClusterTlsKeys;
}

interface Request {
  /** null: this console has no key. */
  readonly tls: ConsoleTls | null;
  /** Where the relay ends: at the node's own socket, which gives root's rights, or at its client port. */
  readonly end: 'socket' | 'port';
  readonly only?: ConnectionRoute;
}

/** The head start of a client port, unless SSH was needed last time. */
const SSH_AFTER_MS = 250;
/**
 * The pause after a failed relay. Each relay starts a process on the host, and all of them fail if the node is down
 * from the start.
 */
const RELAY_PAUSE_MS = 2000;

export class ClientRoutes {
  readonly #deps: ClientRoutesDeps;
  /** Keyed by node id. */
  readonly #lastRoutes = new Map<string, ConnectionRoute>();

  constructor(deps: ClientRoutesDeps) {
    this.#deps = deps;
  }

  /**
   * The routes to these members with root's rights: each member's first route, then the remaining routes. A member's
   * second route is worth trying only if its first route failed to connect.
   */
  async asConsole(cluster: StoredCluster, members: readonly StoredMember[]): Promise<MemberRoute[]> {
    const keys = this.#deps.keysOf(cluster.clusterId);
    const tls = (await keys.authorityHere()).pair === null ? null : await keys.consoleTls();
    const routes = members.map((member) => {
      const route = (only?: ConnectionRoute) =>
        this.#route(cluster, member, { tls, end: 'socket', ...(only && { only }) });
      if (tls === null) return [route('tunnel')];
      // Try SSH separately: if a port that just worked goes silent, its host is probably down, and SSH is slow to notice
      // that.
      return this.#lastRoutes.get(member.nodeId) === 'direct' ? [route('direct'), route('tunnel')] : [route()];
    });
    return [...routes.flatMap((all) => all.slice(0, 1)), ...routes.flatMap((all) => all.slice(1))];
  }

  /** One route for each member that ends at its client port, as a client's connection does. */
  async toPorts(cluster: StoredCluster, members: readonly StoredMember[]): Promise<PinnedRoute[]> {
    const tls = await this.#deps.keysOf(cluster.clusterId).consoleTls();
    return members.map((member) => this.toPort(cluster, member, tls));
  }

  toPort(cluster: StoredCluster, member: StoredMember, tls: ConsoleTls): PinnedRoute {
    return this.#route(cluster, member, { tls, end: 'port' });
  }

  /** A connection to the member's client port from its own host. This bypasses network firewalls. */
  fromHost(cluster: StoredCluster, member: StoredMember, signal: AbortSignal): Promise<TransportStream> {
    return this.#relay({ cluster, member, targets: [portOf(member)] }, signal);
  }

  /** A route to any endpoint as this host reaches it. With `only` null, this computer tries it directly first. */
  throughHost(hostId: string, endpoint: string, only: 'tunnel' | null): Pick<EtcdEndpoint, 'endpoint' | 'tunnel'> {
    const { isSecure, ...target } = endpointAddressOf({ endpoint });
    const how = { command: interpretedRelayCommand(target), asRoot: false };
    const start = (closed: AbortSignal) => this.#deps.privileges.channel(hostId, how, closed);
    const tunnel = {
      name: this.#deps.hosts.get(hostId).name,
      afterMs: SSH_AFTER_MS,
      open: async (signal: AbortSignal) => ({ stream: (await openRelay(start, signal)).stream, needsTls: isSecure }),
      onlyRoute: () => only,
      onRoute: () => undefined,
    };
    return { endpoint, tunnel };
  }

  #route(cluster: StoredCluster, member: StoredMember, request: Request): PinnedRoute {
    const { hosts } = this.#deps;
    const { nodeId, hostId } = member;
    const isHostLost = () => request.tls !== null && hosts.view(hostId).reachability.state === 'unreachable';
    let taken: ConnectionRoute | null = null;
    let failed: { error: unknown; atMs: number } | null = null;
    const tunnel = {
      name: `SSH to ${hosts.get(hostId).name}`,
      afterMs: this.#lastRoutes.get(nodeId) === 'tunnel' ? 0 : SSH_AFTER_MS,
      open: async (signal: AbortSignal) => {
        if (isHostLost()) throw new Error('the host is unreachable');
        if (taken === null && failed !== null && performance.now() - failed.atMs < RELAY_PAUSE_MS) throw failed.error;
        return this.#relay({ cluster, member, targets: targetsOf(cluster, member, request) }, signal).catch(
          (error: unknown) => {
            failed = { error, atMs: performance.now() };
            throw error;
          },
        );
      },
      onlyRoute: () => request.only ?? taken,
      onRoute: (route: ConnectionRoute) => {
        taken = route;
        // This computer may have moved to another network, so forget the last routes of all nodes.
        if (route === 'tunnel' && this.#lastRoutes.get(nodeId) === 'direct') this.#lastRoutes.clear();
        this.#lastRoutes.set(nodeId, route);
      },
    };
    return {
      member,
      endpoint: endpointOf(member),
      tls: request.tls,
      tunnel,
      operator: currentAuthor(),
      routeTaken: () => taken,
    };
  }

  async #relay(
    { cluster, member, targets }: { cluster: StoredCluster; member: StoredMember; targets: readonly RelayTarget[] },
    signal: AbortSignal,
  ): Promise<TransportStream> {
    const isPort = (target: RelayTarget | undefined) => target !== undefined && 'port' in target;
    const asRoot = cluster.place === 'system' && !targets.every(isPort);
    const how = { command: relayCommand(cluster, targets), asRoot };
    const start = (closed: AbortSignal) => this.#deps.privileges.channel(member.hostId, how, closed);
    const { stream, targetAt } = await openRelay(start, signal);
    return { stream, needsTls: isPort(targets[targetAt]) };
  }
}

function targetsOf({ place }: StoredCluster, member: StoredMember, { tls, end }: Request): RelayTarget[] {
  if (end === 'port') return [portOf(member)];
  const node = (place === 'system' ? hostPaths('system') : hostPaths('home', '.')).node(member.nodeId);
  // A node also runs if it could not create its socket.
  return [{ path: node.apiSocket }, ...(tls === null ? [] : [portOf(member)])];
}

/** The client port as the node's own host reaches it. */
function portOf(member: StoredMember): { host: string; port: number } {
  return { host: localClientAddressOf(member), port: member.clientPort };
}
