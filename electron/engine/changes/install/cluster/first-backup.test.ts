import { expect, it } from 'vitest';
import { hourlyBackups } from '../../../../../cluster-node/shared/contract/calls/sample-under-test.ts';
import type { BackupReport } from '../../../../../cluster-node/shared/contract/services/backups.ts';
import { clusterStatusOf } from '../../../monitoring/status/cluster-status.ts';
import { observedExample } from '../../../monitoring/status/observed-under-test.ts';
import { firstBackupStateOf } from './first-backup.ts';

const found = { lastAtUnixMs: 100, trouble: null, lookedAtUnixMs: 0, isSettled: true };
const archiving = { ...hourlyBackups, ...found, log: { version: 0, trouble: null } };
const trouble = { condition: 'backupFailed', text: 'It failed.', nextStep: 'Fix it.' } as const;

/** The second node reports `report`, and the third follows outdated settings, whose destination has a backup. */
function stateOf(report: Partial<BackupReport>, { hasTrouble = false, quorumConnected = true } = {}) {
  const at = (dutiesRevision: number, more: Partial<BackupReport>) => ({
    sample: { dutiesRevision, quorumConnected, backups: { ...archiving, ...more } },
  });
  const change = { 1: { never: true }, 2: at(2, report), 3: at(1, { sent: { atUnixMs: 300, revision: 9 } }) };
  const observed = observedExample({ voters: 3, change });
  const status = clusterStatusOf({ ...observed, cluster: { ...observed.cluster, duties: { revision: 2 } } });
  return firstBackupStateOf(status, { lastAtUnixMs: 100, hasTrouble });
}

it("the wait for a cluster's first backup ends only once a new backup of its current data is at the current backup destination", () => {
  expect(stateOf({})).toBeNull();
  expect(stateOf({ sent: { atUnixMs: 100, revision: 5 } })).toBeNull();
  expect(stateOf({ sent: { atUnixMs: 200 } })).toBeNull();
  expect(stateOf({ sent: { atUnixMs: 200, revision: 5 } })).toBe('sent');
});

it("an operation does not wait for a cluster's first backup without log archiving, without a quorum, or after a new backup failure", () => {
  expect(stateOf({ log: undefined })).toBe('unneeded');
  expect(stateOf({}, { quorumConnected: false })).toBe('stuck');
  expect(stateOf({ trouble })).toBe('stuck');
  expect(stateOf({ trouble }, { hasTrouble: true })).toBeNull();
});
