/** More addresses for hosts of a lab: what a host is reached at changes while the host stays the same. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import net from 'node:net';
import { pipeline } from 'node:stream';
import type { Connection, Server } from 'ssh2';
import { startEmbeddedHost } from '../../electron/engine/hosts/lab/embedded-host.ts';
import { labRootFor } from '../../electron/engine/hosts/lab/lab-place.ts';
import { findLabProcesses } from '../../electron/engine/hosts/lab/lab-processes.ts';
import {
  LAB_HOST_VARIABLE,
  LAB_ROOT_VARIABLE,
  labLayout,
  readLabState,
} from '../../electron/engine/hosts/lab/lab-state.ts';
import { signalProcess } from '../../electron/engine/hosts/lab/process-identity.ts';
import { until } from '../fixtures/until.ts';

export class LabAddresses {
  readonly #stateDir: string;
  #machines: { name: string; server: Server | net.Server; connections: Connection[] }[] = [];

  constructor(stateDir: string) {
    this.#stateDir = stateDir;
  }

  close(which: (name: string) => boolean = () => true): void {
    const closing = this.#machines.filter(({ name }) => which(name));
    this.#machines = this.#machines.filter((machine) => !closing.includes(machine));
    for (const { server, connections } of closing) {
      server.close();
      for (const connection of connections) connection.end();
    }
  }

  /** A program on no host of the lab. */
  async serveAt(address: string, port: number, serve: (socket: net.Socket) => unknown): Promise<void> {
    const server = net.createServer({ noDelay: true }, (socket) => void serve(socket.on('error', () => {})));
    this.#machines.push({ name: address, server, connections: [] });
    await once(server.listen(port, address), 'listening');
  }

  /** Connections to `outer` arrive at `inner`. */
  translate(outer: string, inner: string, port: number): Promise<void> {
    return this.serveAt(outer, port, (socket) => pipeline(socket, net.connect(port, inner), socket, () => {}));
  }

  /** All that runs on it ends at once, and nothing answers any more at the addresses that it has from here. */
  async cutPower(name: string): Promise<void> {
    await this.#killAllOn(name);
    this.close((one) => one === name);
    // Between the search and the signal, an agent may have started a node.
    await until(`the last process of ${name} to end`, async () => (await this.#killAllOn(name)) === 0);
  }

  /** Returns the number of processes that it found. */
  async #killAllOn(name: string): Promise<number> {
    let found = 0;
    for (const { identity } of await findLabProcesses(labRootFor(this.#stateDir))) {
      const environment = await readFile(`/proc/${identity.pid}/environ`, 'utf8').catch(() => '');
      if (!environment.split('\0').includes(`${LAB_HOST_VARIABLE}=${name}`)) continue;
      found += 1;
      await signalProcess(identity, 'SIGKILL');
    }
    return found;
  }

  /** The lab's host answers there, too; with `keyOf`, another machine does. */
  async answersAt(
    name: string,
    address: string,
    { keyOf = name, port = 0 } = {},
  ): Promise<{ address: string; port: number }> {
    const state = await readLabState(labRootFor(this.#stateDir));
    const host = state?.hosts.find((one) => one.name === name);
    if (!state || !host) throw new Error(`the lab has no ${name}`);
    const layout = labLayout(state.root);
    const { server, sshPort } = await startEmbeddedHost({
      address,
      ports: [port],
      hostKey: readFileSync(layout.hostKey(keyOf), 'utf8'),
      user: state.user,
      clientPublicKey: readFileSync(`${layout.clientKey}.pub`, 'utf8'),
      place: {
        home: host.home,
        environment: {
          PATH: process.env['PATH'] ?? '',
          HOME: host.home,
          USER: state.user,
          SHELL: '/bin/sh',
          [LAB_ROOT_VARIABLE]: state.root,
          [LAB_HOST_VARIABLE]: name,
        },
      },
    });
    const connections: Connection[] = [];
    server.on('connection', (client) => connections.push(client));
    this.#machines.push({ name, server, connections });
    return { address, port: sshPort };
  }
}
