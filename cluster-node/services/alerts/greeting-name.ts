/** The name with which a node greets a mail server. */
import { lookup, lookupService } from 'node:dns/promises';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

const LOOKUP_MS = 1000;

/** The host's name, with its domain if the resolver tells that soon. */
export async function fullHostName(): Promise<string> {
  const name = hostname();
  if (name.includes('.')) return name;
  const resolved = lookup(name).then(({ address }) => lookupService(address, 0));
  const found = await Promise.race([resolved.catch(() => null), sleep(LOOKUP_MS, null, { ref: false })]);
  return found?.hostname.startsWith(`${name}.`) ? found.hostname : name;
}

/** Strict relays refuse a name without a domain. RFC 5321, 4.1.4 has the connection's own address for that case. */
export function greetingName(name: string, ownAddress: string): string {
  const isUsable = /^(?!localhost\b)[a-z0-9.-]+$/i.test(name) && !isIP(name);
  const isLoopback = /^(127\.|::1$)/.test(ownAddress);
  if (isUsable && (name.includes('.') || isLoopback)) return name;
  return isIP(ownAddress) === 6 ? `[IPv6:${ownAddress}]` : `[${ownAddress}]`;
}
