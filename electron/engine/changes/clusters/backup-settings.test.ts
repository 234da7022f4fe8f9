import { expect, it } from 'vitest';
import { type BackupSettingsChange, parseRetention } from '../../../contract/model/scheduled-backups.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { cluster } from '../install/cluster/nodes-under-test.ts';
import type { ClusterStepContext } from '../install/cluster/rollout.ts';
import { backupSettingsChange, checkBackupSettingsChange, withBackupSettings } from './backup-settings.ts';

const store = { kind: 's3', url: 'https://s3.test/bucket', region: 'eu', accessKey: 'id' } as const;
const before = withBackupSettings({ duties: {}, secrets: { 'alerts/ops': 'token' } }, { store, secretKey: 'hush' });

it('the S3 secret key is stored separately, and kept only while the endpoint and access key are unchanged', () => {
  expect(before).toEqual({ duties: { backups: { store } }, secrets: { 'alerts/ops': 'token', 'backups/s3': 'hush' } });
  expect(withBackupSettings(before, { store: { ...store, url: `${store.url}/prefix` } }).secrets).toEqual(
    before.secrets,
  );
  for (const other of [{ url: 'https://other.test/bucket' }, { accessKey: 'other' }])
    expect(() => withBackupSettings(before, { store: { ...store, ...other } })).toThrow('secret key');
  expect(withBackupSettings(before, { store: null })).toEqual({
    duties: { backups: {} },
    secrets: { 'alerts/ops': 'token' },
  });
});

it('an S3 session token is kept only while its credentials and endpoint are unchanged', () => {
  const temporary = withBackupSettings(before, { sessionToken: 'brief' });
  expect(temporary).toEqual({ ...before, secrets: { ...before.secrets, 'backups/s3-token': 'brief' } });
  expect(withBackupSettings(temporary, { store, secretKey: 'hush' })).toEqual(temporary);
  const elsewhere = { store: { ...store, url: 'https://other.test/bucket' }, secretKey: 'hush' };
  for (const change of [{ secretKey: 'other' }, elsewhere, { store: null }])
    expect(JSON.stringify(withBackupSettings(temporary, change))).not.toContain('brief');
});

it('a backup settings change keeps the settings that it does not name', () => {
  const keep = { hours: 0, days: 3, weeks: 1 };
  expect(withBackupSettings(before, { keep, store: undefined })).toEqual({
    ...before,
    duties: { backups: { store, keep } },
  });
});

it('a backup retention such as "48h, 2W" is parsed, and a malformed one is rejected', () => {
  expect(parseRetention('48h, 2W')).toEqual({ hours: 48, days: 0, weeks: 2 });
  expect(['', ',', '7', '3m', '1001d', '1d,1d'].map(parseRetention)).toEqual([null, null, null, null, null, null]);
});

const folder = (path: string) => ({ store: { kind: 'folder', path } }) as const;
const hourly = { settings: { backupEveryMs: 3_600_000 } };

function outcomeOf(change: BackupSettingsChange, stored: Partial<StoredCluster> = {}) {
  const facts = { nodes: [], present: before, cluster: { ...cluster, ...hourly, ...stored } };
  return backupSettingsChange
    .plan({ ...change, clusterId: cluster.clusterId }, facts)
    .outcome({} as ClusterStepContext) as string;
}

it('the success message for changing the backup settings names the destination, and what is needed before backups start', () => {
  expect(outcomeOf(folder('/mnt/b'))).toMatch(
    /^Backups of \S+ are not encrypted, and are sent to \/mnt\/b\. Synod keeps .* backups\./,
  );
  expect(outcomeOf({})).not.toContain('No backups are taken');
  expect(outcomeOf({}, { settings: {} })).toContain('until you set a backup interval');
  const lastApplied = { heartbeatMs: 50, electionTimeoutMs: 300, settings: {} };
  expect(outcomeOf({}, { lastApplied })).toContain('until you apply');
});

it('the success message for changing the backup destination says that files already sent stay at the old one', () => {
  for (const change of [folder('/mnt/b'), { store: null }])
    expect(outcomeOf(change)).toContain(`Files already sent to ${store.url} stay there`);
  expect(outcomeOf({ store })).not.toContain('stay there');
});

it.for([{ sessionToken: 'brief' }, { store: { ...store, url: 'https://bucket.s3.test' }, secretKey: 'hush' }])(
  'the valid backup settings change %j is accepted',
  (change) => {
    expect(() => outcomeOf(change)).not.toThrow();
  },
);

it.for([
  ['home', '/var/lib/synod', false],
  ['home', '/var/lib/synod-backups', true],
  ['home', '/home/backups', true],
  ['system', '/home/backups', false],
] as const)('in the %s installation mode, the backup directory %s is accepted: %s', async ([place, path, takes]) => {
  const [{ status }] = await Promise.allSettled([checkBackupSettingsChange({ place }, folder(path))]);
  expect(status === 'fulfilled').toBe(takes);
});
