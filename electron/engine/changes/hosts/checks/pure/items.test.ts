import { describe, expect, it } from 'vitest';
import { parseSmartctlDrive } from '../../../../../../cluster-node/shared/formats/smartctl.ts';
import type { HostFacts } from '../../../../../contract/model/host-facts.ts';
import type { HostView } from '../../../../../contract/model/model.ts';
import type { HostProbeResult } from '../probes/probe.ts';
import { hostClockChecks, medianClockOffset } from './clock-items.ts';
import { confinementChecks } from './confinement-items.ts';
import { hostDiskChecks, diskSyncLimitsMs } from './disk-items.ts';
import { unresponsiveHostChecks } from './host-items.ts';
import { linkCheck } from './link-items.ts';
import { systemChecks } from './system-items.ts';

const GIB = 2 ** 30;
const limits = { heartbeatMs: 50, electionTimeoutMs: 300 };

const drive = (answer: object) =>
  parseSmartctlDrive(JSON.stringify({ smartctl: {}, ...answer }), { device: '/dev/sda', type: 'auto' });

const good: HostProbeResult = {
  rights: 'sudo',
  memoryAvailableBytes: 8 * GIB,
  swapBytes: 0,
  swappiness: 60,
  hugePages: 'madvise',
  openFiles: 1_048_576,
  load1: 0.2,
  data: {
    at: '/var/lib',
    fileSystem: null,
    disk: 'nvme0n1',
    model: 'Example 1TB',
    isRotational: false,
  },
  clock: { service: 'chrony', isSynchronised: true, installed: 'chrony' },
  firewall: { service: null, ports: null, zones: null, input: 'open' },
  virtual: null,
  confinement: {},
  nodeIds: [],
  memoryErrors: { corrected: 0, uncorrected: 0 },
  drives: [drive({ smart_status: { passed: true } })],
};
const facts: HostFacts = {
  os: 'Debian GNU/Linux 12',
  kernel: 'Linux 6.1.0',
  architecture: 'x86_64',
  libc: 'glibc 2.36',
  hostname: 'alpha',
  user: 'ops',
  home: '/home/ops',
  machineId: 'a'.repeat(32),
  cpuCount: 4,
  memoryBytes: 16 * GIB,
  homeFreeBytes: 60 * GIB,
  serviceManager: 'systemd',
  privilege: 'sudo',
  gatheredAtUnixMs: 0,
};

const disk = (data: Partial<HostProbeResult['data']>, rest: Partial<HostProbeResult> = {}) =>
  hostDiskChecks({ ...good, ...rest, data: { ...good.data, ...data } }, { p50Ms: 1, p99Ms: 3, count: 95 }, limits);
const system = (probe: Partial<HostProbeResult>, limit: { memoryLimitBytes?: number } = {}) =>
  systemChecks({ facts, ...limit }, { ...good, ...probe }, { address: '192.0.2.1', ports: [2380, 2379] });
const verdictsOf = (items: readonly { check: string; verdict: string }[]) =>
  Object.fromEntries(items.filter((item) => item.verdict !== 'pass').map((item) => [item.check, item.verdict]));

it('the host check reports SELinux and fapolicyd only if they would obstruct a node', () => {
  const rhel = { selinux: 'enforcing', selinuxLogin: 'unconfined_t', selinuxLabel: '' } as const;
  expect(confinementChecks({})).toEqual([]);
  expect(verdictsOf(confinementChecks({ ...rhel, fapolicyd: 'allows' }))).toEqual({});
  const strict = confinementChecks({
    ...rhel,
    selinuxBoolean: 'deny_execmem',
    selinuxLogin: 'staff_t',
    selinuxLabel: 'unlabeled_t',
    fapolicyd: 'oneFile',
  });
  expect(verdictsOf(strict)).toEqual({
    SELinux: 'fail',
    'SELinux labels': 'warn',
    'SELinux login': 'warn',
    fapolicyd: 'fail',
  });
  // A file in rules.d beside the one file would keep fapolicyd from starting.
  expect(strict.flatMap(({ fix }) => fix?.commands ?? [])).toEqual(['setsebool -P deny_execmem off']);
});

describe('the disk checks of a host', () => {
  it('all pass for a good disk', () => expect(verdictsOf(disk({}))).toEqual({}));

  it('warn of a rotating disk, unless it is virtual', () => {
    expect(verdictsOf(disk({ isRotational: true }))).toEqual({ disk: 'warn' });
    // Virtual disks report that they rotate, whatever they are.
    expect(verdictsOf(disk({ isRotational: true, disk: 'vda', model: null }))).toEqual({});
    expect(verdictsOf(disk({ isRotational: true, disk: 'sda', model: 'QEMU HARDDISK' }))).toEqual({});
  });

  it("warn or fail if fsync is slow compared with the cluster's timeouts", () => {
    expect(diskSyncLimitsMs(limits)).toEqual({ good: 25, bearable: 100 });
    const of = (p99Ms: number) => verdictsOf(hostDiskChecks(good, { p50Ms: 1, p99Ms, count: 95 }, limits));
    expect([of(25), of(26), of(101)]).toEqual([{}, { 'disk sync': 'warn' }, { 'disk sync': 'fail' }]);
    expect(verdictsOf(hostDiskChecks(good, null, limits))).toEqual({ 'disk sync': 'unknown' });
  });

  it('report a failing or worn drive from SMART, and unknown without SMART data', () => {
    const table = [{ id: 197, name: 'Current_Pending_Sector', raw: { value: 8 } }];
    const worn = { smart_status: { passed: true }, nvme_smart_health_information_log: { percentage_used: 97 } };
    expect(verdictsOf(disk({}, { drives: [drive({ smart_status: { passed: false } })] }))).toEqual({
      'drive health': 'fail',
    });
    expect(verdictsOf(disk({}, { drives: [drive({ ata_smart_attributes: { table } })] }))).toEqual({
      'drive health': 'warn',
    });
    expect(verdictsOf(disk({}, { drives: [drive(worn)] }))).toEqual({ 'drive health': 'warn' });
    expect(verdictsOf(disk({}, { drives: [] }))).toEqual({ 'drive health': 'unknown' });
  });
});

describe('the operating system check of a host', () => {
  it('passes for a good system', () => expect(verdictsOf(system({}))).toEqual({}));

  it('offers a fix, with its commands, for each detected problem that has one', () => {
    const items = system({
      swapBytes: GIB,
      hugePages: 'always',
      firewall: { service: 'ufw', ports: ['22/tcp', '2379:2379/tcp'], zones: null, input: null },
    });
    expect(verdictsOf(items)).toEqual({ swap: 'warn', 'huge pages': 'warn', firewall: 'warn' });
    expect(items.flatMap((item) => item.fix?.commands ?? [])).toEqual([
      "echo 'vm.swappiness = 1' > /etc/sysctl.d/60-synod.conf",
      'sysctl -q -w vm.swappiness=1',
      expect.stringContaining('madvise'),
      expect.stringContaining('madvise'),
      'ufw allow 2380/tcp comment synod',
    ]);
    const fixes = items.flatMap((item) => item.fix ?? []);
    expect(fixes.map((fix) => fix.undo.length)).toEqual([2, 2, 1]);
  });

  it('fails if memory is short or has uncorrected errors', () => {
    expect(verdictsOf(system({ memoryAvailableBytes: 100 * 2 ** 20 }))).toEqual({ memory: 'fail' });
    expect(verdictsOf(system({ memoryErrors: { corrected: 3, uncorrected: 0 } }))).toEqual({ 'memory errors': 'warn' });
    expect(verdictsOf(system({ memoryErrors: { corrected: 3, uncorrected: 1 } }))).toEqual({ 'memory errors': 'fail' });
    expect(verdictsOf(system({ memoryErrors: null }))).toEqual({ 'memory errors': 'unknown' });
  });

  it("counts only as much free memory as the login's control groups allow", () => {
    const memoryUnder = (memoryLimitBytes: number) =>
      system({}, { memoryLimitBytes }).find(({ check }) => check === 'memory');
    expect(memoryUnder(GIB / 8)).toMatchObject({
      verdict: 'fail',
      found: '128 MiB of 16 GiB available, because a control group limits ops',
      nextStep: expect.stringContaining('MemoryHigh'),
    });
    expect(memoryUnder(GIB / 2)).toMatchObject({ verdict: 'warn' });
    expect(memoryUnder(12 * GIB)).toMatchObject({ verdict: 'pass', found: '8 GiB of 16 GiB available' });
  });
});

describe('the clock check of a host', () => {
  it('compares with the median of the hosts, so that a wrong clock on the console does not matter', () => {
    const offsets = [600_000, 600_010, 600_020, null];
    const median = medianClockOffset(offsets);
    expect(median).toEqual({ medianOffsetMs: 600_010, comparedHosts: 3 });
    const [clock] = hostClockChecks({ ...median, offsetMs: 600_020 }, good);
    expect(clock).toMatchObject({ verdict: 'pass', found: '+10 ms from the median of 3 hosts' });
    const [wrong] = hostClockChecks({ ...median, offsetMs: 0 }, good);
    expect(wrong).toMatchObject({ verdict: 'fail', found: '-10 min from the median of 3 hosts' });
  });

  it("compares with the admin console's clock if there are only two hosts", () => {
    const median = medianClockOffset([600_000, 0]);
    expect(hostClockChecks({ ...median, offsetMs: 600_000 }, good)[0]).toMatchObject({ verdict: 'fail' });
  });

  it('offers to start a time service that is installed but not running', () => {
    const idle = { service: null, isSynchronised: null, installed: 'systemd-timesyncd' };
    const items = hostClockChecks({ offsetMs: 0, medianOffsetMs: 0, comparedHosts: 1 }, { ...good, clock: idle });
    expect(items[1]).toMatchObject({
      verdict: 'warn',
      fix: { commands: ['systemctl enable --now systemd-timesyncd.service'] },
    });
  });
});

describe('the connectivity check between two hosts', () => {
  const link = { fromHostId: 'h-a', toHostId: 'h-b', port: 2380, why: null };
  const call = (
    state: 'open' | 'other' | 'refused' | 'timeout' | 'reset' | 'unresolved',
    roundTripMs: number[] = [],
  ) => ({
    address: '192.0.2.1',
    port: 2380,
    state,
    roundTripMs,
  });

  it('distinguishes open, slow, dropped, rejected and NAT-translated connections', () => {
    const of = (one: ReturnType<typeof call>) => linkCheck({ ...link, listener: 'listening', call: one });
    expect(of(call('open', [0.3, 0.2, 9]))).toMatchObject({ verdict: 'pass', roundTripMs: 0.3 });
    expect(of(call('open', [80, 81, 82]))).toMatchObject({ verdict: 'warn', roundTripMs: 81 });
    expect(of(call('timeout'))).toMatchObject({ verdict: 'fail', found: 'no response: packets are dropped' });
    expect(of(call('refused'))).toMatchObject({ verdict: 'fail', found: expect.stringContaining('by a firewall') });
    expect(of(call('other', [1]))).toMatchObject({
      verdict: 'fail',
      found: expect.stringContaining('a different program'),
    });
  });

  it('blames name resolution before the firewall, if the host is addressed by name', () => {
    const named = { ...link, listener: 'listening', named: { name: 'db2', bound: '127.0.1.1' } } as const;
    expect(linkCheck({ ...named, call: call('refused') })).toMatchObject({
      verdict: 'fail',
      found: 'refused; a node would listen on 127.0.1.1, which db2 resolves to on its own host',
    });
    expect(linkCheck({ ...named, call: call('unresolved') }).found).toContain('name cannot be resolved');
  });

  it('warns of a slow connection to a running node, unless the heartbeat interval allows for it', () => {
    const slow = { ...link, listener: 'taken', why: 'Address already in use', call: call('other', [400]) } as const;
    expect(linkCheck(slow)).toMatchObject({ verdict: 'warn', nextStep: expect.stringContaining('heartbeat') });
    expect(linkCheck({ ...slow, heartbeatMs: 410 })).toMatchObject({ verdict: 'pass' });
  });

  it('does not blame a firewall if the test listener could not start', () => {
    const taken = { ...link, listener: 'taken', why: 'Address already in use' } as const;
    expect(linkCheck({ ...taken, call: call('other', [1]) })).toMatchObject({ verdict: 'pass' });
    expect(linkCheck({ ...link, listener: 'none', why: 'no perl', call: call('refused') })).toMatchObject({
      verdict: 'unknown',
    });
    expect(linkCheck({ ...link, listener: 'listening', call: null })).toMatchObject({ verdict: 'unknown' });
  });
});

it('a host check fails if its script was cut off', () => {
  const why = { problem: 'the script was cut off', command: 'sh -s (preflight)', nextStep: 'Try again.' };
  expect(unresponsiveHostChecks({ address: 'db1', port: 22 } as HostView, why).at(-1)).toMatchObject({
    verdict: 'fail',
    found: 'not checked: the script was cut off (command: sh -s (preflight))',
  });
});
