/** One simulated host: files, power, network, and the service manager of its nodes. */
import { posix } from 'node:path';
import type { VirtualTimeScheduler } from '../../../../cluster-node/programs/simulator/scheduler.ts';
import type { GatheredHostFacts } from '../../../../electron/engine/hosts/registry/facts.ts';
import type { Keeper } from '../node/keeper.ts';
import type { Machine } from '../node/machine.ts';
import type { SimulatedNodes } from '../node/nodes.ts';
import { HostFiles } from './files.ts';

const GIB = 2 ** 30;
export const BOOT_MS = 20_000;
/** Folders of a fresh installation. */
const SYSTEM_FOLDERS = ['/etc/systemd/system/multi-user.target.wants', '/opt', '/run', '/srv', '/var/lib'];

export interface HostDeps {
  readonly scheduler: VirtualTimeScheduler;
  readonly nodes: SimulatedNodes;
}

export class SimulatedHost implements Machine {
  readonly name: string;
  readonly address: string;
  readonly addresses: string[];
  readonly user = 'operator';
  readonly home = '/home/operator';
  readonly files = new HostFiles(this.user);
  readonly services: Keeper;
  /** The system's users by name, with their comments. */
  readonly users = new Map<string, string>();
  readonly activeTimers = new Set<string>();
  /** The cluster records that were on its lost disks. */
  readonly lostRecords: { readonly path: string; readonly text: string }[] = [];
  freeBytes = 50 * GIB;
  isUp = true;
  /** Only those of one zone reach each other. */
  zone = 0;
  loadMs = 0;
  isRebooting = false;
  /** Grows at each loss of power or network. No connection outlasts that. */
  cuts = 0;
  /** Grows at each loss of power. */
  boots = 0;
  readonly #scheduler: VirtualTimeScheduler;
  readonly #number: number;
  readonly #onCut = new Set<() => void>();
  #isPluggedIn = true;
  #bootedAtMs: number;
  #installations = 0;

  /** `number` tells it from the other hosts. */
  constructor({ scheduler, nodes }: HostDeps, name: string, number: number) {
    this.name = name;
    this.address = `192.0.2.${number}`;
    this.addresses = [this.address, `198.51.100.${number}`];
    this.#number = number;
    this.#scheduler = scheduler;
    this.#bootedAtMs = scheduler.nowMs - 3_600_000;
    this.#install();
    this.services = nodes.on(this);
  }

  get isReachable(): boolean {
    return this.isUp && this.#isPluggedIn;
  }

  get bootId(): string {
    return `boot-${this.#number}-${this.boots}`;
  }

  get uptimeSeconds(): number {
    return Math.floor((this.#scheduler.nowMs - this.#bootedAtMs) / 1000);
  }

  /** Returns a function that unsubscribes. */
  onCut(listener: () => void): () => void {
    this.#onCut.add(listener);
    return () => this.#onCut.delete(listener);
  }

  /** Its nodes and scripts go on running. */
  unplug(): void {
    this.#isPluggedIn = false;
    this.#cut();
  }

  plugIn(): void {
    this.#isPluggedIn = true;
  }

  powerOff(): void {
    if (!this.isUp) return;
    this.isUp = false;
    this.boots += 1;
    this.services.powerOff();
    this.#cut();
  }

  powerOn(): void {
    if (this.isUp) return;
    this.isUp = true;
    this.isRebooting = false;
    this.#bootedAtMs = this.#scheduler.nowMs;
    this.services.boot();
  }

  reboot(): void {
    this.isRebooting = true;
    this.powerOff();
    const { boots } = this;
    this.#scheduler.after(BOOT_MS, () => boots === this.boots && this.powerOn());
  }

  /** It is off afterwards, and comes back freshly installed, with the same login. */
  loseDisk(): void {
    this.powerOff();
    const folder = posix.dirname(this.services.place('home').clusterRecord('any'));
    const records = this.files.list(folder).map((name) => posix.join(folder, name));
    this.lostRecords.push(...records.map((path) => ({ path, text: this.files.text(path) ?? '' })));
    this.files.wipe();
    this.users.clear();
    this.activeTimers.clear();
    this.#install();
  }

  /** The file system of all its folders. */
  disk(): NonNullable<GatheredHostFacts['homeDisk']> {
    const { freeBytes } = this;
    return { totalBytes: 100 * GIB, freeBytes, freeInodes: 1e6, mountPoint: '/', type: 'ext4', options: ['rw'] };
  }

  /** `listensAt`: the address that a node would use. */
  facts(listensAt: string): GatheredHostFacts {
    const machineId = `${this.#number}0${this.#installations}`.padStart(32, 'a');
    const state = this.addresses.includes(listensAt) ? 'usable' : 'foreign';
    return {
      facts: {
        os: 'Simulated Linux',
        kernel: 'Linux 6.12.0',
        architecture: 'x86_64',
        libc: 'glibc 2.41',
        hostname: this.name,
        user: this.user,
        home: this.home,
        machineId,
        cpuCount: 4,
        memoryBytes: 8 * GIB,
        homeFreeBytes: this.freeBytes,
        serviceManager: 'systemd',
        privilege: 'sudo',
        gatheredAtUnixMs: Date.now(),
      },
      place: { machineId, bootId: this.bootId, homeDevice: '1', homeInode: '2' },
      homeWritable: true,
      homeDisk: this.disk(),
      life: { lingering: 'on', isKilledAtLogout: false },
      ownAddress: { state, resolved: listensAt, hostsLine: null, reachedAt: this.address },
      listeners: this.services.listeners().map(({ address, port }) => ({ address, port })),
      hostUnixMs: Date.now(),
    };
  }

  #install(): void {
    this.#installations += 1;
    for (const folder of SYSTEM_FOLDERS) this.files.makeFolder(folder, { owner: 'root', group: 'root' });
    this.files.makeFolder(this.home);
  }

  #cut(): void {
    this.cuts += 1;
    for (const listener of this.#onCut) listener();
  }
}
