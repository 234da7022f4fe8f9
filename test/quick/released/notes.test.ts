/**
 * The small notes on hosts, in the formats of 0.2.0 unless a later release is named. Most readers take a note that they
 * cannot parse for a missing one, so an upgrade would lose it in silence. Add notes here, and never change one.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { alertSchema } from '../../../cluster-node/services/alerts/alert.ts';
import { openFormerQuorumDetector } from '../../../cluster-node/server/members/former-quorum.ts';
import { backupMetadataSchema } from '../../../cluster-node/shared/contract/services/backups.ts';
import { readSavedDevices } from '../../../cluster-node/monitoring/hardware/devices/read-devices.ts';
import { savedDrivesSchema } from '../../../cluster-node/monitoring/hardware/known-drives.ts';
import { MaintenanceLockFile } from '../../../cluster-node/programs/maintenance/lock-file.ts';
import { readDiskErrorExits } from '../../../cluster-node/monitoring/recorder/disk-exits.ts';
import { readExitFile } from '../../../cluster-node/monitoring/recorder/exit-log.ts';
import { CrashHistory } from '../../../cluster-node/monitoring/recorder/crash-history.ts';
import { KeyValueMachine } from '../../../cluster-node/kv/machine.ts';
import { ClientLimits } from '../../../cluster-node/server/api/limits/client-limits.ts';
import { openRevisionAgeStore } from '../../../cluster-node/server/clients/revision-ages.ts';
import {
  type FairSharingExchangeDeps,
  FairSharingExchange,
} from '../../../cluster-node/server/clients/sharing-exchange.ts';
import { KnownPeerDisks } from '../../../cluster-node/server/members/known-disks.ts';
import { LogChecksums } from '../../../cluster-node/server/state/checksums.ts';
import { LeaseGrantorFile } from '../../../cluster-node/server/state/grantor-file.ts';
import { LogComparisonFiles } from '../../../cluster-node/server/state/log-notes.ts';
import { parseAuthor } from '../../../cluster-node/shared/contract/clients/stamp.ts';
import { nodeLayout } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import { readFirstStartRecord } from '../../../cluster-node/storage/first-start.ts';
import { parsePeerDisks, parseQuarantine } from '../../../cluster-node/storage/notes.ts';
import { checkDataNotSuperseded, SupersededError } from '../../../cluster-node/storage/superseded.ts';
import { parseDuties } from '../../../cluster-node/shared/migrations/duties-file.ts';
import { readDowntimeFault } from '../../../cluster-node/programs/supervisor/downtime-note.ts';
import { parseOperationLockOwner } from '../../../electron/engine/changes/sharing/record/lock-file.ts';

const AT = 1_798_442_248_377;
const folder = mkdtempSync(join(tmpdir(), 'sy-notes-'));
afterAll(() => rmSync(folder, { recursive: true }));

const write = (name: string, content: string | Buffer) => writeFileSync(join(folder, name), content);

const fromFile = (read: (path: string) => Promise<unknown>) => (text: string) => {
  const path = join(folder, 'note.json');
  writeFileSync(path, text);
  return read(path);
};

/** Each reader returns all that its note holds. */
const notes: Record<string, { note: object; read: (text: string) => unknown }> = {
  'born.json': {
    note: { nodeId: 'n-hwtmxjes', incarnation: '0613a22d98812115', bornAtUnixMs: AT },
    read: fromFile(readFirstStartRecord),
  },
  'quarantine.json': {
    note: { trustedUpTo: 1024, reason: 'its state differs', atUnixMs: AT, count: 1, isOver: false },
    read: parseQuarantine,
  },
  'disk-exits.json': { note: [{ exitReason: 'diskFailed', atUnixMs: AT }], read: fromFile(readDiskErrorExits) },
  'downtime.json': {
    note: {
      faultId: 'f-00000001',
      fault: { kind: 'kill' },
      node: { pid: 28068, startTime: '123450', bootId: 'cfa83eae' },
      fromMs: 0,
      untilMs: Number.MAX_SAFE_INTEGER,
    },
    read: fromFile(readDowntimeFault),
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
    read: (text) => savedDrivesSchema.parse(JSON.parse(text)),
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
    read: (text) => backupMetadataSchema.parse(JSON.parse(text)),
  },
};

test.for(Object.entries(notes))('%s in the format of 0.2.0 is read completely', async ([, { note, read }]) => {
  expect(await read(JSON.stringify(note))).toMatchObject(note);
});

test("a node's peers.json written by release 0.2.0 still passes its checksum", () => {
  const disks = {
    2: { incarnation: 'ce80f344d82599c2', syncedUpTo: 28 },
    3: { incarnation: '7835cd65e5d17542', syncedUpTo: 28 },
  };
  expect(parsePeerDisks(JSON.stringify({ disks, crc: 3_019_544_973 }))).toMatchObject(disks);
});

test.for([
  ['0.2.0', {}],
  ['0.3.0', { isStop: true }],
] as const)('maintenance.json of %s still holds the maintenance lock', ([, added]) => {
  const turn = { turnId: 'granted', nodeId: 'n-hwtmxjes', remainingMs: 60_000, ...added };
  const note = new MaintenanceLockFile({
    kept: JSON.stringify({ atUnixMs: AT, turn, ended: ['over'] }),
    write: async () => {},
    isMember: () => true,
    monotonicMs: () => 0,
    unixMs: () => AT,
  });
  expect(note.turn).toMatchObject(turn);
  expect(note.hasEnded('over')).toBe(true);
});

test("an operation's lock file of 0.2.0 still yields its owner", () => {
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
  expect(parseOperationLockOwner(JSON.stringify({ ...lock, owner }))).toMatchObject(owner);
});

describe('among the node state files written by release 0.3.0,', () => {
  const logNotes = new LogComparisonFiles(folder, { warn: () => undefined });

  test('an entry of alerts.json is read with the problem that it is about and its cause', () => {
    const added = { finding: 'noQuorum', cause: 'diskFull', recurredAtUnixMs: AT };
    expect(alertSchema.parse({ ...notes['an entry of alerts.json']?.note, ...added })).toMatchObject(added);
  });

  test("differs-at and differs-from are read as the slots at which the nodes' logs diverged", async () => {
    write('differs-at', '17\n');
    write('differs-from', '2 17\n3 19\n');
    expect(await logNotes.readOddAt()).toBe(17);
    expect(Object.fromEntries(await logNotes.readDiffering())).toEqual({ 2: 17, 3: 19 });
  });

  test("the checksums file provides the log's checksums for slots before the snapshot", async () => {
    write('checksums', Buffer.from('0000401bc5e8e2410000000000001c400000000000488f400000000000489f40', 'hex'));
    const checksums = new LogChecksums();
    checksums.begin(8, 2002, await logNotes.readChecksums());
    expect(checksums.at(7)).toBe(1001);
  });

  test('known-disks.latest still lets a node detect a peer that runs on an older copy of its disk', async () => {
    write('peers.json', '{"disks":{"2":{"incarnation":"ce80f344d82599c2","syncedUpTo":28}},"crc":3405209901}\n');
    write(
      'known-disks.latest',
      '{"disks":{"2":{"incarnation":"ce80f344d82599c2","syncedUpTo":40}},"crc":3784273737}\n',
    );
    const disks = await KnownPeerDisks.open(folder, (error) => expect.unreachable(String(error)));
    expect(disks.follow(2, 39)).not.toBeNull();
    expect(disks.follow(2, 40)).toBeNull();
  });

  test('the marker that a disaster recovery has replaced the node still keeps it from starting', async () => {
    write('superseded', `c-ywgtld73/2/${AT}\n`);
    await expect(checkDataNotSuperseded(folder, 'c-ywgtld73')).rejects.toThrow(SupersededError);
  });
});

test("a host's devices.json written by release 0.4.0 is read without losing a field", async () => {
  const devices = {
    dataDir: '/var/lib/synod/n-hwtmxjes/data',
    layers: [
      { depth: 0, kind: 'fileSystem', name: 'ext4', state: 'online' },
      { depth: 1, kind: 'md', name: 'md0', state: 'rebuilding', detail: 'raid1', progressRatio: 0.25 },
      { depth: 2, kind: 'drive', name: 'sda', state: 'missing', serial: 'S1' },
      { depth: 2, kind: 'drive', name: 'sdb', state: 'unknown', why: 'it cannot be read' },
    ],
    cards: [
      {
        name: 'eth0',
        link: 'up',
        bond: 'bond0',
        speed: 100,
        bestSpeed: 1000,
        errors: 7,
        burst: { errors: 5, lastAtUnixMs: AT },
      },
    ],
  };
  expect(await fromFile(readSavedDevices)(JSON.stringify({ formatVersion: 1, devices }))).toMatchObject(devices);
});

test("a node still reads 0.8.0's marker that the majority given up as lost has returned", ({ onTestFinished }) => {
  const stateDir = mkdtempSync(join(tmpdir(), 'synod-former-'));
  onTestFinished(() => rmSync(stateDir, { recursive: true }));
  writeFileSync(join(stateDir, 'former-quorum.json'), '"c-00000001/2/1798442248377"');
  const generation = { number: 2, startedAtUnixMs: 1_798_442_248_377, nextMemberSlot: 4, formerQuorum: 2 };
  const loaded = { config: { clusterId: 'c-00000001', generation }, firstStartPath: join(stateDir, 'born-2.json') };
  expect(openFormerQuorumDetector({ loaded, logger: console }).hasReturned).toBe(true);
});

describe('among the node state files written by release 0.5.0,', () => {
  const logger = { warn: () => expect.unreachable('a warning') };

  test('client-limits.json still rate-limits the clients that it lists', () => {
    const stored =
      '{"atUnixMs":1798442248377,"orders":[{"client":"billing","rate":100,"ttlMs":3600000,"version":1798442243377,"ageMs":5000},{"client":"apps at 10.0.0.7","rate":0,"ttlMs":60000,"version":1798442248377,"ageMs":0}]}';
    const limits = new ClientLimits(
      () => 0,
      () => {},
    );
    void new FairSharingExchange({ sharing: { limits }, stored, unixMs: () => AT + 1000 } as FairSharingExchangeDeps);
    expect(nodeLayout.clientLimits).toBe('client-limits.json');
    expect(limits.active()).toMatchObject([
      { client: 'billing', rate: 100, remainingMs: 3_594_000 },
      { client: 'apps at 10.0.0.7', rate: 0, remainingMs: 59_000 },
    ]);
    expect(limits.blocks({ address: '10.0.0.7', certificate: 'apps', user: null })).toBe(true);
  });

  test('compaction.json still provides the ages of revisions for automatic compaction', () => {
    write(
      'compaction.json',
      '{"formatVersion":1,"generationId":"c-ywgtld73","savedAtUnixMs":1798442248377,"ages":[{"revision":4,"ageMs":60000},{"revision":9,"ageMs":0}]}',
    );
    const path = join(folder, nodeLayout.compaction);
    const ages = openRevisionAgeStore({ path, generationId: 'c-ywgtld73', nowUnixMs: () => AT + 1000, logger });
    expect(ages.load(Infinity)).toEqual([
      { revision: 4, ageMs: 61_000 },
      { revision: 9, ageMs: 1000 },
    ]);
  });

  test('the crashes in crashes.json still count towards a crash loop', async () => {
    mkdirSync(join(folder, 'recorder'));
    write(
      'recorder/crashes.json',
      '[{"atUnixMs":1798442228377,"text":"It was killed."},{"atUnixMs":1798442238377,"text":"It was killed."},{"atUnixMs":1798442248377,"text":"It was killed."}]',
    );
    const crashes = new CrashHistory({ dataDir: folder, firstStartPath: join(folder, 'born.json') }, () => AT);
    await crashes.noteStart(undefined, { wasInjected: false });
    expect(crashes.repeated()).toEqual({ count: 3, withinMs: 20_000, last: 'It was killed.' });
  });

  test('lease-grantors still tells which client granted a lease that is in the snapshot', async () => {
    const snapshot = [
      'AUAAAAABAAAAAQAAAAAAAAABAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAADYAAAAAAAAAAhIAAAABAAcAAAAAAAAAAQAAAAAAAAADCAAAAAEAAAAAAAAACBgAAAAHAAAAAAAAADwAAAAAAAAAAQAAAAAAAAA=',
      'BxQAAAAAAAAAAAAAAAAAAAAAAAAAcwxcww==',
    ];
    write(
      'lease-grantors',
      '1260415470 {"existedAt":1,"grantors":[{"author":"[\\"10.0.0.7\\",\\"apps\\",\\"shop\\"]","leases":[["7",1]]}]}\n',
    );
    const machine = await KeyValueMachine.restore(snapshot.map((chunk) => Buffer.from(chunk, 'base64')));
    await new LeaseGrantorFile(folder, 'c-ywgtld73', logger).load(machine);
    const author = parseAuthor(machine.leases.get(7n)?.grantor.author ?? '');
    expect(author).toEqual({ kind: 'client', address: '10.0.0.7', certificate: 'apps', user: 'shop' });
  });
});

describe('among the node state files written by release 0.6.0,', () => {
  test('the file of process exits still distinguishes crashes from a requested kill', async () => {
    write('exits', 'killing\n1798442228 KILL\n1798442238 KILL\n1798442248 5\n');
    expect(await readExitFile(join(folder, nodeLayout.exits))).toEqual([
      { atUnixMs: 1_798_442_228_000, status: 'requested' },
      { atUnixMs: 1_798_442_238_000, status: 'KILL' },
      { atUnixMs: 1_798_442_248_000, status: '5' },
    ]);
  });

  test('an entry of alerts.json is read with its repair advice', () => {
    const added = { advice: { cause: 'The disk is full.', text: 'Free space.', runbook: 'disk-full' } };
    expect(alertSchema.parse({ ...notes['an entry of alerts.json']?.note, ...added })).toMatchObject(added);
  });

  test("a backup's metadata is read with its checksum and the point where a restore forked its history", () => {
    const point = { slot: 9, revision: 4, untilUnixMs: AT - 2000, checksum: 1001, historyId: 'c-ywgtld73' };
    const added = {
      slot: 12,
      checksum: 2002,
      generationId: `c-ywgtld73/1/${AT}`,
      fork: { generationId: 'c-ywgtld73', shared: point, discarded: { ...point, slot: 20, revision: 15 } },
    };
    expect(backupMetadataSchema.parse({ ...notes['the note of a scheduled backup']?.note, ...added })).toMatchObject(
      added,
    );
  });
});

describe('among the node state files written by release 0.8.0,', () => {
  test("the authentication marker and the crontab's boot script keep their file names", () => {
    expect(nodeLayout).toMatchObject({ authMarker: 'auth-enabled', bootScript: 'start-at-boot.sh' });
  });

  test('duties.json still provides the cluster that a standby replicates from, and the TLS key for it', () => {
    const source = { name: 'east', clusterId: 'c-ilkym0yc', etcdClusterId: '5801760391051603795' };
    const standby = { ...source, endpoints: ['https://192.0.2.1:2379'], ca: 'a CA', cert: 'a certificate' };
    const stored = { duties: { revision: 1, standby }, secrets: { 'standby/key': 'a key' } };
    expect(parseDuties(JSON.stringify({ formatVersion: 1, ...stored }))).toMatchObject(stored);
  });

  test("a backup's metadata is read with its number of revoked certificates", () => {
    const note = { ...notes['the note of a scheduled backup']?.note, revocations: 1 };
    expect(backupMetadataSchema.parse(note)).toMatchObject(note);
  });
});
