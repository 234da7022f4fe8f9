import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import type { ObservedChange } from '../../shared/contract/common/observed-change.ts';
import { firewallChangeOf } from '../../shared/formats/firewall-rules.ts';
import { dropInChangeOf, unitFoldersOf } from '../../shared/formats/unit-files.ts';
import { KernelTableMonitor } from './kernel-tables.ts';
import { UnitFileMonitor } from './unit-monitor.ts';

let root: string;
let told: string[];
const recorder = { change: ({ text }: ObservedChange) => told.push(text.replace(root, '')) > 0 };

function write(path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}

beforeEach(() => {
  [root, told] = [mkdtempSync(join(tmpdir(), 'synod-changes-')), []];
});
afterEach(() => rmSync(root, { recursive: true }));

const data = (options: string) => `36 25 254:1 / /srv/data rw,relatime shared:1 - ext4 /dev/vdb ${options}\n`;
const local = (address: string) =>
  `  +-- 192.0.2.0/24 2 0 2\n     |-- ${address}\n        /32 host LOCAL\n     |-- 192.0.2.255\n        /32 link BROADCAST\n`;
const startTableMonitor = () => new KernelTableMonitor(recorder, join(root, 'tables.json'), root);
const untilKept = (entry: string) =>
  expect.poll(() => readFileSync(join(root, 'tables.json'), 'utf8')).toContain(entry);

test("a node records changes to its host's mounts and IP addresses, except those of login sessions, containers and IPv6 privacy addresses", async () => {
  write('self/mountinfo', data('rw'));
  write('net/fib_trie', local('192.0.2.11'));
  write('net/if_inet6', '');
  const monitor = startTableMonitor();
  monitor.poll(0);
  write(
    'self/mountinfo',
    `${data('ro')}40 25 0:50 / /run/user/1000 rw - tmpfs tmpfs rw\n41 25 0:51 / /backup rw - cifs //ann:hunter2@nas/a rw\n`,
  );
  write('net/fib_trie', local('192.0.2.12'));
  write(
    'net/if_inet6',
    `20010db8000000000000000000000007 02 40 00 80     eth0
20010db80000000011112222333344aa 02 40 00 01     eth0
fe800000000000000000000000000001 03 40 20 80    veth0\n`,
  );
  monitor.poll(1000);
  expect(told).toEqual([]);
  monitor.poll(10_000);
  monitor.poll(20_000);
  expect(told).toEqual([
    'the mount /srv/data (ext4 on /dev/vdb) disappeared',
    'the mount /srv/data (ext4 on /dev/vdb, read-only) appeared',
    'the mount /backup (cifs) appeared',
    'the address 192.0.2.11 was removed',
    'the address 192.0.2.12 was added',
    'the address 2001:db8::7 was added',
  ]);
  await untilKept('2001:db8::7');
});

test('host mounts and IP addresses that changed while the node was down are recorded when it starts, except those that its systemd sandbox hides', async () => {
  write('self/mountinfo', `${data('rw')}42 25 0:52 / /home/ann/nas rw - nfs nas:/a rw\n`);
  write('net/fib_trie', local('192.0.2.11'));
  startTableMonitor().poll(0);
  await untilKept('192.0.2.11');
  write('self/mountinfo', '');
  write('net/fib_trie', local('192.0.2.12'));
  startTableMonitor().poll(0);
  await untilKept('192.0.2.12');
  startTableMonitor().poll(0);
  expect(told).toEqual([
    'the mount /srv/data (ext4 on /dev/vdb) was gone when the node started',
    'the address 192.0.2.11 was gone when the node started',
    'the address 192.0.2.12 was new when the node started',
  ]);
});

test("a systemd drop-in added to the node's unit in a new folder is recorded without polling, and its removal when the node next starts", async () => {
  const unit = { scope: 'user', name: 'synod-n-a.service', path: join(root, 'etc/user/synod-n-a.service') } as const;
  write('etc/user/synod-n-a.service', '[Service]');
  const start = async () => {
    const folders = unitFoldersOf(unit, join(root, 'run'));
    const monitor = new UnitFileMonitor({ recorder, unit, folders, keptPath: join(root, 'kept.json') });
    onTestFinished(() => monitor.close());
    await monitor.check();
    return monitor;
  };
  const first = await start();
  const path = '/etc/user.control/synod-.service.d/50-MemoryMax.conf';
  write(path, '[Service]\nMemoryMax=64M\n');
  await expect.poll(() => told).toEqual([`the drop-in ${path} was written (MemoryMax=64M)`]);
  await first.check();
  first.close();
  rmSync(join(root, 'etc/user.control'), { recursive: true });
  await start();
  expect(told.slice(1)).toEqual([`the drop-in ${path} was gone when the node started`]);
});

test('the record of a changed systemd drop-in shows the values of its settings only if they are numbers or booleans', () => {
  const text =
    '[Service]\nEnvironment=A=hunter2 \\\n# a comment\n  PIN=1234\nExecStart=/bin/a hunter2\nProtectHome = yes';
  expect(dropInChangeOf('/a.conf', text).text).toBe(
    'the drop-in /a.conf was written (Environment, ExecStart, ProtectHome=yes)',
  );
});

test("a batch of nftables events is recorded as one firewall change that quotes the blocking rule, and Synod's own fault injection rules are ignored", () => {
  const lines = [
    'add table ip filter',
    'add chain ip filter INPUT { type filter hook input priority filter; policy accept; }',
    'add rule ip filter INPUT tcp dport 2380 counter packets 0 bytes 0 drop comment "hunter2"',
    '# new generation 3 by process 412 (iptables)',
  ];
  expect(firewallChangeOf(lines)?.text).toBe(
    'the firewall was changed: add rule ip filter INPUT tcp dport 2380 drop (and 2 more)',
  );
  expect(firewallChangeOf(['add rule inet synod_n-aaaaaaaa_f-1 path0 drop', ...lines.slice(-1)])).toBeNull();
});

test("the record of a firewall rule whose text is truncated within its comment shows none of the comment's words", () => {
  expect(firewallChangeOf(['add rule ip filter INPUT drop comment "the PIN is 12'])?.text).toBe(
    'the firewall was changed: add rule ip filter INPUT drop',
  );
});

test("a mount that only the node's systemd sandbox has made read-only is not recorded as a host change at the next start", async () => {
  write('self/mountinfo', data('rw'));
  startTableMonitor().poll(0);
  await untilKept('/srv/data');
  write('self/mountinfo', data('rw').replace('rw,relatime', 'ro,relatime'));
  startTableMonitor().poll(0);
  expect(told).toEqual([]);
});

const route = (device: string, target: string) =>
  `${device}\t${target}\t00000000\t0001\t0\t0\t0\tFFFFFFFF\t0\t0\t0`.padEnd(127).concat('\n');

test("a node records added and removed routes, except the kernel's own and those of containers", async () => {
  const zeros = '0'.repeat(32);
  const route6 = (target: string, metric: string, flags: string, device: string) =>
    `${target.padEnd(32, '0')} 40 ${zeros} 00 ${zeros} ${metric} 00000001 00000000 ${flags} ${device.padStart(8)}\n`;
  write('net/route', 'eth0\t00000000\t010200C0\t0003\t0\t0\t0\t00000000\t0\t0\t0\n');
  write('net/ipv6_route', '');
  const monitor = startTableMonitor();
  monitor.poll(0);
  write('net/route', route('br0', '0B0200C0') + route('*', '0C0200C0') + route('cali12', '0D0200C0'));
  write(
    'net/ipv6_route',
    route6('20010db8', '00000100', '00000001', 'eth0') +
      route6('20010db9', '00000000', '80200001', 'eth0') +
      route6('fe80', '00000100', '00000001', 'eth0') +
      route6('', 'ffffffff', '00200200', 'lo'),
  );
  monitor.poll(10_000);
  expect(told).toEqual([
    'the route to 0.0.0.0/0 via 192.0.2.1 on eth0 was removed',
    'the route to 192.0.2.11/32 on br0 was added',
    'the route to 192.0.2.12/32 (discarding) was added',
    'the route to 2001:db8::/64 on eth0 was added',
  ]);
  await untilKept('2001:db8::/64');
});

test('a node does not record the routes of a host that has hundreds', async () => {
  write('net/route', route('eth0', '0B0200C0'));
  const monitor = startTableMonitor();
  monitor.poll(0);
  await untilKept('192.0.2.11');
  write('net/route', route('eth0', '0C0200C0').repeat(200));
  monitor.poll(10_000);
  expect(told).toEqual([]);
});
