import { expect, it } from 'vitest';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { diskDurabilityTable } from '../report/disks.ts';
import { type LogAfterStop, parseDrives, parseLogAfterStop } from './disk-reading.ts';
import { DurabilityWitness, type NodeLogProgress } from './disk-witness.ts';

const first = (syncedUpTo: number) => ({ startedAtUnixMs: 1, log: { syncedUpTo, foundUpTo: 0, damages: 1 } });
/** It has caught up since its start. */
const next = (foundUpTo: number, damages = 1) => ({ startedAtUnixMs: 2, log: { syncedUpTo: 900, foundUpTo, damages } });

it.each<[string, NodeLogProgress | null, string | null, LogAfterStop | null, string | undefined]>([
  ['an honest disk', next(100), 'new', null, 'nothing'],
  ['a lost end', next(99), 'new', null, 'at least 1 record'],
  ['a hole', next(105, 3), 'new', null, '2 places inside the log'],
  ['a node that cannot start', null, 'new', { foundUpTo: 60, damages: 0 }, 'at least 40 records'],
  ['a disk that is not mounted', null, 'new', null, 'unknown'],
  ['a host that stays off', null, null, null, 'unknown'],
  ['a boot that is not certain', next(100), null, null, 'unknown'],
  ['a restart without a boot', next(100), 'old', null, undefined],
])('a power cut drill reports the log data that the disk lost, given %s', async (...[, after, bootId, files, lost]) => {
  const reports = [first(100), null, after, after];
  const boots = ['old', bootId];
  const witness = new DurabilityWitness({ name: 'node-1', sample: first(10) } as MemberStatus, 'db1', {
    glance: async () => reports.shift() ?? Promise.reject(new Error('off')),
    bootId: async () => boots.shift() ?? null,
    drives: async () => [{ device: '/dev/sda', model: 'Fast', serial: null }],
    log: async () => files,
  });
  await witness.prepare();
  for (const isFinal of [false, false, true, true]) await witness.poll(isFinal);
  const drive = '/dev/sda (model Fast, serial number unknown)';
  expect(diskDurabilityTable({ disks: witness.found })?.rows.map((row) => row.toSpliced(2, 1))).toEqual(
    lost && [['node-1 on db1', 'up to record 100', lost, drive]],
  );
  expect(witness.found.some(({ holds }) => holds)).toBe(lost === 'nothing');
});

it('a power cut drill finds the physical drives behind a mount under a RAID array and under btrfs', () => {
  const device = (name: string, number: string, ...children: object[]) => ({
    name,
    'maj:min': number,
    model: null,
    serial: `${name}-1 `,
    children,
  });
  const array = device('md0', '9:0');
  const blockdevices = [
    device('a', '8:0', device('a1', '8:1', array)),
    device('b', '8:16', array),
    device('c', '8:32'),
  ];
  const under = (mount: string) =>
    parseDrives(`${mount}\n${JSON.stringify({ blockdevices })}`).map(({ serial }) => serial);
  expect(['9:0 /dev/root', '0:41 c', '0:42 overlay'].map(under)).toEqual([['a-1', 'b-1'], ['c-1'], []]);
});

it('a power cut drill does not blame the drive for a torn log tail or an empty mount point', () => {
  const log = { segments: [{ lastRecord: 7 }, { lastRecord: null }], damages: [{ kind: 'tornTail' }] };
  expect(parseLogAfterStop(JSON.stringify({ ...log, superblock: { contents: {} } }))).toEqual({
    foundUpTo: 7,
    damages: 0,
  });
  expect(parseLogAfterStop(JSON.stringify({ ...log, superblock: { contents: null } }))).toBeNull();
});
