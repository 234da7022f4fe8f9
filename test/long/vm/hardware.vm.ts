/** Disks and cables are pulled under a node while no console runs. Each gives one alert, and one end after its repair. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import type { HostDevices } from '../../../cluster-node/shared/contract/host/devices.ts';
import { capture } from './capture.ts';
import { diskPath } from './machine.ts';
import { serverOfFile } from './server.ts';

interface Alert {
  readonly status: string;
  readonly labels: { readonly alertname: string };
  readonly annotations: { readonly summary: string; readonly description: string };
}

const ALERT_WITHIN_MS = 120_000;
const server = serverOfFile();
let alerts: Alert[] = [];
const receiver = createServer((request, response) => {
  void json(request).then((body) => {
    // The guest is so slow that the node's own stalls may be reported too.
    alerts.push(...(body as { alerts: Alert[] }).alerts.filter(({ labels }) => labels.alertname === 'SynodHost'));
    response.end();
  });
});

beforeAll(async () => {
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  const { port } = receiver.address() as AddressInfo;
  await server.createCluster();
  await server.forward(port);
  await server.synod(`alert add shop --webhook http://127.0.0.1:${port}/`);
});
afterAll(() => receiver.close().closeAllConnections());
beforeEach(() => void (alerts = []));

/** What the node has read, in one line. */
async function chain(): Promise<string> {
  const { devices } = JSON.parse(await server.sh('cat /var/lib/synod/n-*/devices.json')) as { devices: HostDevices };
  const layers = devices.layers.map(
    ({ serial, kind, state, progressRatio }) => `${serial ?? kind}:${state}${progressRatio === undefined ? '' : '%'}`,
  );
  return [...layers, ...devices.cards.map(({ name, bond, speed }) => `${name}:${bond}:${speed}`)].join(' ');
}

async function alerted(): Promise<string> {
  const beganMs = performance.now();
  await expect.poll(() => alerts.length, { timeout: ALERT_WITHIN_MS }).toBeGreaterThan(0);
  const text = `${alerts[0]?.annotations.summary}\n${alerts[0]?.annotations.description}`;
  process.stdout.write(`After ${Math.round((performance.now() - beganMs) / 1000)} s: ${text}\n`);
  return text;
}

async function ended(): Promise<void> {
  await expect.poll(() => alerts.at(-1)?.status).toBe('resolved');
  expect(alerts.map(({ status }) => status)).toEqual(['firing', 'resolved']);
}

const limitRebuilds = (kibPerSecond: number) => `echo ${kibPerSecond} | tee /proc/sys/dev/raid/speed_limit_m{in,ax}`;

/** $A is pulled, $B stays, and $C replaces $A. Each repair is the alert's advice, and is slow until `hurry`. */
const mirrors = [
  {
    name: 'lvm',
    create: `vgcreate vg-1 $A $B; lvcreate -y --type raid1 -m1 --nosync -L 600M -n data vg-1
      mkfs.xfs -q /dev/vg-1/data; mount /dev/vg-1/data /srv/data`,
    repair: `${limitRebuilds(1000)}; vgextend vg-1 $C; lvconvert -y --repair vg-1/data`,
    hurry: limitRebuilds(200_000),
  },
  {
    name: 'md',
    create: `for disk in $A $B; do echo ,600M | sfdisk -q $disk; done; udevadm settle
      mdadm --create /dev/md0 --run --assume-clean -l1 -n2 $A-part1 $B-part1
      cryptsetup luksFormat -q --pbkdf pbkdf2 --pbkdf-force-iterations 1000 /dev/md0 /etc/hostname
      cryptsetup open -d /etc/hostname /dev/md0 vault; mkfs.btrfs -qM -L vault /dev/mapper/vault; mount /dev/mapper/vault /srv/data`,
    repair: `${limitRebuilds(1000)}; mdadm /dev/md0 --add $C`,
    hurry: limitRebuilds(200_000),
  },
  {
    name: 'btrfs',
    create:
      'mkfs.btrfs -q -L data -d raid1 -m raid1 $A $B; mount $A /srv/data; head -c 100M /dev/zero >/srv/data/ballast',
    repair: 'echo 100k | tee /sys/fs/btrfs/*/devinfo/*/scrub_speed_max; btrfs replace start 1 $C /srv/data',
    hurry: 'echo 0 | tee /sys/fs/btrfs/*/devinfo/*/scrub_speed_max',
  },
  {
    name: 'zfs',
    create: 'modprobe zfs; zpool create -m /srv/data tank mirror $A $B',
    repair: 'echo 1 >/sys/module/zfs/parameters/zfs_scan_suspend_progress; zpool replace tank $A-part1 $C',
    hurry: 'echo 0 >/sys/module/zfs/parameters/zfs_scan_suspend_progress',
  },
];

test.for(mirrors)('a degraded $name mirror alerts until it is rebuilt', async ({ name, create, repair, hurry }) => {
  const disks = ['A', 'B', 'C'].map((letter) => `${letter}=${diskPath(name + letter)}`).join(' ');
  await server.plug(`${name}A`);
  await server.plug(`${name}B`);
  await server.moveData(`${disks}; ${create}`);
  await expect.poll(chain).toContain(`${name}A:online`);
  await expect.poll(chain).not.toContain('unknown');
  await capture(server, `${name}-sound`);

  await server.pull(`${name}A`);
  expect(await alerted()).toContain(`serial number ${name}A) is missing`);
  await server.serves();
  await capture(server, `${name}-pulled`);
  await expect.poll(() => server.says('cluster status shop')).toContain(`serial number ${name}A`);

  await server.plug(`${name}C`);
  await server.sh(`${disks}; ${repair}`);
  await expect.poll(chain).toContain(':rebuilding%');
  await capture(server, `${name}-rebuilding`);
  const health = await server.says('host health db');
  expect(health).toMatch(/: being rebuilt, .*% done/);
  // The disk has a queue, so its counters were found.
  expect(health).toMatch(/^\/srv\/data .*\d\.\d/m);
  expect(alerts).toHaveLength(1);
  await server.sh(hurry);
  await ended();
});

test('a lost path of a multipath device fires one alert, which a new path resolves', async () => {
  for (const path of ['path1', 'path2']) await server.plug(path, 'SAN');
  await server.moveData(`modprobe dm-multipath; printf 'defaults {\\nuser_friendly_names yes\\nfind_multipaths yes\\n}\\n' >/etc/multipath.conf
    systemctl restart multipathd; udevadm wait -t 120 /dev/mapper/mpatha; mkfs.ext4 -q /dev/mapper/mpatha; mount /dev/mapper/mpatha /srv/data`);
  await expect.poll(chain).toContain('multipath:online SAN:online SAN:online');
  await capture(server, 'multipath-sound');
  await server.pull('path1');
  expect(await alerted()).toContain('multipath device mpatha');
  await capture(server, 'multipath-pulled');
  await server.plug('path3', 'SAN');
  await ended();
});

test("a bond's lost link alerts until it returns, and host health reports a drop in its speed", async () => {
  await server.sh(`ip link add bond0 type bond mode active-backup miimon 100
    ip link set eth1 master bond0; ip link set eth2 master bond0; ip link set bond0 up`);
  await expect.poll(chain).toContain('eth1:bond0:10000 eth2:bond0:10000');
  await server.monitor('set_link eth1 off');
  expect(await alerted()).toContain('eth1 has no link');
  await capture(server, 'bond-pulled');
  await server.monitor('set_link eth1 on');
  await ended();
  await server.sh('ethtool -s eth1 speed 100 duplex full');
  await expect.poll(chain).toContain('eth1:bond0:100 ');
  expect(await server.says('host health db')).toContain('It runs at 100 Mbit/s, down from 10 Gbit/s.');
  expect(await server.says('host health db --accept-drives')).not.toContain('It runs at');
});

test('host health names a busy process without its arguments, and shows the same disk usage as df', async () => {
  await server.sh('systemd-run -q -u cruncher -p CPUQuota=50% sha1sum /dev/zero hunter2');
  const health = await server.says('host health db').finally(() => server.sh('systemctl stop cruncher'));
  expect(health).toMatch(/CPU +sha1sum +cruncher\.service/);
  expect(health).not.toContain('hunter2');
  const byDf = Number.parseInt(await server.sh('df --output=pcent / | tail -1'), 10);
  // df rounds up.
  expect([byDf - 1, byDf]).toContain(Number(/^\/ +(\d+) %/m.exec(health)?.[1]));
});

test('the status says "out of memory" for a node that was killed at its memory limit', async () => {
  await server.sh('systemctl set-property --runtime synod-$(ls /etc/synod/nodes) MemoryMax=8M');
  await expect.poll(() => server.says('cluster status shop')).toMatch(/out of memory/);
});
