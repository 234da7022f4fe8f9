/** Who listens at which address and port, and who reaches whom. */
import { isWildcardAddress } from '../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import type { Location, Machine } from './machine.ts';

export interface Binding {
  readonly address: string;
  readonly port: number;
}

export interface Listener {
  readonly machine: Machine;
  readonly ports: Readonly<Record<'peer' | 'client', Binding>>;
}

export function reaches(from: Location, to: Machine): boolean {
  return to.isUp && (from === to || (from.isReachable && to.isReachable && (from.zone ?? 0) === (to.zone ?? 0)));
}

export class Network<Process extends Listener> {
  /** Stands for keys that every store has besides those of the simulated clients. */
  ballastBytes = 16 << 20;
  /** How many times longer than usual everything takes on hosts, between them, and on the way to a console. */
  slowness = { hosts: 1, links: 1, line: 1 };
  /** No host reaches a client port on another, so standbys lose their sources. Consoles and clients still reach both. */
  areSitesCut = false;
  readonly machines = new Set<Machine>();
  readonly processes = new Set<Process>();

  /** `refused`: the host answers, and nothing listens there. `silent`: nothing answers. */
  connect(from: Location, kind: 'peer' | 'client', { address, port }: Binding): Process | 'refused' | 'silent' {
    const isThere = (machine: Machine) => machine.addresses.includes(address) && reaches(from, machine);
    for (const process of this.processes) {
      const bound = process.ports[kind];
      if (
        bound.port === port &&
        (bound.address === address || isWildcardAddress(bound.address)) &&
        isThere(process.machine)
      )
        return process;
    }
    return [...this.machines].some(isThere) ? 'refused' : 'silent';
  }

  /** False if the machine lacks the address, or one of its processes has the port. */
  isFree(machine: Machine, { address, port }: Binding): boolean {
    const overlaps = (bound: Binding) =>
      bound.port === port &&
      (bound.address === address || isWildcardAddress(bound.address) || isWildcardAddress(address));
    const isTaken = [...this.processes].some(
      (one) => one.machine === machine && Object.values(one.ports).some(overlaps),
    );
    return !isTaken && (isWildcardAddress(address) || machine.addresses.includes(address));
  }
}
