/**
 * Raises an alarm while the host lacks one of the node's addresses, as after a new DHCP lease. Unplugging a cable does
 * not remove the address.
 */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { isIP } from 'node:net';
import type { AlarmRegistry } from './alarms.ts';

const kind = 'addressLost';

/** Tries to bind, because the system unit forbids the call that lists the interfaces. null: unknown. */
export async function hostHasAddress(address: string): Promise<boolean | null> {
  if (isIP(address) === 0) return null;
  const socket = createSocket(isIP(address) === 6 ? 'udp6' : 'udp4');
  try {
    await once(socket.bind(0, address).unref(), 'listening');
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EADDRNOTAVAIL' ? false : null;
  } finally {
    socket.close();
  }
}

export class HostAddressMonitor {
  readonly #addresses: readonly string[];
  readonly #alarms: Pick<AlarmRegistry, 'raise' | 'clear'>;
  /** The addresses that the host has had. An address that NAT translates was never the host's own. */
  readonly #wereOwn = new Set<string>();
  readonly #lost = new Set<string>();

  constructor(addresses: readonly string[], alarms: Pick<AlarmRegistry, 'raise' | 'clear'>) {
    this.#addresses = [...new Set(addresses)];
    this.#alarms = alarms;
  }

  async check(): Promise<void> {
    for (const address of this.#addresses) this.take(address, await hostHasAddress(address));
  }

  take(address: string, isOwn: boolean | null): void {
    if (isOwn === true) {
      this.#wereOwn.add(address);
      if (this.#lost.delete(address) && this.#lost.size === 0)
        this.#alarms.clear({ kind, text: `its host has the address ${address} again` });
    } else if (isOwn === false && this.#wereOwn.has(address)) {
      const lost = [...this.#lost.add(address)].join(' or ');
      this.#alarms.raise({ kind, text: `its host no longer has the address ${lost}` });
    }
  }
}
