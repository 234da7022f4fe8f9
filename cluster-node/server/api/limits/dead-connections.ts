/**
 * Finds the connections whose clients no longer answer. A node cannot tell a dead host from a network outage, and a client
 * never hears of a connection that was closed during an outage: its watches just stay silent. So the kernel waits long,
 * and the node closes such a connection earlier only if it needs the room.
 */
import { readFile } from 'node:fs/promises';
import { isIPv4, type Socket, SocketAddress } from 'node:net';
import { endianness } from 'node:os';

/**
 * The kernel gives up after about 15 minutes, as it does with unacknowledged data. etcd gives up after at most 5. The count
 * includes six spare probes for unreachable-clients.ts, which sends them early.
 */
export const KEEP_ALIVE = { enable: true, initialDelay: 20_000, interval: 10_000, count: 96 } as const;
/** A connection that has not answered for this long gives way. */
const MIN_SILENCE_MS = 40_000;
/** Linux doubles the pause between retransmissions, within these bounds. */
const RETRANSMISSION_PAUSE_MS = { min: 200, max: 120_000 };
/** proc(5): the two ends, the state "established", queues, timer, retransmissions, user, and unanswered probes. */
const UNANSWERED_ROW = /: \w+:(\w{4}) (\w+):(\w{4}) 01 \S+ \S+ (?!0{8} +\d+ +0 )(\w{8}) +\d+ +(\d+) /g;

type Ends = Pick<Socket, 'localPort' | 'remoteAddress' | 'remotePort'>;

/** Empty where the kernel has no such tables. */
export async function readTcpTables(): Promise<string> {
  const tables = ['tcp', 'tcp6'].map((name) => readFile(`/proc/self/net/${name}`, 'latin1').catch(() => ''));
  return (await Promise.all(tables)).join('');
}

/** The connection that has been silent for longest comes first. */
export function deadConnectionsAmong<Connection extends Ends>(
  connections: Iterable<Connection>,
  tcpTables: string,
  minSilenceMs = MIN_SILENCE_MS,
): Connection[] {
  const silences = new Map<string, number>();
  for (const row of tcpTables.matchAll(UNANSWERED_ROW)) {
    const [, localPort = '', address = '', remotePort = '', retransmissions = '', probes = ''] = row;
    const silenceMs = Math.max(retransmittingMs(hex(retransmissions)), (Number(probes) - 1) * KEEP_ALIVE.interval);
    const ends = { localPort: hex(localPort), remoteAddress: addressOf(address), remotePort: hex(remotePort) };
    if (silenceMs >= minSilenceMs) silences.set(nameOf(ends), silenceMs);
  }
  if (silences.size === 0) return [];
  return [...connections]
    .map((connection) => ({ connection, silenceMs: silences.get(nameOf(connection)) ?? 0 }))
    .filter(({ silenceMs }) => silenceMs > 0)
    .sort((a, b) => b.silenceMs - a.silenceMs)
    .map(({ connection }) => connection);
}

const hex = (digits: string) => Number.parseInt(digits, 16);

/** The least time that this many retransmissions take. */
function retransmittingMs(count: number): number {
  const { min, max } = RETRANSMISSION_PAUSE_MS;
  let totalMs = 0;
  for (let at = 0; at < count; at++) totalMs += Math.min(max, min * 2 ** at);
  return totalMs;
}

/** The kernel prints an address as 32-bit words in the host's byte order. */
function addressOf(words: string): string {
  const bytes = Buffer.from(words, 'hex');
  if (endianness() === 'LE') bytes.swap32();
  return bytes.length === 4 ? bytes.join('.') : bytes.toString('hex').replace(/.{4}(?!$)/g, '$&:');
}

function nameOf({ localPort, remoteAddress = '::', remotePort }: Ends): string {
  const [address = ''] = remoteAddress.split('%');
  const canonical = isIPv4(address) ? address : new SocketAddress({ address, family: 'ipv6' }).address;
  return `${localPort} ${canonical} ${remotePort}`;
}
