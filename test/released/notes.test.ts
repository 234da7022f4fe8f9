/**
 * The small notes on hosts, in the formats of ca067ff4. Most readers take a note that they cannot parse for a missing
 * one, so an upgrade would lose it in silence. Add notes here, and never change one.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { alertSchema } from '../../cluster-node/alerts/alert.ts';
import { backupNoteSchema } from '../../cluster-node/contract/backups.ts';
import { keptDrivesSchema } from '../../cluster-node/hardware/known-drives.ts';
import { TurnNote } from '../../cluster-node/maintenance/turn-note.ts';
import { readDiskExits } from '../../cluster-node/recorder/disk-exits.ts';
import { readBirth } from '../../cluster-node/storage/birth.ts';
import { parseKnownDisks, parseQuarantine } from '../../cluster-node/storage/notes.ts';
import { readDowntime } from '../../cluster-node/supervisor/downtime-note.ts';
import { ownerIn } from '../../electron/engine/provision/record/lock-file.ts';

const AT = 1_798_442_248_377;
const folder = mkdtempSync(join(tmpdir(), 'sy-notes-'));
afterAll(() => rmSync(folder, { recursive: true }));

const fromFile = (read: (path: string) => Promise<unknown>) => (text: string) => {
  const path = join(folder, 'note.json');
  writeFileSync(path, text);
  return read(path);
};

/** Each reader returns all that its note holds. */
const notes: Record<string, { note: object; read: (text: string) => unknown }> = {
  'born.json': {
    note: { nodeId: 'n-hwtmxjes', incarnation: '0613a22d98812115', bornAtUnixMs: AT },
    read: fromFile(readBirth),
  },
  'quarantine.json': {
    note: { trustedUpTo: 1024, reason: 'its state differs', atUnixMs: AT, count: 1, isOver: false },
    read: parseQuarantine,
  },
  'disk-exits.json': { note: [{ exitReason: 'diskFailed', atUnixMs: AT }], read: fromFile(readDiskExits) },
  'downtime.json': {
    note: {
      faultId: 'f-00000001',
      fault: { kind: 'kill' },
      node: { pid: 28068, startTime: '123450', bootId: 'cfa83eae' },
      fromMs: 0,
      untilMs: Number.MAX_SAFE_INTEGER,
    },
    read: fromFile(readDowntime),
  },
  'an entry of alerts.json': {
    note: {
      key: 'noQuorum',
      round: 1,
      sightings: 3,
      condition: 'noQuorum',
      title: 'shop has no quorum',
      pastTitle: 'shop had no quorum',
      text: 'It accepts no writes.',
      where: 'shop',
      nodeIds: ['n-hwtmxjes'],
      openedBy: 1,
      sinceUnixMs: AT,
      endedAtUnixMs: null,
      relapses: 0,
      missedSinceUnixMs: null,
      wasCutOff: false,
      audience: ['chat'],
      told: { chat: { round: 1, of: 'beginning', atUnixMs: AT } },
    },
    read: (text) => alertSchema.parse(JSON.parse(text)),
  },
  'drives.json': {
    note: {
      formatVersion: 1,
      drives: [
        {
          drive: {
            device: '/dev/sda',
            type: 'sat',
            protocol: 'ATA',
            model: 'Example',
            serial: 'S1',
            capacityBytes: 1e12,
            powerOnHours: 100,
            celsius: 30,
            isFlash: true,
            passed: true,
            attributes: [],
            unknown: null,
          },
          baseline: { atUnixMs: AT, values: { '5': 0 } },
          isSilent: false,
        },
      ],
    },
    read: (text) => keptDrivesSchema.parse(JSON.parse(text)),
  },
  'the note of a scheduled backup': {
    note: {
      name: 'shop.c-ywgtld73.20261228T071754.289Z.backup.age',
      clusterName: 'shop',
      clusterId: 'c-ywgtld73',
      nodeName: 'node-1',
      createdAtUnixMs: AT,
      isEncrypted: true,
      revision: 4,
      snapshotBytes: 1045,
      fileBytes: 1563,
      fileSha256: '00b0234eb1cc8373744588edc26c8e7efa5c8dfe80a3c71f235a7ab95478c611',
    },
    read: (text) => backupNoteSchema.parse(JSON.parse(text)),
  },
};

test.for(Object.entries(notes))('%s is read whole', async ([, { note, read }]) => {
  expect(await read(JSON.stringify(note))).toMatchObject(note);
});

test('peers.json passes its checksum', () => {
  const disks = {
    2: { incarnation: 'ce80f344d82599c2', syncedUpTo: 28 },
    3: { incarnation: '7835cd65e5d17542', syncedUpTo: 28 },
  };
  expect(parseKnownDisks(JSON.stringify({ disks, crc: 3_019_544_973 }))).toMatchObject(disks);
});

test('maintenance.json still holds its turn', () => {
  const turn = { turnId: 'granted', nodeId: 'n-hwtmxjes', remainingMs: 60_000 };
  const note = new TurnNote({
    kept: JSON.stringify({ atUnixMs: AT, turn, ended: ['over'] }),
    write: async () => {},
    isMember: () => true,
    monotonicMs: () => 0,
    unixMs: () => AT,
  });
  expect(note.turn).toMatchObject(turn);
  expect(note.hasEnded('over')).toBe(true);
});

test('the lock of an operation names its owner', () => {
  const owner = {
    who: 'ops@desk',
    consoleId: 'k-00000001',
    operationId: 'o-00000001',
    title: 'Apply',
    sinceUnixMs: AT,
  };
  const lock = {
    formatVersion: 1,
    bootId: 'cfa83eae',
    expiresUptimeSeconds: 190,
    ttlSeconds: 90,
    holder: 'h',
    token: 't',
  };
  expect(ownerIn(JSON.stringify({ ...lock, owner }))).toMatchObject(owner);
});
