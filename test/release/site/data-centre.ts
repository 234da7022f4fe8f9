/** The data centre of docs/operating/networks.md in a lab, and an operator's shell that has the page's files. */
import { type ChildProcess, execFile, fork } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { shellQuote } from '../../../electron/engine/hosts/ssh/basics/shell-command.ts';
import { makeStateDir } from '../../fixtures/engine/engine-under-test.ts';
import { root, synodArguments, testProgram } from '../../fixtures/built.ts';
import { buildLightResources } from '../../fixtures/hosts/lab-fleet.ts';
import type { LabHost } from '../../lab/host.ts';
import type { HostOptions } from '../../lab/host-options.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { sectionsIn } from '../../fixtures/runbooks/page.ts';

export const HAPROXY = '/usr/sbin/haproxy';
export const ETCDCTL = '/usr/bin/etcdctl';

const server: HostOptions = { segment: 'back', hasDataCard: true, sshd: ['AllowTcpForwarding no'] };
const bastion: HostOptions = { kind: 'light', segment: 'both' };
const balancer: HostOptions = { kind: 'light', hasDataCard: true };
const HOSTS = [server, server, server, server, server, bastion, balancer];

export class DataCentre {
  /** The shell's folder and home. */
  readonly dir = makeStateDir();
  readonly env: NodeJS.ProcessEnv = {
    PATH: `${this.dir}/bin:${process.env['PATH']}`,
    HOME: this.dir,
    TMPDIR: this.dir,
    SYNOD_STATE: join(this.dir, 'state'),
    NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'],
  };
  #lab: Lab | null = null;
  #engine: ChildProcess | null = null;
  /** With the lab's addresses. */
  #page = '';

  async open(): Promise<void> {
    const lab = (this.#lab = await startLab({ hosts: HOSTS }));
    this.#page = readFileSync(join(root, 'docs/operating/networks.md'), 'utf8')
      .replace(/^.*(?=^## Example: a data centre)/ms, '')
      .replaceAll('192.0.2.', `10.77.${lab.subnet}.`)
      .replaceAll('10.1.0.', `10.78.${lab.subnet}.`)
      .replaceAll('10.2.0.', `10.79.${lab.subnet}.`);
    for (const [, text = '', name = ''] of this.#page.matchAll(/^```\w+\n(# (\w+\.\w+)\n.*?)^```/gms))
      writeFileSync(join(this.dir, name), text);
    for (const folder of ['bin', '.ssh']) mkdirSync(join(this.dir, folder));
    copyFileSync(lab.keyPath, join(this.dir, '.ssh/id_ed25519'));
    copyFileSync(lab.knownHostsPath, join(this.dir, '.ssh/known_hosts'));
    await this.#installPrograms();
    // A console that keeps running, and ships a runtime of a few bytes. The commands join it.
    const words = [join(this.dir, 'state'), JSON.stringify(await buildLightResources(join(this.dir, 'dist')))];
    this.#engine = fork(testProgram('served-engine'), words, { env: this.env, execArgv: ['--no-warnings'] });
    await Promise.race([once(this.#engine, 'message'), once(this.#engine, 'exit')]);
  }

  async close(): Promise<void> {
    if (this.#engine?.kill('SIGKILL')) await once(this.#engine, 'exit');
    await this.#lab?.down();
    rmSync(this.dir, { recursive: true, force: true });
  }

  get balancer(): LabHost {
    if (this.#lab === null) throw new Error('the site is not open');
    return this.#lab.host(HOSTS.length);
  }

  /** HAProxy runs in the balancer's network. Only etcdctl can resolve the balancer's names. */
  async #installPrograms(): Promise<void> {
    const names = join(this.dir, 'names');
    writeFileSync(names, `${this.balancer.address} etcd.example.com other.example.com\n`);
    const programs = {
      synod: [process.execPath, ...synodArguments()],
      haproxy: await this.balancer.inNetwork([HAPROXY]),
      etcdctl: ['unshare', '--mount', 'sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"', names, ETCDCTL],
    };
    for (const [name, words] of Object.entries(programs)) {
      const script = `#!/bin/sh\nexec ${words.map(shellQuote).join(' ')} "$@"\n`;
      writeFileSync(join(this.dir, 'bin', name), script, { mode: 0o755 });
    }
  }

  /** The headings that have commands below them. */
  get headings(): string[] {
    return sectionsIn(this.#page).flatMap(({ heading, commands }) => (commands.length > 0 ? heading : []));
  }

  linesOf(heading: string): string[] {
    const section = sectionsIn(this.#page).find((one) => one.heading === heading);
    if (section === undefined) throw new Error(`the page has no heading "${heading}"`);
    return section.commands.map(({ line }) => line);
  }

  /** Runs the commands below this heading. Returns what each printed. */
  async follow(heading: string): Promise<string[]> {
    const printed: string[] = [];
    for (const line of this.linesOf(heading)) printed.push(await this.run(line));
    return printed;
  }

  /** Returns the standard output. Rejects with all output unless the line ends with 0. */
  run(line: string): Promise<string> {
    return new Promise((resolve, reject) => {
      const child = execFile('sh', ['-c', line], { cwd: this.dir, env: this.env }, (error, stdout, stderr) =>
        error === null ? resolve(stdout) : reject(new Error(`$ ${line}\n${stdout}${stderr}exit code ${error.code}`)),
      );
      child.stdin?.end();
    });
  }
}
