/** Names and routes as this host sees them. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { isIPv6 } from 'node:net';
import { names } from '../../../server/net/names.ts';
import { isIpOrCidr } from '../../../shared/contract/faults/fault-traffic.ts';
import { remoteAddressOf } from '../../../server/net/address.ts';
import { callFailedError } from '../../supervisor/socket-call.ts';
import { withTimeout } from '../../../server/process/bounded.ts';

/** A lookup takes 5 s if the first name server is down. The engine waits 10 s for the call. */
const LOOKUP_TIMEOUT_MS = 8000;
const ANY_PORT = 9;

/** Replaces names by their addresses. A host's name for SSH may be unknown here, so this throws only if nothing is left. */
export async function resolveAddresses(texts: readonly string[]): Promise<string[]> {
  const networks = (await Promise.all(texts.map(networksOf))).flat();
  if (networks.length > 0) return [...new Set(networks)];
  throw callFailedError('failed', `this host cannot resolve ${texts.join(', ')}`, 'specify an IP address instead');
}

async function networksOf(text: string): Promise<string[]> {
  if (isIpOrCidr(text)) return [text.includes('/') ? text : plain(text)];
  const found = await withTimeout(names.addressesOf(text), LOOKUP_TIMEOUT_MS, []).catch(() => []);
  return found.map(({ address }) => plain(address));
}

/** The address as it appears in a packet: without a zone, and IPv4 not mapped to IPv6. */
function plain(address: string): string {
  return remoteAddressOf({ remoteAddress: address.replace(/%.*/, '') });
}

/** Connecting a UDP socket only asks the routing table. Empty: there is no route. */
export async function sourceAddresses(towards: string): Promise<string[]> {
  const sourceFor = async (address: string) => {
    const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4');
    try {
      socket.connect(ANY_PORT, address);
      await once(socket, 'connect');
      return [plain(socket.address().address)];
    } catch {
      return [];
    } finally {
      socket.close();
    }
  };
  return (await Promise.all((await networksOf(towards)).map(sourceFor))).flat();
}
