/**
 * A host with its own kernel: Debian 13 under qemu's emulation, with disks and cables that can be pulled. The guest
 * reaches nothing. Only two ports on loopback lead in.
 *
 * The virtual machine needs root on x64 Debian, and an idle core. The first run builds the image in
 * `/var/cache/synod-lab/vm`, and installs `debootstrap` and `etcd-client` if they are missing.
 *
 * A power cut kills QEMU, so the guest loses its page cache, but not the data that it has sent to a disk. Programs run
 * about twenty times slower, so the tests give the node's unit ten minutes to start.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../fixtures/free-ports.ts';
import { until } from '../../fixtures/until.ts';
import { type Command, run } from '../../lab/command.ts';
import { cacheFolder } from '../../lab/root-file-system.ts';
import { installPackages } from '../../run/setup/debian.ts';

/** A guard against hanging. Programs run many times slower in the guest. */
export const GUEST_MS = 600_000;
const RECIPE = join(import.meta.dirname, 'image.sh');
const IMAGE = join(cacheFolder(), 'vm');
const USR = join(IMAGE, 'root/usr');
const LIBRARIES = `${USR}/lib/x86_64-linux-gnu`;
/** What the image's own loader needs to start its qemu. */
const QEMU = [
  '--library-path',
  LIBRARIES,
  `${USR}/bin/qemu-system-x86_64`,
  '-L',
  `${USR}/share/qemu`,
  '-L',
  `${USR}/share/seabios`,
];
const UNNEEDED = `modprobe@.service user@.service tmp.mount dev-hugepages.mount dev-mqueue.mount sys-kernel-debug.mount
  sys-kernel-tracing.mount lvm2-monitor.service systemd-binfmt.service systemd-udev-load-credentials.service timers.target
  systemd-network-generator.service`;
const KERNEL_WORDS = [
  'root=/dev/vda rw console=ttyS0 net.ifnames=0 no_timer_check quiet',
  // These only save time. With fixed addresses, qemu translates each library once.
  'norandmaps mitigations=off init_on_alloc=0 cryptomgr.notests systemd.ssh_auto=no systemd.gpt_auto=no',
  ...UNNEEDED.split(/\s+/).map((unit) => `systemd.mask=${unit}`),
].join(' ');

export async function buildImage(): Promise<void> {
  const programs = { debootstrap: '/usr/sbin/debootstrap', 'etcd-client': '/usr/bin/etcdctl' };
  const missing = Object.entries(programs).flatMap(([name, path]) => (existsSync(path) ? [] : name));
  if (missing.length > 0) await installPackages(missing);
  const built = join(IMAGE, createHash('sha256').update(readFileSync(RECIPE)).digest('hex'));
  if (existsSync(built)) return;
  process.stderr.write(`Building the virtual machine in ${IMAGE}. The first time takes about half an hour.\n`);
  await run(['bash', RECIPE, IMAGE], { timeoutMs: 2 * 3_600_000 });
  writeFileSync(built, '');
}

/** The path in the guest of a disk that `plug` has added. */
export const diskPath = (id: string) => `/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_${id}`;

export class Machine {
  readonly folder = mkdtempSync(join(tmpdir(), 'synod-vm-'));
  readonly key = join(IMAGE, 'key');
  readonly hostKey = join(IMAGE, 'host-key.pub');
  sshPort = 0;
  /** The same inside and outside. */
  clientPort = 0;
  /** The serial numbers of the SCSI disks, by their ids. */
  readonly #disks = new Map<string, string>();
  #qemu: ChildProcess | null = null;

  async create(): Promise<void> {
    [this.sshPort = 0, this.clientPort = 0] = await freePorts(2);
    await run(['cp', '--sparse=always', join(IMAGE, 'system.img'), this.folder], { timeoutMs: GUEST_MS });
    await run(['truncate', '-s', '2G', this.#at('nvme.img')]);
    writeFileSync(this.#at('known_hosts'), `[127.0.0.1]:${this.sshPort} ${readFileSync(this.hostKey, 'utf8')}`);
  }

  async boot(kernelWords = ''): Promise<void> {
    const ports = `hostfwd=tcp:127.0.0.1:${this.sshPort}-:22,hostfwd=tcp:127.0.0.1:${this.clientPort}-:${this.clientPort}`;
    const devices = [
      '-accel tcg -cpu Nehalem -m 2048 -nodefaults -display none -device virtio-rng-pci -device virtio-scsi-pci',
      '-serial file:console.log -monitor unix:monitor,server,nowait -drive if=virtio,format=raw,cache=unsafe,file=system.img',
      `-drive ${driveOf('nvme', 'nvme')} -device nvme,drive=nvme,serial=NVME1,logical_block_size=4096,physical_block_size=4096`,
      ...[...this.#disks].map(([id, serial]) => `-drive ${driveOf(id, serial)} -device ${diskOf(id, serial)}`),
      `-netdev user,id=net,restrict=on,${ports} -device virtio-net-pci,netdev=net,romfile=`,
      ...[1, 2].map(
        (n) =>
          `-netdev hubport,id=h${n},hubid=${n} -device virtio-net-pci,id=eth${n},netdev=h${n},romfile=,speed=10000,duplex=full`,
      ),
    ];
    const kernel = [
      '-kernel',
      `${IMAGE}/kernel`,
      '-initrd',
      `${IMAGE}/initrd`,
      '-append',
      `${KERNEL_WORDS} ${kernelWords}`,
    ];
    const qemu = spawn(`${LIBRARIES}/ld-linux-x86-64.so.2`, [...QEMU, ...devices.join(' ').split(' '), ...kernel], {
      cwd: this.folder,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    this.#qemu = qemu;
    let said = '';
    qemu.stderr.on('data', (chunk: Buffer) => (said += chunk.toString()));
    await until(
      'the guest boots',
      async () => qemu.exitCode !== null || (await this.sh('test ! -e /run/nologin')),
      GUEST_MS,
    );
    if (qemu.exitCode !== null) throw new Error(`qemu ended with ${qemu.exitCode}: ${said}`);
  }

  /** The guest's page cache is lost. What it has sent to a disk is kept. */
  async cutPower(): Promise<void> {
    if (this.#qemu?.kill('SIGKILL')) await once(this.#qemu, 'exit');
  }

  async remove(): Promise<void> {
    await this.cutPower();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Runs a script as root. Throws if a line fails. */
  sh(script: string): Promise<string> {
    return run(this.#ssh('root@127.0.0.1', 'bash -e'), { input: `{\n${script}\n} </dev/null`, timeoutMs: GUEST_MS });
  }

  /** Makes a unix socket or a loopback port of the guest answer at the same place here. */
  async expose(place: string | number): Promise<void> {
    const way = typeof place === 'number' ? `${place}:127.0.0.1:${place}` : `${place}:${place}`;
    await run(this.#ssh('-O', 'forward', '-L', way, 'root@127.0.0.1'));
  }

  /** Copies a directory to the same path in the guest. */
  async copyIn(path: string): Promise<void> {
    await run(['sh', '-c', 'tar cP "$0" | "$@"', path, ...this.#ssh('root@127.0.0.1', 'tar xP')], {
      timeoutMs: GUEST_MS,
    });
  }

  /** Lets the guest reach this port of our loopback on its own, until it restarts. */
  async forward(port: number): Promise<void> {
    await this.sh('true');
    await run(this.#ssh('-O', 'forward', '-R', `${port}:127.0.0.1:${port}`, 'root@127.0.0.1'));
  }

  /** Two disks with one serial number are two paths to one drive. */
  async plug(id: string, serial = id): Promise<void> {
    await run(['truncate', '-s', '2G', this.#at(`${serial}.img`)]);
    await this.monitor(`drive_add 0 ${driveOf(id, serial)}`);
    await this.monitor(`device_add ${diskOf(id, serial)}`);
    this.#disks.set(id, serial);
    await this.sh(`udevadm wait --timeout 120 ${diskPath(serial)}; udevadm settle`);
  }

  async pull(id: string): Promise<void> {
    await this.monitor(`device_del ${id}`);
    this.#disks.delete(id);
  }

  async monitor(command: string): Promise<void> {
    const socket = connect(this.#at('monitor'));
    socket.write(`${command}\n`);
    let said = '';
    for await (const chunk of socket) if ((said += String(chunk)).split('(qemu)').length > 2) break;
    const answer = said.split('\n').slice(2, -1).join('\n').trim();
    if (answer !== '' && answer !== 'OK') throw new Error(`qemu refused "${command}": ${answer}`);
  }

  #ssh(...words: string[]): Command {
    const options = [
      `UserKnownHostsFile=${this.#at('known_hosts')}`,
      `ControlPath=${this.#at('ssh')}`,
      ...'ControlMaster=auto ControlPersist=yes BatchMode=yes ConnectTimeout=8 KexAlgorithms=curve25519-sha256'.split(
        ' ',
      ),
    ];
    return [
      'ssh',
      '-F',
      'none',
      '-i',
      this.key,
      '-p',
      `${this.sshPort}`,
      ...options.map((one) => `-o${one}`),
      ...words,
    ];
  }

  #at(name: string): string {
    return join(this.folder, name);
  }
}

const driveOf = (id: string, serial: string) =>
  `if=none,id=${id},format=raw,cache=unsafe,file.locking=off,file=${serial}.img`;
const diskOf = (id: string, serial: string) => `scsi-hd,id=${id},drive=${id},serial=${serial}`;
