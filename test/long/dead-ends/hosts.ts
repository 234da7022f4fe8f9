/** Four hosts on this computer. Their files can be saved and put back, and one of them can die. */
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { NewHost } from '../../../electron/contract/model/model.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { labDown, labUp } from '../../../electron/engine/hosts/lab/lab.ts';
import { findLabProcesses } from '../../../electron/engine/hosts/lab/lab-processes.ts';
import {
  LAB_HOST_VARIABLE,
  type LabState,
  labLayout,
  writeJson,
} from '../../../electron/engine/hosts/lab/lab-state.ts';
import { signalProcess } from '../../../electron/engine/hosts/lab/process-identity.ts';
import { freePorts } from '../../fixtures/free-ports.ts';

export const HOSTS = ['db1', 'db2', 'db3', 'db4'];

export class Hosts {
  /** The name of the host that has died. */
  dead: string | null = null;
  readonly lab: LabState;
  readonly #serve: () => Promise<LabState>;

  private constructor(lab: LabState, serve: () => Promise<LabState>) {
    this.lab = lab;
    this.#serve = serve;
  }

  static async up(folder: string, { labServerPath }: EngineResources): Promise<Hosts> {
    const server = { execPath: process.execPath, script: labServerPath ?? '' };
    const serve = () => labUp({ root: join(folder, 'lab'), hosts: HOSTS.length, server });
    return new Hosts(await serve(), serve);
  }

  get homes(): string[] {
    return this.lab.hosts.map(({ home }) => home);
  }

  homeOf(name: string): string {
    return this.homes[HOSTS.indexOf(name)] ?? '';
  }

  get addresses(): NewHost[] {
    const { hosts, user, clientKeyPath: path } = this.lab;
    const auth = { kind: 'key', path } as const;
    return hosts.map(({ address, sshPort: port }, at) => ({ name: HOSTS[at] ?? '', address, port, user, auth }));
  }

  /** Its SSH server moves to a port that no console knows, and its programs end. */
  async kill(name: string): Promise<void> {
    const [sshPort = 0] = await freePorts(1);
    const hosts = this.lab.hosts.map((host, at) => (HOSTS[at] === name ? { ...host, sshPort } : host));
    await this.#serveAt({ ...this.lab, hosts });
    await this.endPrograms([name]);
    this.dead = name;
  }

  async revive(): Promise<void> {
    if (this.dead !== null) await this.#serveAt(this.lab);
    this.dead = null;
  }

  async #serveAt(lab: LabState): Promise<void> {
    await writeJson(labLayout(lab.root).state, lab);
    await this.#serve();
  }

  /** Until none is left, because supervisors start new ones. */
  async endPrograms(names = HOSTS): Promise<void> {
    const marks = new Set(names.map((name) => `${LAB_HOST_VARIABLE}=${this.lab.hosts[HOSTS.indexOf(name)]?.name}`));
    for (;;) {
      const all = await findLabProcesses(this.lab.root);
      const left = all.filter(({ identity }) => environmentOf(identity.pid).some((line) => marks.has(line)));
      if (left.length === 0) return;
      for (const { identity } of left) await signalProcess(identity, 'SIGKILL');
    }
  }

  async down(): Promise<void> {
    await labDown(this.lab.root);
  }
}

function environmentOf(pid: number): string[] {
  try {
    return readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0');
  } catch {
    return [];
  }
}

/** With modes, links and sockets. */
export function replaceFolder(from: string, to: string): void {
  rmSync(to, { recursive: true, force: true });
  execFileSync('cp', ['-a', from, to]);
}
