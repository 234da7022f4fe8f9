/** Links and addresses that fail in part, after public reports. */
import { PEER_PORT, type TestbedNode } from '../testbed.ts';
import { filter } from './network.ts';
import { healsItself, type Trouble } from './trouble.ts';

async function leaderAmong(nodes: readonly TestbedNode[]): Promise<TestbedNode> {
  for (const node of nodes) {
    const client = node.connect();
    const { header, leader } = await client.status().finally(() => client.close());
    if (header?.memberId === leader) return node;
  }
  throw new Error(`none of ${nodes.map(({ name }) => name).join(', ')} leads`);
}

/** The default route goes with the last address of its network. */
function readdress({ host }: TestbedNode, address: string): Promise<string> {
  return host.root(`set -e; route=$(ip route show default); ip -4 address flush dev eth0
    ip address add ${address}/24 dev eth0; ip route replace $route`);
}

export const linkTroubles = {
  /** A half-dead switch parted one member from the leader only: https://blog.cloudflare.com/a-byzantine-failure-in-the-real-world/ */
  cutFromLeader: {
    cause: 'linkCut',
    lastsMs: 15_000,
    make: async ({ node, others, testbed: { lab } }) => {
      await lab.partition(node.host, (await leaderAmong(others)).host);
      return () => lab.heal();
    },
  },
  /** Neither end of one cut link is more at fault than the other, so the diagnosis has to name the leader too. */
  otherEnd: { cause: 'linkCut', make: () => Promise.resolve(healsItself) },
  otherEndOfMtu: { cause: 'largePacketsLost', make: () => Promise.resolve(healsItself) },
  /** Changed bytes got past TCP's checksum and hung ZooKeeper: https://www.pagerduty.com/blog/the-discovery-of-apache-zookeepers-poison-packet/ */
  corruptPackets: {
    cause: 'packetsCorrupted',
    lastsMs: 15_000,
    make: ({ node, random }) => {
      const some = `meta length > 200 numgen random mod 100 < ${random.integer(5, 15)}`;
      // In bits from the TCP header's start. The lab's cables are trusted, so no checksum is verified.
      return filter([[node], `tcp dport ${PEER_PORT} ${some} @th,800,32 set 0xdeadbeef`]);
    },
  },
  /** DHCP gave a running etcd host another address: https://github.com/aws/eks-anywhere/issues/3842 */
  addressChanged: {
    cause: 'addressChanged',
    failsClient: true,
    make: async ({ node }) => {
      const { address, number } = node.host;
      await readdress(node, address.replace(/\d+$/, String(200 + number)));
      return () => readdress(node, address);
    },
  },
  /** Members dropped messages that their network had no room for: https://github.com/etcd-io/etcd/issues/19635 */
  narrowLink: {
    cause: 'linkSlow',
    lastsMs: 15_000,
    // The client's puts alone are about 200 kbit/s for each node.
    make: ({ node: { host }, random }) =>
      host.limitRate(random.integer(130, 180)).then(() => () => host.limitRate(null)),
  },
  farHost: {
    cause: 'linkSlow',
    isEverywhere: true,
    make: async ({ node: { host } }) => {
      const far = { delayMs: 300, jitterMs: 30 };
      await host.link({ in: far, out: far });
      return () => host.link({});
    },
  },
} as const satisfies Record<string, Trouble>;
