/**
 * Where the runbooks play: a shell with `synod` and `etcdctl`, a running console, and the lab hosts db1 to db4. db1 has a small
 * disk where one can be mounted, and the others can lose their power.
 */
import { execFile, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join, resolve as resolvePath } from 'node:path';
import { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import { labStatus } from '../../../electron/engine/hosts/lab/lab.ts';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import type { LabState } from '../../../electron/engine/hosts/lab/lab-state.ts';
import { type RunningCommand, startSynod } from '../../fixtures/cli/synod.ts';
import { cleanUp, makeStateDir } from '../../fixtures/engine/engine-under-test.ts';
import { LabAddresses } from '../../fixtures/engine/lab-addresses.ts';
import { openSilentPort } from '../../fixtures/silent-port.ts';
import { synodArguments } from '../../fixtures/built.ts';
import { lightDist } from '../../fixtures/light.ts';
import { Synod } from '../../fixtures/released/synod.ts';

/** Room for three generations of a node's data. */
const SMALL_DISK_MIB = 224;
const MOUNT = 'mount -o loop small.ext4 small';
/** A line that needs the shell only to split its words. */
const PLAIN_COMMAND = /^synod [^;|&<>$`]*$/;

export interface Ran {
  readonly code: number;
  readonly stdout: string;
  /** The line and all its output. */
  readonly said: string;
}

interface Access {
  readonly endpoints: readonly string[];
  readonly tls: Readonly<Record<'ca' | 'cert' | 'key', string>>;
}

export class Site {
  /** The shell's folder and home. */
  readonly dir = makeStateDir();
  readonly #labDir = makeStateDir();
  readonly #addresses = new LabAddresses(this.#labDir);
  /** The hosts' names, in the order of the lab. null: it has none now. */
  #names: readonly (string | null)[];
  /** Keyed by the lab's name. */
  readonly #ports = new Map<string, number>();
  readonly #env: NodeJS.ProcessEnv = {
    PATH: `${this.dir}/bin:${process.env['PATH']}`,
    HOME: this.dir,
    TMPDIR: this.dir,
    LANG: 'C.UTF-8',
    NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'],
  };
  readonly #silentPorts = new AsyncDisposableStack();
  #lab: LabState | null = null;
  #console: RunningCommand | null = null;
  #commands: Synod | null = null;
  #consoles = 0;
  /** The small disk as seen from here: it is mounted only in the lab's namespace. null: there is none. */
  smallDisk: string | null = null;

  constructor(names: readonly (string | null)[] = ['db1', 'db2', 'db3', 'db4', null]) {
    this.#names = names;
  }

  /** Without the small disk. All hosts can lose their power. `dist`: the build of the first console. */
  async openPlain(dist = lightDist): Promise<void> {
    const names = this.#names.filter((name) => name !== null);
    mkdirSync(join(this.dir, 'bin'));
    this.#install(lightDist);
    await this.succeeds(`synod --state ${this.#labDir} lab up --hosts ${names.length}`);
    this.#lab = (await labStatus(labRootFor(this.#labDir))).state;
    for (const host of names) await this.powerOn(host);
    await this.openNewConsole(dist);
    await this.addHosts(names);
  }

  async open(): Promise<void> {
    for (const folder of ['bin', 'small', 'large']) mkdirSync(join(this.dir, folder));
    this.#install(lightDist);
    const up = `synod --state ${this.#labDir} lab up --hosts 5`;
    const canMount = this.#makeSmallDisk();
    await this.succeeds(canMount ? `unshare --mount sh -c '${MOUNT} && ${up}'` : up);
    const { state, serverPid } = await labStatus(labRootFor(this.#labDir));
    this.#lab = state;
    if (canMount) this.smallDisk = `/proc/${serverPid}/root${this.dir}/small`;
    this.#ports.set('host-1', this.#host('db1').sshPort);
    for (const host of ['db2', 'db3', 'db4']) await this.powerOn(host);
    await this.openNewConsole();
    await this.addHosts(['db1', 'db2', 'db3', 'db4']);
  }

  async close(): Promise<void> {
    await this.closeConsole();
    this.#addresses.close();
    await this.#silentPorts.disposeAsync();
    await cleanUp(this.#labDir);
    await cleanUp(this.dir);
  }

  #install(dist: string): void {
    const program = [process.execPath, ...synodArguments(join(dist, 'cli/synod.js'))]
      .map((word) => `'${word}'`)
      .join(' ');
    writeFileSync(join(this.dir, 'bin/synod'), `#!/bin/sh\nexec ${program} "$@"\n`, { mode: 0o755 });
  }

  #makeSmallDisk(): boolean {
    const image = join(this.dir, 'small.ext4');
    writeFileSync(image, '');
    truncateSync(image, SMALL_DISK_MIB << 20);
    spawnSync('mkfs.ext4', ['-q', '-F', '-m', '0', image]);
    return spawnSync('unshare', ['--mount', 'sh', '-c', MOUNT], { cwd: this.dir }).status === 0;
  }

  /** A console with an empty state folder takes the place of the one before. */
  openNewConsole(dist = lightDist): Promise<void> {
    return this.useConsole(join(this.dir, `state-${++this.#consoles}`), dist);
  }

  async useConsole(stateDir: string, dist = lightDist): Promise<void> {
    await this.closeConsole();
    this.#env['SYNOD_STATE'] = stateDir;
    await this.startConsole(dist);
  }

  /** `dist`: the build that console and command line run from. */
  async startConsole(dist = lightDist): Promise<void> {
    await this.closeConsole();
    this.#console = startSynod(['--json', 'serve'], this.#env, join(dist, 'cli/synod.js'));
    this.#install(dist);
    this.#commands = new Synod(join(dist, 'cli/synod.js'), this.dir, this.stateDir);
    await this.#console.firstObject;
  }

  async closeConsole(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    this.#commands?.close();
    this.#commands = null;
    this.#console?.process.kill(signal);
    await this.#console?.exited;
    this.#console = null;
  }

  async addHosts(names: readonly string[]): Promise<void> {
    for (const name of names) await this.succeeds(`synod host add ${name} ${this.loginTo(name)}`);
  }

  addressOf(name: string): string {
    return this.#host(name).address;
  }

  /** The options of `synod host add`. */
  loginTo(name: string): string {
    const { name: inLab, address, hostKeyFingerprint } = this.#host(name);
    const login = `--user ${this.#lab?.user} --key ${this.#lab?.clientKeyPath}`;
    return `--address ${address} --port ${this.#ports.get(inLab)} ${login} --fingerprint ${hostKeyFingerprint}`;
  }

  async powerOn(name: string): Promise<void> {
    const host = this.#host(name);
    const { port } = await this.#addresses.answersAt(host.name, host.address, {
      port: this.#ports.get(host.name) ?? 0,
    });
    this.#ports.set(host.name, port);
  }

  /** After db4 has replaced db3, it gets that name, and a new spare is db4. */
  async renameSpare(): Promise<void> {
    await this.succeeds('synod host change db4 --name db3 --yes');
    this.#names = ['db1', 'db2', null, 'db3', 'db4'];
    await this.powerOn('db4');
    await this.addHosts(['db4']);
  }

  cutPower(name: string): Promise<void> {
    return this.#addresses.cutPower(this.#host(name).name);
  }

  /** The host loses its power for good, and packets for SSH and for the client port vanish. */
  async dropPackets(name: string, clientPort: number): Promise<void> {
    await this.cutPower(name);
    const { name: inLab, address } = this.#host(name);
    for (const port of [this.#ports.get(inLab), clientPort]) this.#silentPorts.use(await openSilentPort(address, port));
  }

  #host(name: string): LabState['hosts'][number] {
    const host = this.#lab?.hosts[this.#names.indexOf(name)];
    if (host === undefined) throw new Error(`the lab has no ${name}`);
    return host;
  }

  get stateDir(): string {
    return this.#env['SYNOD_STATE'] ?? '';
  }

  /** What the running console has logged. */
  get consoleLog(): string {
    return this.#console?.said() ?? '';
  }

  get homes(): string[] {
    return this.#lab?.hosts.map(({ home }) => home) ?? [];
  }

  /** The folder of the one node on that host. */
  nodeDirOn(name: string): string {
    const nodes = join(this.#host(name).home, '.synod/nodes');
    const [nodeId = ''] = existsSync(nodes) ? readdirSync(nodes) : [];
    return join(nodes, nodeId);
  }

  dataDirOn(name: string): string {
    const folder = this.nodeDirOn(name);
    const { dataDir } = JSON.parse(readFileSync(join(folder, 'config.json'), 'utf8')) as { dataDir: string };
    const small = join(this.dir, 'small');
    return resolvePath(folder, dataDir).replace(small, this.smallDisk ?? small);
  }

  /** Plain commands share one process, which saves most of their time. */
  async run(line: string): Promise<Ran> {
    if (this.#commands === null || !PLAIN_COMMAND.test(line)) return this.runInShell(line);
    const words = (await this.runInShell(`printf '%s\\0' ${line}`)).stdout.split('\0').slice(1, -1);
    const { exitCode, stdout, stderr } = await this.#commands.callQuickly(words);
    return { code: exitCode, stdout, said: `$ ${line}\n${stdout}${stderr}` };
  }

  runInShell(line: string): Promise<Ran> {
    return new Promise((resolve) => {
      const child = execFile('sh', ['-c', line], { cwd: this.dir, env: this.#env }, (error, stdout, stderr) =>
        resolve({ code: error === null ? 0 : Number(error.code), stdout, said: `$ ${line}\n${stdout}${stderr}` }),
      );
      child.stdin?.end();
    });
  }

  async succeeds(line: string): Promise<string> {
    const { code, stdout, said } = await this.run(line);
    if (code !== 0) throw new Error(`exit code ${code}: ${said}`);
    return stdout;
  }

  /** From now on, `etcdctl` stands for the call that this line of `synod cluster access` prints. */
  async useAccess(line = 'synod cluster access orders'): Promise<Access> {
    const access = JSON.parse(await this.succeeds(line.replace('synod ', 'synod --json '))) as Access;
    const { ca: ETCDCTL_CACERT, cert: ETCDCTL_CERT, key: ETCDCTL_KEY } = access.tls;
    Object.assign(this.#env, { ETCDCTL_ENDPOINTS: access.endpoints.join(), ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_KEY });
    return access;
  }

  /** A client of the node on db1, with a copy of the files as they are now. */
  async newClient(): Promise<EtcdClient> {
    const { endpoints, tls } = await this.useAccess();
    const [ca, cert, key] = [tls.ca, tls.cert, tls.key].map((path) => readFileSync(path, 'utf8')) as [
      string,
      string,
      string,
    ];
    return new EtcdClient({ endpoint: endpoints[0] ?? '', tls: { ca, cert, key } });
  }
}
