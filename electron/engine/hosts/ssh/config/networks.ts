/** `Match localnetwork`: tests whether this computer has an address in one of the networks. Pure. */
import { BlockList, isIP } from 'node:net';
import { ConfigError } from './config-error.ts';

/** `list`: comma-separated networks such as 10.0.0.0/8. `!` excludes a network. Throws ConfigError. */
export function isOnNetwork(list: string, addresses: readonly string[]): boolean {
  const networks = list.split(',').map((text) => ({ isNegated: text.startsWith('!'), has: membersOf(text) }));
  const has = (network: { has: (address: string) => boolean }) => addresses.some(network.has);
  if (networks.some((network) => network.isNegated && has(network))) return false;
  return networks.some((network) => !network.isNegated && has(network));
}

function membersOf(text: string): (address: string) => boolean {
  const [address = '', bits] = text.replace(/^!/, '').split('/');
  const family = isIP(address);
  const prefix = bits === undefined ? (family === 6 ? 128 : 32) : Number(bits);
  if (family === 0 || !Number.isInteger(prefix) || prefix < 0 || prefix > (family === 6 ? 128 : 32))
    throw new ConfigError(`"${text}" is not a network`);
  const type = family === 6 ? 'ipv6' : 'ipv4';
  const network = new BlockList();
  network.addSubnet(address, prefix, type);
  return (one) => isIP(one) === family && network.check(one, type);
}
