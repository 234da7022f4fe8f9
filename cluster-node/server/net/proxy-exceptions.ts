/** Which URLs take the cluster's proxy. */
import { BlockList, isIP } from 'node:net';
import type { ProxySettings } from '../../shared/contract/services/outbound.ts';

const LOOPBACK = ['localhost', '127.0.0.0/8', '::1'];

export function shouldUseProxy(url: URL, proxy: ProxySettings): boolean {
  const isLoopback = (one: URL) => LOOPBACK.some((exception) => covers(exception, one));
  // Never send a loopback URL to a remote proxy, which would connect to its own host.
  if (isLoopback(url) && !isLoopback(new URL(proxy.url))) return false;
  return !proxy.except.some((exception) => covers(exception, url));
}

export function hostAndPortOf({ hostname, port, protocol }: URL): { host: string; port: number } {
  return { host: hostname.replaceAll(/[[\]]/g, ''), port: Number(port || (protocol === 'https:' ? 443 : 80)) };
}

/** Names are not resolved, so a network covers only URLs with an address. */
function covers(exception: string, url: URL): boolean {
  const { host, port } = hostAndPortOf(url);
  const withoutPort = isIP(exception) ? exception : exception.replace(new RegExp(`:${port}$`), '');
  const [name = '', bits] = withoutPort
    .toLowerCase()
    .replaceAll(/^\*?\.|[[\]]|\.$/g, '')
    .split('/');
  if (!isIP(host)) return `.${host.replace(/\.$/, '')}`.endsWith(`.${name}`);
  if (isIP(name) !== isIP(host)) return false;
  const family = isIP(host) === 4 ? 'ipv4' : 'ipv6';
  const network = new BlockList();
  if (bits === undefined) network.addAddress(name, family);
  else network.addSubnet(name, Number(bits), family);
  return network.check(host, family);
}
