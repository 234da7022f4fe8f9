/** Troubles of the network: packet filters in the lab's hosts, and their cables. */
import { CLIENT_PORT, PEER_PORT, type TestbedNode } from '../testbed.ts';
import type { Heal, Setting, Trouble } from './trouble.ts';

/**
 * Filters packets that reach the hosts, until it is healed. A packet dropped on its way out would be known to its
 * sender at once.
 */
export async function filter(...rules: readonly (readonly [readonly TestbedNode[], string])[]): Promise<Heal> {
  const chain = 'add table inet bench; add chain inet bench in { type filter hook input priority 0; }';
  const all = rules.flatMap(([nodes, rule]) => nodes.map(({ host }) => ({ host, rule })));
  await Promise.all(all.map(({ host, rule }) => host.root(`nft '${chain}; add rule inet bench in ${rule}'`)));
  return () => Promise.all(all.map(({ host }) => host.root("nft 'add table inet bench; delete table inet bench'")));
}

const from = (nodes: readonly TestbedNode[]) => `ip saddr { ${nodes.map(({ host }) => host.address).join()} }`;

const betweenPeers = ({ node, others }: Setting, match: string) =>
  filter([[node], `${from(others)} ${match} drop`], [others, `${from([node])} ${match} drop`]);

const toClientPort = `iifname != lo tcp dport ${CLIENT_PORT}`;

export const networkTroubles = {
  // Each direction between two nodes is a connection of its own, to the receiver's peer port.
  oneWay: {
    cause: 'linkCut',
    failsClient: true,
    make: ({ node, others, random }) =>
      random.chance(0.5)
        ? filter([[node], `tcp dport ${PEER_PORT} drop`])
        : filter([others, `${from([node])} tcp dport ${PEER_PORT} drop`]),
  },
  partition: { cause: 'linkCut', failsClient: true, make: (setting) => betweenPeers(setting, '') },
  cable: {
    cause: 'linkCut',
    failsClient: true,
    make: ({ node: { host } }) => host.cable('down').then(() => () => host.cable('up')),
  },
  lossy: {
    cause: 'linkLossy',
    make: (setting) => betweenPeers(setting, `numgen random mod 100 < ${setting.random.integer(15, 30)}`),
  },
  mtu: {
    cause: 'largePacketsLost',
    failsClient: true,
    make: (setting) => betweenPeers(setting, `meta length > ${setting.random.integer(1200, 1450)}`),
  },
  clientPort: {
    cause: 'clientPortBlocked',
    failsClient: true,
    make: ({ node }) => filter([[node], `${toClientPort} drop`]),
  },
  clientPortRejects: {
    cause: 'clientPortBlocked',
    failsClient: true,
    make: ({ node }) => filter([[node], `${toClientPort} reject with tcp reset`]),
  },
  /** The nodes still reach each other's client ports. */
  clientLoss: {
    cause: 'clientNetwork',
    isEverywhere: true,
    lastsMs: 25_000,
    make: ({ testbed: { nodes, lab } }) =>
      filter([nodes, `ip saddr 10.77.${lab.subnet}.1 ${toClientPort} numgen random mod 100 < 30 drop`]),
  },
  /** Only the console loses the host. */
  sshLost: {
    cause: null,
    lastsMs: 12_000,
    make: ({ node }) => filter([[node], `tcp dport ${node.host.sshPort} drop`]),
  },
} as const satisfies Record<string, Trouble>;
