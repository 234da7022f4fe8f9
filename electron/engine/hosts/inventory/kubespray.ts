/** Reads Kubespray's network variables from an inventory. Each is either used or reported as unused. Pure. */
import { isIP } from 'node:net';
import { hostNetworkInputSchema, type HostNetwork } from '../../../contract/model/host-network.ts';
import type { InventoryHost } from '../../../contract/hosts/inventory.ts';
import type { ResolvedAnsibleHost, InventoryVariable } from './inventory.ts';
import { variableText, whyVariableUnreadable } from './login.ts';
import { withSourceLocation } from './problems.ts';

const UNUSED = ['ip6', 'access_ip6', 'etcd_address', 'etcd_access_address'];

/** A node listens on `ip`. Others reach it at `access_ip`, which differs behind NAT. */
export function inventoryNetwork(
  host: ResolvedAnsibleHost,
  sshAddress: string,
): { network: HostNetwork; warnings: string[] } {
  const given = (name: string) =>
    [host.variable(name) ?? []].flat().filter(({ value }) => value !== null && value !== '');
  const unused = UNUSED.flatMap(given).map(({ name, origin }) =>
    withSourceLocation(origin, `${name} is not used. If nodes should use it, set it as the host's peer address.`),
  );
  const variables = ['ip', 'access_ip'].flatMap(given);
  const problems = variables.flatMap((variable) => {
    const problem =
      whyVariableUnreadable(variable) ??
      (addressIn(variable) === undefined ? 'is not a valid IP address for a host' : null);
    const effect =
      'As a result, ip and access_ip are not used: nodes listen on the SSH address unless you set a peer address for the host.';
    return problem === null ? [] : [withSourceLocation(variable.origin, `${variable.name} ${problem}. ${effect}`)];
  });
  const [listenPeer = sshAddress, peerAddress = listenPeer] = problems.length > 0 ? [] : variables.map(addressIn);
  return {
    network: { ...(peerAddress !== sshAddress && { peerAddress }), ...(listenPeer !== peerAddress && { listenPeer }) },
    warnings: [...problems, ...unused],
  };
}

function addressIn(variable: InventoryVariable): string | undefined {
  const { data: address = '' } = hostNetworkInputSchema.shape.peerAddress.safeParse(variableText(variable));
  return isIP(address) ? address : undefined;
}

/** Only Kubespray's playbooks use `bastion` as a jump host. To Ansible it is an ordinary host; Synod does not guess. */
export function unusedBastionWarnings(
  listed: readonly ResolvedAnsibleHost[],
  hosts: readonly InventoryHost[],
): string[] {
  const bastions = listed.filter(({ name, groups }) => [name, ...groups].includes('bastion'));
  const names = new Set(bastions.map(({ name }) => name));
  if (hosts.every(({ alias, via }) => via !== null || names.has(alias))) return [];
  return bastions.slice(0, 1).map(({ name, origin }) => {
    const found = hosts.find(({ alias }) => alias === name);
    const address = found?.login.alias ?? found?.address ?? '';
    const jump = found ? `${found.user}@${isIP(address) === 6 ? `[${address}]` : address}:${found.port}` : 'it';
    return withSourceLocation(
      origin,
      `${name} is not used as a jump host. To go through the bastion as Kubespray does, specify ${jump} as the jump host for this import.`,
    );
  });
}
