/** What a change of a host means for the addresses of its nodes. */
import { isDeepStrictEqual } from 'node:util';
import {
  clientAddressOf,
  isWildcardAddress,
  listenAddressesOf,
} from '../../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { HostChange } from '../../../../contract/changes/host-change.ts';
import { hostNetworkFields, nodeAddressesOf } from '../../../../contract/model/host-network.ts';
import { hostAddressSchema } from '../../../../contract/model/model.ts';
import { type GatheredHostFacts, listenAddressChecksOf } from '../../../hosts/registry/facts.ts';
import type { StoredHost, StoredMember } from '../../../state/store/records.ts';
import type { ApplyPreviewLines } from '../../clusters/provisioning.ts';
import { type HostCheckFinding, failedCheck, blockingFinding } from '../../install/plan/check-item.ts';

type Given = Omit<HostChange, 'hostId' | 'secret' | 'fingerprint'>;

type Bound = Pick<GatheredHostFacts, 'ownAddress' | 'ownClientAddress'>;

export interface HostMove {
  readonly before: StoredHost;
  readonly wanted: StoredHost;
  /** The change affects the nodes. If an interrupted change is repeated, the new addresses may already be recorded. */
  readonly moves: boolean;
}

/** `carried`: the host's nodes. */
export function hostMoveOf(before: StoredHost, given: Given, carried: readonly StoredMember[]): HostMove {
  const isOfNetwork = hostNetworkFields.some((field) => given[field] !== undefined);
  const said = Object.entries(given)
    .filter(([, value]) => value !== undefined)
    .map(([field, value]) => [field, hostNetworkFields.some((one) => one === field) ? (value ?? undefined) : value]);
  // After an adoption, the console's SSH address may differ from the node's address, which then stays unchanged.
  const other = carried.find(({ address }) => address !== nodeAddressesOf(before).address);
  const kept = isOfNetwork && other !== undefined && given.address === undefined && { peerAddress: other.address };
  const wanted = { ...before, ...hostAddressSchema.parse({ ...before, ...kept, ...Object.fromEntries(said) }) };
  const differs = carried.some((member) => !isDeepStrictEqual(nodeAddressesOf(member), nodeAddressesOf(wanted)));
  const moves = isOfNetwork
    ? differs || wanted.address === before.address
    : given.address !== undefined && wanted.peerAddress === undefined;
  return { before, wanted, moves };
}

/** Such as "Move db3 from 192.0.2.13 to 192.0.2.19". */
export function hostMoveTitle({ before, wanted }: Omit<HostMove, 'moves'>): string {
  const name = wanted.name === before.name ? before.name : `${before.name} (renamed to ${wanted.name})`;
  const [was, is] = [nodeAddressesOf(before), nodeAddressesOf(wanted)];
  if (is.address !== was.address) return `Move ${name} from ${was.address} to ${is.address}`;
  if (clientAddressOf(is) !== clientAddressOf(was)) return `Serve the clients of ${name} at ${clientAddressOf(is)}`;
  if (!isDeepStrictEqual(listenAddressesOf(is), listenAddressesOf(was)))
    return `Change where the nodes of ${name} listen`;
  return wanted.name === name ? `Change the connection to ${name}` : `Rename ${before.name} to ${wanted.name}`;
}

/** What an apply does for a move. `member`: the cluster's node on the host. */
export function hostMovePreviewLines(member: StoredMember, host: StoredHost): ApplyPreviewLines {
  const wanted = nodeAddressesOf(host);
  const { peer, client } = listenAddressesOf(wanted);
  const names = formatList([...new Set([wanted.address, clientAddressOf(wanted)])]);
  const where = wanted.address === member.address ? 'is at that address' : `has moved from ${member.address}`;
  const isOnlyListening =
    wanted.address === member.address &&
    wanted.clientAddress === member.clientAddress &&
    !isDeepStrictEqual(nodeAddressesOf(member), wanted);
  const tells = `install certificates for ${names} on ${host.name}, and notify all nodes that its node ${where}`;
  const restarts = isOnlyListening
    ? `restart ${member.name}, unless writes would stop without it`
    : "restart the cluster's nodes one at a time, the leader last, skipping any node without which writes would stop";
  const listens =
    peer === wanted.address && client === peer
      ? []
      : [`configure ${member.name} to listen on ${peer} for peers and on ${client} for clients`];
  return {
    install: isOnlyListening ? listens : [...listens, tells],
    start: [`${restarts}; other pending changes are also applied`],
  };
}

/**
 * Finds other programs that listen on the member's ports at its new addresses. A plan cannot tell them from the running
 * node. This can, because the node has only one listener on each port, at the address in `was`.
 */
export function portConflicts(
  member: StoredMember,
  { was, is }: { was: Bound; is: Bound & Pick<GatheredHostFacts, 'listeners'> },
): HostCheckFinding[] {
  return (['peer', 'client'] as const).flatMap((purpose) => {
    const port = purpose === 'peer' ? member.peerPort : member.clientPort;
    const address = listenAddressChecksOf(is)[purpose].resolved ?? '';
    const onPort = is.listeners.filter((one) => one.port === port);
    const isTaken = onPort.length > 1 && (isWildcardAddress(address) || onPort.some((one) => one.address === address));
    if (!isTaken || address === listenAddressChecksOf(was)[purpose].resolved) return [];
    const nextStep = `Find the process (\`ss -ltnp 'sport = :${port}'\` on the host) and stop it, or choose another address.`;
    return [
      blockingFinding(
        'portInUse',
        failedCheck(`port ${port}`, `Another process is listening on port ${port} of ${address}`, nextStep),
      ),
    ];
  });
}
