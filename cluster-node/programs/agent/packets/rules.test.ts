import { expect, it } from 'vitest';
import type { KernelFault } from '../../../shared/contract/faults/fault.ts';
import { resolveAddresses } from './addresses.ts';
import { type LocalNodeEndpoints, packetFlowsOf } from './packet-faults.ts';
import { nftTableText } from './rules.ts';

const self = { address: '192.0.2.1', peerPort: 2380, clientPort: 2379 };
const senders = [{ address: '192.0.2.2', peerPort: 2382, sources: ['192.0.2.22'] }];
const cut = (...networks: string[]): KernelFault => ({ kind: 'cutClients', clients: [], actsIn: 'kernel', networks });
const GUARD = 'meta l4proto @lease tcp sport != { 22, 2222 } tcp dport != { 22, 2222 } ';

/** Also checks that each rule depends on the lease and spares SSH. */
async function matchesOf(fault: KernelFault, own: Partial<LocalNodeEndpoints> = {}): Promise<string[]> {
  const paths = await packetFlowsOf(fault, { ...self, ...own }, senders);
  const text = nftTableText({ name: 't', fault, ttlMs: 1500, sshPort: 2222, paths });
  expect(text).toContain('timeout 1500ms');
  const rules = text.split('\n').filter((line) => line.includes('goto'));
  expect(rules.filter((rule) => !rule.startsWith(GUARD))).toEqual([]);
  return rules.map((rule) => rule.slice(GUARD.length).replace(/ goto.*/, ''));
}

it("the firewall rules that inject network faults match a peer's packets on both inbound and outbound connections", async () => {
  expect(await matchesOf({ kind: 'dropPackets', links: [{ from: 2, to: 1 }] }, { listenPeer: '192.0.2.11' })).toEqual([
    'tcp dport 2380 ip saddr 192.0.2.2 ip daddr 192.0.2.11',
    'tcp dport 2380 ip saddr 192.0.2.22 ip daddr 192.0.2.11',
    'tcp sport 2382 ip saddr 192.0.2.2 ip daddr 0.0.0.0/0',
  ]);
});

it('the firewall rules that inject network faults match clients only at the addresses on which the node listens for them', async () => {
  const both = cut('198.51.100.0/24', 'fd00::7');
  expect(await matchesOf(both, { clientAddress: 'fd00::1' })).toEqual([
    'tcp dport 2379 ip6 saddr fd00::7 ip6 daddr fd00::1',
    'tcp sport 2379 ip6 saddr fd00::1 ip6 daddr fd00::7',
  ]);
  expect(await matchesOf(both, { listenClient: '0.0.0.0' })).toHaveLength(2);
  expect(await matchesOf(both, { listenClient: '::' })).toHaveLength(4);
});

it('the firewall rules that inject network faults refuse a client address that is not a network', async () => {
  await expect(matchesOf(cut('192.0.2.7 accept'))).rejects.toMatchObject({ name: 'ZodError' });
});

it('the firewall rules that inject network faults treat an IPv4-mapped IPv6 address as IPv4', async () => {
  expect(await resolveAddresses(['::ffff:192.0.2.7', '192.0.2.7', 'fd00::/64'])).toEqual(['192.0.2.7', 'fd00::/64']);
});
