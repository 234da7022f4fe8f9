import { expect, it } from 'vitest';
import { summarizeBackupSettings } from '../../../../cluster-node/shared/contract/services/backups.ts';
import {
  describeActiveBackupSchedule,
  describeDataAtRisk,
  describeOffHostBackups,
} from '../../../contract/model/scheduled-backups.ts';
import { backupCautions, backupsViewOf } from './backups-view.ts';
import type { ClusterStatus } from './cluster-status.ts';

const knowing = (lastAtUnixMs: number | null) => ({ sample: { backups: { lastAtUnixMs, trouble: null } } });
const lastOf = (...members: object[]) =>
  backupsViewOf({ cluster: {}, members } as unknown as ClusterStatus).lastAtUnixMs;

it('the backup status says that there is no backup only if all nodes have reported their state', () => {
  expect(lastOf(knowing(null), knowing(null))).toBeNull();
  expect(lastOf(knowing(null), { sample: null })).toBeUndefined();
  expect(lastOf(knowing(5), { sample: null })).toBe(5);
});

const HOUR_MS = 3_600_000;
const toFolder = { store: { kind: 'folder', path: '/mnt/b' } } as const;
const hourly = { settings: { backupEveryMs: HOUR_MS }, duties: { revision: 1, backups: toFolder } };
const asWanted = { everyMs: HOUR_MS, handling: summarizeBackupSettings(toFolder) };

/** One member for each report. undefined: it takes no backups. */
function statusOf(cluster: object, ...reports: (object | undefined)[]) {
  const members = reports.map((report, at) => ({
    name: `node-${at + 1}`,
    hostId: `db${at + 1}`,
    memberSlot: at + 1,
    sample: { dutiesRevision: 1, backups: report && { lastAtUnixMs: 5, trouble: null, ...report } },
  }));
  return { cluster, members, hosts: new Map() } as unknown as ClusterStatus;
}

it("the backup status shows each node's active schedule, and separately the settings not yet applied", () => {
  expect(backupsViewOf(statusOf(hourly, asWanted, asWanted)).notApplied).toBeUndefined();
  const behind = statusOf(hourly, { everyMs: 6 * HOUR_MS, handling: summarizeBackupSettings() }, undefined);
  expect(describeActiveBackupSchedule(backupsViewOf(behind))).toBe(
    'every 6 h, keeping 24 hourly, 7 daily and 4 weekly, not encrypted, on the hosts only (node-1); off (node-2)',
  );
  expect(backupsViewOf(behind).notApplied).toEqual(asWanted);
  expect(describeOffHostBackups(backupsViewOf(behind))).toContain('no node sends new backups there');
});

it('the backup status shows the last applied backup settings if no node reports its state', () => {
  const changed = { ...hourly, settings: {}, lastApplied: hourly };
  expect(backupsViewOf(statusOf(changed))).toMatchObject({ inEffect: [asWanted], notApplied: { everyMs: null } });
});

it("the status warns of a backup directory on a host's own disk until a newer backup is stored elsewhere", () => {
  const causes = (...reports: object[]) =>
    backupCautions(statusOf({ ...hourly, place: 'system' }, ...reports)).map(({ cause }) => cause);
  const stayed = { ...asWanted, ownDiskOf: 2 };
  expect(causes(stayed, asWanted)).toEqual([expect.stringContaining("a host's own disk")]);
  expect(causes(stayed, { ...asWanted, lastAtUnixMs: 6 })).toEqual([]);
});

it('the cluster status names every host whose backup directory is on its own disk, first as a caution and later as a problem', () => {
  const found = (isLasting: boolean) => ({
    ...asWanted,
    verification: { ownDiskOf: 3, problem: { kind: 'ownDisk', isLasting } },
  });
  const early = statusOf(hourly, found(false), asWanted, found(false));
  expect(backupsViewOf(early)).toMatchObject({ loss: { hosts: ['db1', 'db3'] }, trouble: null });
  expect(backupCautions(early)).toHaveLength(1);
  const late = statusOf(hourly, found(true), asWanted, found(false));
  expect(backupsViewOf(late).trouble).not.toBeNull();
  expect(backupCautions(late)).toEqual([]);
});

it('the backup status says what the loss of all hosts would cost, or why that is unknown', () => {
  const costOf = (status: ClusterStatus, leads = true) => {
    const members = status.members.map((one) => ({ ...one, sample: { ...one.sample, revision: 1300 } }));
    const { loss } = backupsViewOf({ ...status, members, leader: leads ? { memberSlot: 1 } : null } as ClusterStatus);
    return loss && describeDataAtRisk(loss, HOUR_MS);
  };
  const sent = { ...asWanted, sent: { atUnixMs: 0, revision: 100 } };
  const logged = (version: number, revision: number | null) => ({
    ...sent,
    log: { version, restorable: revision && { revision, untilUnixMs: HOUR_MS - 20_000 }, trouble: null },
  });
  expect(costOf(statusOf({}, undefined))).toContain('no backups are stored off-host');
  expect(costOf(statusOf(hourly, { ...sent, ownDiskOf: 1 }))).toContain('own disk');
  expect(costOf(statusOf(hourly, { ...asWanted, lastAtUnixMs: null }))).toContain('has no backup');
  expect(costOf(statusOf(hourly, logged(1, 1300), logged(2, null)))).toContain('has no backup');
  for (const reports of [[], [asWanted], [sent], [logged(1, 1300)], [{ ...sent, handling: summarizeBackupSettings() }]])
    expect(costOf(statusOf(hourly, ...reports))).toContain('unknown');

  const chain = {
    backup: 'c.c-aaaaaaaa.19700101T000010.000Z.backup',
    end: { revision: 1300, untilUnixMs: HOUR_MS - 20_000 },
  };
  const reading = { chain, by: 'node-2', isSecondHost: true, atUnixMs: HOUR_MS - 12_000, version: 5 };
  const checked = (found = {}) => ({
    ...logged(1, 1300),
    verification: { reading, doubtedVersion: 0, problem: null, ...found },
  });
  const byWriter = checked({ reading: { ...reading, isSecondHost: false } });
  expect(costOf(statusOf(hourly, checked(), checked()))).toBe('no key changes (verified by node-2 12 s ago)');
  expect(costOf(statusOf(hourly, checked(), checked()), false)).toMatch(/^writes from the last 20 s /);
  expect(costOf(statusOf(hourly, byWriter))).toMatch(/^an unverified amount .*with one node/);
  const behind = { ...reading, isSecondHost: false, chain: { ...chain, end: { ...chain.end, revision: 100 } } };
  expect(costOf(statusOf(hourly, checked({ reading: behind })))).toContain(
    '(at least 1,200 revisions, written in the last 20 s)',
  );
  expect(costOf(statusOf(hourly, byWriter, byWriter))).toContain('not been verified yet');
  expect(costOf(statusOf(hourly, checked(), checked({ doubtedVersion: 6, problem: { kind: 'broken' } })))).toContain(
    'has failed',
  );
  expect(costOf(statusOf(hourly, checked(), checked({ ownDiskOf: 1 })))).toContain('own disk');
  const damagedAt = (backupDamageFoundAtUnixMs: number) => ({
    ...statusOf(hourly, checked(), checked()),
    backupDamageFoundAtUnixMs,
  });
  expect(costOf(damagedAt(11_000))).toContain('rehearsal found damaged');
  expect(costOf(damagedAt(9000))).toContain('verified by node-2');
  const newKeys = { ...hourly, duties: { ...hourly.duties, revision: 2 } };
  expect(costOf(statusOf(newKeys, checked(), checked()))).toContain('not been verified yet');
});
