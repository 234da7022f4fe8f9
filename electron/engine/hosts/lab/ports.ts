/** Addresses and ports for the lab on this computer. */
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:net';

/**
 * Below Linux's port range for outgoing connections (32768 and higher). Otherwise such a connection could take a
 * host's port while the host is down.
 */
const LOWEST_PORT = 20_000;
const HIGHEST_PORT = 32_000;
/** A lab that is being created reserves its network by listening on this port at the network's first address. */
const RESERVATION_PORT = 19_999;

/** The preferred port, then alternatives. */
export function portCandidates(preferred: number): number[] {
  return [preferred, ...Array.from({ length: 30 }, () => randomPort())];
}

export function randomPort(): number {
  return LOWEST_PORT + Math.floor(Math.random() * (HIGHEST_PORT - LOWEST_PORT));
}

export interface LabNetwork {
  /** The address of the host with this number, from 1. */
  addressOf(host: number): string;
  /** Call this once the hosts listen. From then on, their sockets keep other labs away. */
  release(): void;
}

const SHARED_ADDRESS = '127.0.0.1';

/** The network that an address of an existing lab belongs to. */
export function labNetworkOf(address: string): LabNetwork {
  const addressOf = (host: number) => (address === SHARED_ADDRESS ? address : `${prefixOf(address)}${10 + host}`);
  return { addressOf, release() {} };
}

const prefixOf = (address: string) => address.slice(0, address.lastIndexOf('.') + 1);

/** Random, so that the network of a lab that is down is very unlikely to be taken meanwhile. */
const randomNetworks = () => Array.from({ length: 30 }, () => `127.${randomInt(128, 255)}.${randomInt(256)}.1`);

/**
 * A /24 of the loopback range on which nothing listens, so that labs side by side can use the same ports. If the system
 * allows no such address, all hosts share 127.0.0.1. `candidates`: the first address of each network to try.
 */
export async function reserveLabNetwork(candidates: readonly string[] = randomNetworks()): Promise<LabNetwork> {
  for (const first of candidates) {
    const reservation = await listenAt(first, RESERVATION_PORT);
    if (reservation === null) continue;
    const isUsed = (await listTcpListeners()).some(
      ({ address }) => address !== first && prefixOf(address) === prefixOf(first),
    );
    if (!isUsed) return { ...labNetworkOf(first), release: () => void reservation.close() };
    reservation.close();
  }
  return labNetworkOf(SHARED_ADDRESS);
}

/** True if this computer can listen there now. */
export async function canBind(address: string, port: number): Promise<boolean> {
  const server = await listenAt(address, port);
  server?.close();
  return server !== null;
}

function listenAt(address: string, port: number): Promise<Server | null> {
  const server = createServer((socket) => socket.destroy()).listen(port, address);
  return once(server, 'listening').then(
    () => server,
    () => null,
  );
}

interface Listener {
  address: string;
  port: number;
  uid: number;
  inode: string;
}

/** Reads /proc/net/tcp (proc(5)): the local address is hexadecimal in host byte order, and state 0A means listening. */
export async function listTcpListeners(): Promise<Listener[]> {
  const lines = (await readFile('/proc/net/tcp', 'utf8').catch(() => '')).trim().split('\n').slice(1);
  return lines.flatMap((line) => {
    const columns = line.trim().split(/\s+/);
    const [hexAddress, hexPort] = (columns[1] ?? '').split(':');
    const inode = columns[9];
    if (columns[3] !== '0A' || hexAddress === undefined || hexPort === undefined || inode === undefined) return [];
    const address = [...Buffer.from(hexAddress, 'hex')].reverse().join('.');
    return [{ address, port: Number.parseInt(hexPort, 16), uid: Number(columns[7]), inode }];
  });
}
