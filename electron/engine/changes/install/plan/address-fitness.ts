/** Judges whether a node can listen at its addresses, and find the others by their names. */
import {
  clientAddressOf,
  isWildcardAddress,
  listenAddressesOf,
  type NodeAddresses,
} from '../../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import type { GatheredHostFacts } from '../../../hosts/registry/facts.ts';
import type { UnusableHostName, OwnAddressCheck } from '../../../hosts/registry/own-address.ts';
import { type HostCheckFinding, failedCheck, passedCheck, blockingFinding, unknownCheck } from './check-item.ts';

const CHECK = 'node address';

/** One of a node's two ports. */
interface Port {
  readonly check: string;
  readonly who: 'peers' | 'clients';
  /** The address that peers or clients are given to connect to. */
  readonly advertised: string;
  readonly listen: string;
  /** The operator's name for `listen`. */
  readonly field: string;
}

/** One finding, and a second if clients have another address than peers. */
export function addressFindings(
  node: NodeAddresses,
  { ownAddress, ownClientAddress = ownAddress }: Pick<GatheredHostFacts, 'ownAddress' | 'ownClientAddress'>,
): HostCheckFinding[] {
  const { peer, client } = listenAddressesOf(node);
  const advertised = clientAddressOf(node);
  const forPeers = node.listenPeer === undefined ? 'peer address' : 'listen address for peers';
  const forClients = node.listenClient === undefined ? 'client address' : 'listen address for clients';
  const first = findingOf(
    { check: CHECK, who: 'peers', advertised: node.address, listen: peer, field: forPeers },
    ownAddress,
  );
  if (client === peer && advertised === node.address) return [first];
  const second = { check: 'client address', who: 'clients', advertised, listen: client, field: forClients } as const;
  return [first, findingOf(second, ownClientAddress)];
}

function findingOf(port: Port, { state, resolved, hostsLine, reachedAt }: OwnAddressCheck): HostCheckFinding {
  const { check, who, advertised, listen, field } = port;
  const isName = resolved !== listen && !isWildcardAddress(listen) && !listen.includes(':');
  const source = hostsLine === null ? '' : ` (line ${hostsLine} of /etc/hosts)`;
  const means = `On the host itself, ${listen} resolves to ${resolved}${source}`;
  const real = reachedAt ?? `an address of the host that ${who} can reach`;
  const translated =
    listen === advertised
      ? ` If ${advertised} is translated by NAT, set the listen address for ${who} to that address instead.`
      : '';
  const nextStep = isName
    ? `Map ${listen} to ${real} in /etc/hosts on the host, or change the host's ${field} to that address.`
    : `Change the host's ${field} to one of its own addresses${reachedAt === null ? '' : `, such as ${reachedAt}`}.${translated}`;
  const refused = (found: string) => blockingFinding('wrongAddress', failedCheck(check, found, nextStep));
  switch (state) {
    case 'usable': {
      const found = isName ? `${listen} is ${resolved}` : listen;
      return (
        mismatchOf(port) ?? passedCheck(check, listen === advertised ? found : `${advertised}, listening on ${found}`)
      );
    }
    case 'untried':
      return (
        mismatchOf(port) ??
        unknownCheck(check, `listening on ${listen} could not be tested`, 'See `ip address` on the host.')
      );
    case 'unresolved':
      return refused(`The host cannot resolve its own name ${listen}, so a node cannot listen there`);
    case 'local':
      return refused(`${means}: a node would listen there, where no other host can reach it`);
    case 'foreign':
      return refused(
        `${isName ? `${means}. ` : ''}No network interface on the host has the address ${resolved}, so a node cannot listen there`,
      );
  }
}

/** Detects a port that can be bound, but would not accept connections to the advertised address. */
function mismatchOf({ check, who, advertised, listen, field }: Port): HostCheckFinding | null {
  const refused = (why: string, instead: string) =>
    blockingFinding(
      'wrongAddress',
      failedCheck(
        check,
        `A node that listens on ${listen} ${why}, so ${who} would not reach it at ${advertised}`,
        `Change the host's ${field} to ${instead}.`,
      ),
    );
  if (listen === '0.0.0.0' && advertised.includes(':')) return refused('accepts only IPv4 connections', '::');
  // Clients may come through a proxy on the host. Peers must connect directly.
  if (who === 'peers' && isLoopback(listen) && !isLoopback(advertised))
    return refused('is reachable only from its own host', 'the address of one of its network interfaces');
  return null;
}

function isLoopback(address: string): boolean {
  return /^(127(\.\d+){3}|::1|localhost)$/.test(address);
}

export function peerNameFinding({ name, resolved }: UnusableHostName): HostCheckFinding {
  const found =
    resolved === null
      ? `The name ${name} cannot be resolved on this host`
      : `The name ${name} resolves to ${resolved} on this host`;
  const nextStep = `Map the name to the correct address in DNS or in /etc/hosts, or change the address of the peer's host to an IP address.`;
  return blockingFinding('wrongAddress', failedCheck(CHECK, `${found}, so the node cannot reach its peer`, nextStep));
}
