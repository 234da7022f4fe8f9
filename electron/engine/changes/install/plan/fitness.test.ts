import { expect, test } from 'vitest';
import type { HostFacts } from '../../../../contract/model/host-facts.ts';
import type { FileSystemInfo } from '../../../hosts/registry/disk.ts';
import { type HostFitnessInput, judgeHostFitness, objectionsToHost, listenerOverlaps } from './fitness.ts';

const [MIB, GIB] = [2 ** 20, 2 ** 30];
const facts: HostFacts = {
  os: 'Debian GNU/Linux 12',
  kernel: 'Linux 6.1.0',
  architecture: 'x86_64',
  libc: 'glibc 2.28',
  hostname: 'alpha',
  user: 'ops',
  home: '/home/ops',
  machineId: null,
  cpuCount: 4,
  memoryBytes: 16 * GIB,
  homeFreeBytes: 60 * GIB,
  serviceManager: 'none',
  privilege: 'sudo',
  gatheredAtUnixMs: 0,
};
const disk: FileSystemInfo = {
  totalBytes: 100 * GIB,
  freeBytes: 60 * GIB,
  freeInodes: 6e6,
  mountPoint: '/',
  type: 'ext4',
  options: ['rw'],
};
const gathered = { facts, homeWritable: true, listeners: [] };
const home = (changed: Partial<FileSystemInfo>, neededBytes = 512 * MIB) => ({
  programs: { path: '/home/ops', disk: { ...disk, ...changed }, neededBytes },
});
const data = (changed: Partial<FileSystemInfo>, exists = true) => ({
  data: { path: '/srv/data', disk: { ...disk, ...changed }, neededBytes: 48 * MIB, exists },
});
const system = (changed: Partial<HostFacts>) => ({ gathered: { ...gathered, facts: { ...facts, ...changed } } });
const judged = (changed: Partial<HostFitnessInput>) =>
  judgeHostFitness({
    place: 'home',
    gathered,
    ...home({}),
    data: null,
    listen: { peer: '192.0.2.1', client: '192.0.2.1' },
    ports: [2380, 2379],
    memberPorts: [],
    ...changed,
  });

test.for<[string, Partial<HostFitnessInput>, ...string[]]>([
  ['a good host', {}],
  ['arm64', system({ architecture: 'aarch64' })],
  ['RISC-V', system({ architecture: 'riscv64' }), 'architecture fail wrongArchitecture'],
  ['an old C library', system({ libc: 'glibc 2.17' }), 'C library fail wrongArchitecture'],
  ['an unknown C library', system({ libc: null }), 'C library unknown'],
  ['the system place without systemd', { place: 'system' }, 'system folders fail noServiceManager'],
  ['tmpfs', home({ type: 'tmpfs' }), 'file system fail'],
  ['nfs4', data({ type: 'nfs4' }), 'file system fail'],
  ['sshfs', home({ type: 'fuse.sshfs' }), 'file system fail'],
  ['overlay', home({ type: 'overlay' }), 'file system warn'],
  ['reiserfs', home({ type: 'reiserfs' }), 'file system warn'],
  ['btrfs, which counts no inodes', home({ type: 'btrfs', freeInodes: 0 }), 'file system warn'],
  ['programs on NFS and data on a disk', { ...home({ type: 'nfs4' }), ...data({}) }],
  ['read-only', home({ options: ['relatime', 'ro'] }), 'file system fail readOnly'],
  ['stopped after an error', data({ options: ['rw', 'emergency_ro'] }), 'file system fail readOnly'],
  ['shut down', data({ options: ['rw', 'shutdown'] }), 'file system fail readOnly'],
  ['just enough space', home({ freeBytes: 512 * MIB }), 'free space warn'],
  ['too little space', home({ freeBytes: 512 * MIB - 1 }), 'free space fail noSpace'],
  ['a small disk for the data only', data({ freeBytes: 100 * MIB }), 'free space warn'],
  ['a full home beside a good disk', { ...home({ freeBytes: MIB }), ...data({}) }, 'home folder fail noSpace'],
  ['no inodes', home({ freeInodes: 0 }), 'inodes fail noSpace'],
  ['few inodes', home({ freeInodes: 9999 }), 'inodes warn'],
  ['a bad disk that nothing is written to', home({ freeBytes: 0, options: ['ro', 'noexec'] }, 0)],
  ['data on a noexec disk', data({ options: ['noexec'] })],
  ['a missing data folder', data({}, false), 'data folder warn noFolder'],
  [
    'a taken port',
    { gathered: { ...gathered, listeners: [{ address: '::', port: 2379 }] } },
    'port 2379 warn portInUse',
  ],
  ["another cluster's port", { memberPorts: [{ port: 2380, cluster: 'old' }] }, 'port 2380 pass portInUse'],
  ['a low port', { ports: [1023, 1024] }, 'port 1023 warn portInUse'],
  ['a low port for root', { ports: [80, 81], ...system({ privilege: 'root' }) }],
])('only the expected pre-install host checks object to %s', ([, changed, ...expected]) => {
  const notable = judged(changed).filter(({ verdict, refusal }) => verdict !== 'pass' || refusal !== undefined);
  expect(notable.map(({ check, verdict, refusal = '' }) => `${check} ${verdict} ${refusal}`.trim())).toEqual(expected);
});

test('a host problem that would keep a node from running refuses the installation, and other failed host checks only warn', () => {
  expect(objectionsToHost('db1', judged(home({ type: 'tmpfs', freeBytes: 64 * MIB, freeInodes: 5 })))).toMatchObject({
    refusals: [{ text: expect.stringMatching(/^db1: \/home\/ops has 64 MiB free; 512 MiB are needed\. Free space/) }],
    warnings: [{ text: 'db1: tmpfs at /: in memory, lost at a reboot. Choose a directory on a disk.' }],
  });
});

test('before an installation, a listener on another IP address is no port conflict, but a wildcard one is, as is any if the node uses a host name', () => {
  expect(listenerOverlaps('127.0.0.1', '192.0.2.1')).toBe(false);
  expect(listenerOverlaps('::', '192.0.2.1')).toBe(true);
  expect(listenerOverlaps('127.0.0.1', 'db1.example')).toBe(true);
});
