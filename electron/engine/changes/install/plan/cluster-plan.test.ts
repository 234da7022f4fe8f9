import { describe, expect, it } from 'vitest';
import type { HostFacts } from '../../../../contract/model/host-facts.ts';
import type { HostView } from '../../../../contract/model/model.ts';
import { type ClusterPlanInput, type PlannedHost, planCluster } from './cluster-plan.ts';

const facts: HostFacts = {
  os: 'Debian GNU/Linux 12',
  kernel: 'Linux 6.1.0',
  architecture: 'x86_64',
  libc: 'glibc 2.36',
  hostname: 'alpha',
  user: 'ops',
  home: '/home/ops',
  machineId: 'm',
  cpuCount: 4,
  memoryBytes: 2 ** 33,
  homeFreeBytes: 2 ** 34,
  serviceManager: 'systemd',
  privilege: 'sudo',
  gatheredAtUnixMs: 0,
};
const homeDisk = {
  totalBytes: 2 ** 35,
  freeBytes: 2 ** 34,
  freeInodes: 1e6,
  mountPoint: '/',
  type: 'ext4',
  options: ['rw'],
};
const gathered: NonNullable<PlannedHost['gathered']> = {
  facts,
  homeWritable: true,
  homeDisk,
  listeners: [{ address: '127.0.0.1', port: 2380 }],
  life: { lingering: 'on', isKilledAtLogout: false },
  ownAddress: { state: 'usable', resolved: '192.0.2.1', hostsLine: null, reachedAt: null },
};

const view = (number: number): HostView => ({
  hostId: `h-0000000${number}`,
  name: `alpha-${number}`,
  address: `192.0.2.${number}`,
  port: 22,
  user: 'ops',
  auth: { kind: 'default' },
  alias: null,
  via: null,
  transport: 'builtin',
  origin: 'operator',
  reachability: { state: 'reachable', sinceUnixMs: 0, offeredKey: null, failure: null },
  facts: null,
  sample: null,
  sampledAtUnixMs: null,
  lastKnown: null,
  clockOffsetMs: 3,
  nodeIds: [],
});

const host = (number: number, changed: Partial<PlannedHost> = {}): PlannedHost => ({
  view: view(number),
  place: { machineId: `m${number}`, bootId: `b${number}`, homeDevice: '1', homeInode: '7' },
  gathered,
  peerPort: 2380,
  clientPort: 2379,
  memberPorts: [],
  ...changed,
});

const plan = (hosts: PlannedHost[], changed: Partial<ClusterPlanInput> = {}) =>
  planCluster({
    name: 'orders',
    hosts,
    takenNames: [],
    mayStayDown: false,
    place: 'home',
    runtimeVersion: 'node-24',
    releaseVersion: '0.1.0',
    ...changed,
  });

const having = (changed: Partial<typeof gathered>) => ({ gathered: { ...gathered, ...changed } });

describe('the installation plan for a new cluster', () => {
  it('lists the members, their ports and everything that is installed', () => {
    const planned = plan([host(1), host(2), host(3)]);
    expect(planned).toMatchObject({ refusals: [], warnings: [] });
    expect(planned.members.map((member) => member.nodeName)).toEqual(['node-1', 'node-2', 'node-3']);
    expect(planned.puts).toContain('alpha-2: the Node node-24 runtime in ~/.synod/runtime/node-24/node');
  });

  it.each<[string, Partial<PlannedHost>, RegExp]>([
    [
      'another kernel',
      having({ facts: { ...facts, kernel: 'FreeBSD 14' } }),
      /^alpha-2: FreeBSD 14.*Use a host with Linux/,
    ],
    ['musl', having({ facts: { ...facts, libc: 'musl' } }), /musl.* glibc 2.28 or later/],
    ['the glibc of RHEL 7', having({ facts: { ...facts, libc: 'glibc 2.17' } }), /glibc 2.17.* glibc 2.28 or later/],
    [
      'a full disk',
      having({ homeDisk: { ...homeDisk, freeBytes: 100 * 2 ** 20 } }),
      /\/home\/ops has 100 MiB free; 512 MiB/,
    ],
    ['a home without rights', having({ homeWritable: false }), /ops cannot write to \/home\/ops/],
    ['a noexec home', having({ homeDisk: { ...homeDisk, options: ['noexec'] } }), /noexec/],
    [
      'a listener',
      having({ listeners: [{ address: '0.0.0.0', port: 2379 }] }),
      /Another process is listening on port 2379/,
    ],
    [
      'a node of another cluster',
      { memberPorts: [{ port: 2380, cluster: 'old' }] },
      /Port 2380 belongs to the cluster old/,
    ],
    ['one port for both', { clientPort: 2380 }, /cannot share port 2380/],
    ['a privileged port', { peerPort: 80 }, /Only root may listen on port 80/],
    ['a host that was never checked', { gathered: null }, /check it first/],
  ])('refuses %s with the reason', (_what, changed, reason) => {
    expect(plan([host(1), host(2, changed), host(3)]).refusals).toEqual([expect.stringMatching(reason)]);
  });

  it('allows a privileged port if the nodes are installed system-wide', () => {
    const planned = plan([host(1, { peerPort: 80 })], { place: 'system' });
    expect(planned.refusals.filter((one) => one.includes('port 80'))).toEqual([]);
  });

  it('refuses two hosts with the same machine and login, a host listed twice, and a name in use', () => {
    const twin = host(2, { place: host(1).place });
    expect(plan([host(1), twin, host(3)]).refusals).toEqual([expect.stringMatching(/same machine and the same login/)]);
    expect(plan([host(1), host(1)])).toMatchObject({
      refusals: [expect.stringMatching(/^\S+ is listed twice; a host can run only one node of a cluster\.$/)],
      warnings: [],
    });
    expect(plan([host(1)], { takenNames: ['orders'] }).refusals).toEqual([expect.stringMatching(/already exists/)]);
  });

  it('warns of cloned hosts, of cluster sizes that add no tolerance, and of clock offsets', () => {
    const copy = host(2, { place: { machineId: 'm1', bootId: 'b2', homeDevice: '1', homeInode: '7' } });
    expect(plan([host(1), copy, host(3)])).toMatchObject({
      refusals: [],
      warnings: [expect.stringMatching(/copies of one image/)],
    });
    const third = host(3, { place: { machineId: 'm1', bootId: 'b3', homeDevice: '1', homeInode: '7' } });
    expect(plan([host(1), copy, third]).warnings).toEqual([expect.stringMatching(/^\S+, \S+ and \S+ have the same/)]);
    expect(plan([host(1), host(2)]).warnings[0]).toMatch(/tolerates no failure/);
    const late = host(4, { view: { ...view(4), clockOffsetMs: -120_000 } });
    const { warnings } = plan([host(1), host(2), host(3), late]);
    expect(warnings).toEqual([
      expect.stringMatching(/4 nodes tolerate no more/),
      expect.stringMatching(/is 2 min behind this/),
    ]);
  });
});

describe("the check before a cluster's installation that its nodes will keep running", () => {
  const withFirst = (changed: Partial<typeof gathered>, place: 'home' | 'system' = 'home') =>
    plan([host(1, { gathered: { ...gathered, ...changed } }), host(2), host(3)], { place });
  const killed = { life: { lingering: 'off', isKilledAtLogout: true } } as const;

  it('refuses an installation in a home directory whose processes end at logout, unless systemd lingering can be enabled', () => {
    expect(withFirst(killed).refusals).toEqual([
      expect.stringMatching(/^alpha-1: .*KillUserProcesses.*enable-linger ops/),
    ]);
    expect(withFirst(killed, 'system')).toMatchObject({ refusals: [], warnings: [] });
    const mended = withFirst({ life: { lingering: 'bySudo', isKilledAtLogout: true } });
    expect(mended).toMatchObject({ refusals: [], warnings: [] });
    expect(mended.puts.filter((put) => put.includes('lingering'))).toEqual([expect.stringMatching(/^alpha-1: /)]);
  });

  it('refuses nodes that a reboot leaves down, unless the operator has accepted that', () => {
    const life = { lingering: 'off', isKilledAtLogout: false } as const;
    const staysDown = [expect.stringMatching(/^alpha-1 and alpha-2: .*after a reboot/)];
    const hosts = [host(1, having({ life })), host(2, having({ life })), host(3)];
    expect(plan(hosts)).toMatchObject({ refusals: staysDown, remedies: [{ kind: 'allowStayingDown' }] });
    expect(plan(hosts, { mayStayDown: true })).toMatchObject({ refusals: [], warnings: staysDown });
    expect(withFirst({ life, facts: { ...facts, serviceManager: 'none' } }).refusals).toEqual([
      expect.stringContaining('there is no systemd'),
    ]);
    expect(withFirst({ life: { ...life, confinedCron: 'crond.service' } })).toMatchObject({
      refusals: [expect.stringContaining('crond.service sets MemoryDenyWriteExecute')],
      remedies: [{ kind: 'allowStayingDown' }],
    });
    for (const fine of [{ life: { ...life, hasCron: true } }, { life, isTrial: true }])
      expect(withFirst(fine)).toMatchObject({ refusals: [], warnings: [] });
  });

  it('refuses an address at which no other host would reach the node', () => {
    const ownAddress = { ...gathered.ownAddress, state: 'local', resolved: '127.0.1.1' } as const;
    expect(withFirst({ ownAddress }).refusals).toEqual([expect.stringMatching(/^alpha-1: .*127\.0\.1\.1/)]);
  });
});
