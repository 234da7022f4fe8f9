/** Before a node moves: do the hosts of its peers reach it at the new address? */
import { nodeAddressesOf } from '../../../../contract/model/host-network.ts';
import type { HostContext } from '../../../hosts/registry/context.ts';
import type { GatheredHostFacts } from '../../../hosts/registry/facts.ts';
import type { StoredHost } from '../../../state/store/records.ts';
import { checkLinks, type LinkCheckHost } from './links.ts';

const WITHIN_MS = 30_000;

/**
 * Returns one sentence for each blocked network path. Skips hosts that do not answer. `gathered`: the host's facts,
 * gathered for its new addresses.
 */
export async function blockedPathsTo(
  { hosts, store }: HostContext,
  wanted: StoredHost,
  gathered: GatheredHostFacts,
): Promise<string[]> {
  const signal = AbortSignal.timeout(WITHIN_MS);
  const { address } = nodeAddressesOf(wanted);
  const carried = store.listMembersOnHost(wanted.hostId).filter(({ isLeaving }) => !isLeaving);
  const closed: string[] = [];
  for (const { clusterId, peerPort } of carried) {
    const linkHostsOf = async ({ hostId }: { hostId: string }): Promise<LinkCheckHost[]> => {
      const ports = hostId === wanted.hostId ? [{ port: peerPort, address, own: gathered.ownAddress }] : [];
      const connection = await hosts.connection(hostId, signal).catch(() => null);
      return connection === null ? [] : [{ hostId, connection, ports, machineId: hostId }];
    };
    const answering = await Promise.all(store.listMembers(clusterId).map(linkHostsOf));
    for (const { verdict, fromHostId, found, nextStep } of await checkLinks(answering.flat(), signal))
      if (verdict === 'fail')
        closed.push(`${hosts.get(fromHostId).name} cannot reach ${address} port ${peerPort}: ${found}. ${nextStep}`);
  }
  return closed;
}
