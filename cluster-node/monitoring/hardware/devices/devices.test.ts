import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { NetworkCard, HostDevices } from '../../../shared/contract/host/devices.ts';
import { networkCardProblems, storageLayerProblems } from '../../../shared/judgement/device-problems.ts';
import { countersOfMount, devicesOfMount, mountAt } from '../../metrics/mount-devices.ts';
import { parseDiskCounters, parseMeminfo } from '../../metrics/proc.ts';
import type { DeviceSources } from './device-stack.ts';
import { readDevices } from './read-devices.ts';
import { acceptedDeviceBaseline, mergeDeviceHistory } from './device-history.ts';

type Edit = (capture: string) => string;
const DATA = '/srv/data/synod';
const withoutTools: Edit = (text) => text.replaceAll(/^\/(dmsetup|zpool|btrfs):.*\n/gm, '');

function kernel(name: string, edit: Edit = (text) => text): DeviceSources {
  const root = mkdtempSync(join(tmpdir(), 'synod-kernel-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const capture = edit(readFileSync(join(import.meta.dirname, 'captures', `${name}.txt`), 'utf8'));
  // A device's number in a path has a colon too.
  for (const [, path = '', line] of capture.matchAll(
    /^(\/(?:sys\/dev\/block\/\d+:|run\/udev\/data\/b\d+:)?[^:\n]+):(.*\n)/gm,
  )) {
    mkdirSync(dirname(root + path), { recursive: true });
    appendFileSync(root + path, line ?? '');
  }
  const ask = (tool: string) => readFile(join(root, tool), 'utf8').catch(() => '');
  return { sys: `${root}/sys`, proc: `${root}/proc`, run: `${root}/run`, ask };
}

/** What a node knows after it has read these, in turn. */
async function after(...kernels: DeviceSources[]): Promise<HostDevices> {
  let known: HostDevices | null = null;
  for (const one of kernels) known = mergeDeviceHistory(await readDevices(DATA, one), known, 0);
  return known!;
}

const said = async (...kernels: DeviceSources[]) =>
  storageLayerProblems((await after(...kernels)).layers)
    .map(({ level, subject, text }) => `${level} ${subject}: ${text}`)
    .join('\n');
const shape = ({ layers }: HostDevices) =>
  layers.map(({ depth, kind, serial }) => `${depth}${serial ?? kind}`).join(' ');

describe.each([
  ['md', 'array md0', '0fileSystem 1btrfs 2luks 3md 4partition 5mdA 4partition 5mdB'],
  ['lvm', 'LVM volume vg-1/data', '0fileSystem 1lvm 2lvm 3lvmA 2lvm 3lvmB'],
  ['btrfs', 'btrfs data', '0fileSystem 1btrfs 2btrfsA 2btrfsB'],
  ['zfs', 'ZFS pool tank', '0fileSystem 1pool 2vdev 3partition 4zfsA 3partition 4zfsB'],
])('a disk mirror of %s', (name, subject, chain) => {
  const lost = (state: string) =>
    new RegExp(
      `^bad ${subject}: It stores node data and is ${state}\\. The drive that was \\w+ \\(QEMU HARDDISK, serial number ${name}A\\) is missing\\.$`,
    );

  it('is traced through its block device layers to its physical drives', async () => {
    const devices = await after(kernel(`${name}-sound`));
    expect(shape(devices)).toBe(chain);
    expect(devices.layers.filter(({ state }) => state !== 'online')).toEqual([]);
  });

  it('is reported with the name of the pulled drive until the rebuild is done', async () => {
    const [sound, pulled, rebuilding] = [
      kernel(`${name}-sound`),
      kernel(`${name}-pulled`),
      kernel(`${name}-rebuilding`),
    ];
    expect(await said(sound, pulled)).toMatch(lost('degraded'));
    expect(await after(sound, pulled, pulled)).toEqual(await after(sound, pulled));
    expect(await said(sound, pulled, rebuilding, rebuilding)).toMatch(lost('being rebuilt, [\\d.]+ % done'));
    expect(await said(sound, pulled, rebuilding, sound)).toBe('');
  });

  it('is reported as degraded without root, and by a node that never saw it intact', async () => {
    expect(await said(kernel(`${name}-sound`, withoutTools), kernel(`${name}-pulled`, withoutTools))).toMatch(
      lost('degraded'),
    );
    expect(await said(kernel(`${name}-pulled`))).toContain(`bad ${subject}`);
  });

  it("has I/O counters for the console's charts", async () => {
    const roots = kernel(`${name}-sound`);
    const mount = (await mountAt(DATA, roots))!;
    const all = parseDiskCounters(readFileSync(`${roots.proc}/diskstats`, 'utf8'));
    expect(countersOfMount(all, mount, await devicesOfMount(mount, roots))?.writes).toBeGreaterThan(0);
  });
});

it('a failed leg of a disk mirror is reported with its drive, and the mirror stays degraded when dmsetup stops answering', async () => {
  const [failed, silent] = [
    kernel('lvm-sound', (text) => text.replace(' AA ', ' AD ')),
    kernel('lvm-sound', withoutTools),
  ];
  expect(await said(failed)).toMatch(/degraded\. The drive \w+ \(.*lvmB\) has failed\.$/);
  expect(await said(failed, silent, silent)).toContain('degraded');
  expect(await said(kernel('lvm-rebuilding'), kernel('lvm-rebuilding', withoutTools))).toContain('being rebuilt');
  expect((await after(silent)).layers[1]).toMatchObject({ state: 'unknown' });
});

it('the initial synchronisation of a disk mirror is reported only as a warning', async () => {
  expect(await said(kernel('lvm-sound', (text) => text.replace(/ AA \d+/, ' aa 0')))).toMatch(
    /^warn .*synchronised, 0 % done\.$/,
  );
});

it("the health of a RAID controller's volume, and of a mount without devices in /sys, is reported as unknown", async () => {
  const states = async (edit: Edit) => (await after(kernel('lvm-sound', edit))).layers.map(({ state }) => state);
  expect((await states((text) => text.replaceAll('QEMU HARDDISK', 'PERC H730P Mini'))).at(-1)).toBe('unknown');
  expect(await states((text) => text.replaceAll(/^\/sys.*\n/gm, ''))).toEqual(['unknown']);
});

it.each([
  ['Dell BOSS-N1', 'unknown'],
  ['HPE NS204i-u Gen11 Boot Controller', 'unknown'],
  ['MR416i-p Gen10+', 'unknown'],
  ['MR216i-o Gen11', 'unknown'],
  ['ThinkSystem M.2', 'unknown'],
  ['Dell Ent NVMe CM6 RI 1.92TB', 'online'],
  ['MR000480GXBGH', 'online'],
])('a disk of the model %s has the state %s', async (model, state) => {
  const { layers } = await after(kernel('lvm-sound', (text) => text.replaceAll('QEMU HARDDISK', model)));
  expect(layers.at(-1)?.state).toBe(state);
});

it.each([
  ['md-sound', 'resync=DELAYED', 'check', 'online'],
  ['md-sound', 'resync =  1.0%', 'repair', 'online'],
  ['md-sound', 'resync=DELAYED', 'resync', 'syncing'],
  ['md-sound', 'resync=PENDING', 'idle', 'syncing'],
  ['md-pulled', 'resync=DELAYED', 'check', 'degraded'],
  ['md-pulled', 'check =  1.0%', 'check', 'degraded'],
  ['md-pulled', 'resync=DELAYED', 'recover', 'rebuilding'],
])('the array %s with "%s" in mdstat and the action %s is %s', async (name, line, action, state) => {
  const added = `U]\n/proc/mdstat:      \t${line}\n/sys/class/block/md0/md/sync_action:${action}\n`;
  const { layers } = await after(kernel(name, (text) => text.replace('U]\n', added)));
  expect(layers.find(({ kind }) => kind === 'md')?.state).toBe(state);
});

it("a ZFS pool's data errors are reported, and its state is unknown if they cannot be checked", async () => {
  const damaged: Edit = (text) => text.replace('No known data errors', "3 data errors, use '-v' for a list");
  expect(await said(kernel('zfs-sound', damaged))).toMatch(
    /^bad ZFS pool tank: .*corrupted\. ZFS reports 3 data errors\.$/,
  );
  expect(await said(kernel('zfs-pulled', damaged))).toMatch(/degraded\. ZFS reports 3 data errors\./);
  expect((await after(kernel('zfs-sound', withoutTools))).layers[1]?.state).toBe('unknown');
});

it('a multipath device is degraded while multipathd has dropped one of its paths', async () => {
  const [sound, pulled] = [kernel('multipath-sound'), kernel('multipath-pulled')];
  expect(await said(sound, pulled, pulled)).toMatch(/^bad multipath device mpatha: .*degraded/);
  expect(await said(sound, pulled, sound)).toBe('');
});

it('the ZFS cache above its minimum counts as available memory', () => {
  const { proc } = kernel('zfs-sound', (text) =>
    text.replace(/(:size +4 +)\d+/, '$15120').replace(/(:c_min +4 +)\d+/, '$11024'),
  );
  const arcstats = readFileSync(`${proc}/spl/kstat/zfs/arcstats`, 'utf8');
  expect(parseMeminfo('MemTotal: 9 kB\nMemAvailable: 1 kB', arcstats).availableBytes).toBe(5120);
});

describe("the health check of a host's network cards", () => {
  const card: NetworkCard = { name: 'eth1', link: 'up', bond: 'bond0', speed: 1000, bestSpeed: 1000, errors: 500 };
  /** The readings are four minutes apart. */
  function judged(...readings: Partial<NetworkCard>[][]): string[] {
    const all = readings.map(
      (cards): HostDevices => ({ dataDir: DATA, layers: [], cards: cards.map((one) => ({ ...card, ...one })) }),
    );
    return networkCardProblems(
      all.reduce((before, now, at) => mergeDeviceHistory(now, before, at * 240_000)).cards,
    ).map(({ text }) => text);
  }

  it('reports a bond with a pulled cable', async () => {
    expect(networkCardProblems((await after(kernel('bond-pulled'))).cards)).toMatchObject([
      { level: 'bad', subject: 'bond bond0', text: 'It has 1 of its 2 links: eth1 has no link.' },
    ]);
  });

  it.each([
    ['in the active aggregator', ['1', '1', '61', '61'], false],
    ['in another aggregator', ['1', '2', '69', '1'], true],
    ['in no aggregator', ['0', 'N/A', 'N/A', 'N/A'], true],
    ['that the switch has suspended', ['1', '1', '13', '5'], true],
    ['in use at a switch without LACP', ['1', '1', '77', '1'], false],
    ['of an active-backup bond', ['', 'N/A', 'N/A', 'N/A'], false],
  ])('reports only an unusable bond link: one %s', async (_, [active, own, actor, partner], isLost) => {
    const files = [
      `bond0/bonding/ad_aggregator:${active}`,
      'eth1/carrier:1',
      'eth1/bonding_slave/mii_status:up',
      `eth1/bonding_slave/ad_aggregator_id:${own}`,
      `eth1/bonding_slave/ad_actor_oper_port_state:${actor}`,
      `eth1/bonding_slave/ad_partner_oper_port_state:${partner}`,
    ].map((line) => `/sys/class/net/${line}\n`);
    const edit: Edit = (text) => text.replaceAll(/^.*(net\/eth1\/|\/ad_).*\n/gm, '') + files.join('');
    const devices = await after(kernel('bond-pulled', edit));
    expect(networkCardProblems(devices.cards).map(({ text }) => text)).toEqual(
      isLost ? ['It has 1 of its 2 links: eth1 is outside the active LACP aggregator.'] : [],
    );
    expect(networkCardProblems(mergeDeviceHistory(devices, acceptedDeviceBaseline(devices), 0).cards)).toEqual([]);
  });

  it('stops reporting a pulled cable once an operator has accepted its absence', async () => {
    const pulled = await after(kernel('bond-pulled'));
    expect(networkCardProblems(mergeDeviceHistory(pulled, acceptedDeviceBaseline(pulled), 0).cards)).toEqual([]);
  });

  it('reports a card that has left its bond, until another card replaces it', () => {
    expect(judged([{}, { name: 'eth2' }], [{}], [{}])).toEqual(['It has 1 of its 2 links: eth2 has left the bond.']);
    expect(judged([{}, { name: 'eth2' }], [{}], [{}, { name: 'eth3' }])).toEqual([]);
  });

  it('reports a drop in speed although the link was down in between', () => {
    expect(judged([{}], [{ link: 'down', speed: null }], [{ speed: 100 }])).toEqual([
      'It runs at 100 Mbit/s, down from 1 Gbit/s.',
    ]);
  });

  it("warns of a card's errors only while their count rises", () => {
    const counted = (...counts: number[]) => judged(...counts.map((errors) => [{ errors }])).length;
    expect([
      counted(500, 509),
      counted(500, 505, 510, 510),
      counted(500, 510, 510, 510, 510),
      counted(500, 20),
    ]).toEqual([0, 1, 0, 0]);
  });
});
