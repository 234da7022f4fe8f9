/** Finds free ports on this computer for nodes on lab hosts. */
import { randomInt } from 'node:crypto';
import { canBind } from '../../../hosts/lab/ports.ts';

/** Below the port range for outgoing connections (ip_local_port_range), so these ports stay free. */
const LOWEST = 10_240;
const HIGHEST = 32_000;
const TRIES = 50;

/**
 * Two successive ports. They are random, so that other engines on this computer choose different ones at the same
 * time. `taken`: ports to avoid. Throws Error if there are none.
 */
export async function freeLabPorts(
  address: string,
  taken: ReadonlySet<number>,
): Promise<{ peerPort: number; clientPort: number }> {
  for (let tried = 0; tried < TRIES; tried++) {
    const clientPort = randomInt(LOWEST, HIGHEST);
    const peerPort = clientPort + 1;
    if (taken.has(peerPort) || taken.has(clientPort)) continue;
    if ((await canBind(address, peerPort)) && (await canBind(address, clientPort))) return { peerPort, clientPort };
  }
  throw new Error(`no free ports at ${address}`);
}
