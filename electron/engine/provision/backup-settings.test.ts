import { expect, it } from 'vitest';
import { readKeep } from '../../contract/scheduled-backups.ts';
import { withBackups } from './backup-settings.ts';

const store = { kind: 's3', url: 'https://s3.test/bucket', region: 'eu', accessKey: 'id' } as const;
const before = withBackups({ duties: {}, secrets: { 'alerts/ops': 'token' } }, { store, secretKey: 'hush' });

it('keeps the secret key apart, and only for its endpoint and access key', () => {
  expect(before).toEqual({ duties: { backups: { store } }, secrets: { 'alerts/ops': 'token', 'backups/s3': 'hush' } });
  expect(withBackups(before, { store: { ...store, url: `${store.url}/prefix` } }).secrets).toEqual(before.secrets);
  for (const other of [{ url: 'https://other.test/bucket' }, { accessKey: 'other' }])
    expect(() => withBackups(before, { store: { ...store, ...other } })).toThrow('secret key');
  expect(withBackups(before, { store: null })).toEqual({ duties: { backups: {} }, secrets: { 'alerts/ops': 'token' } });
});

it('keeps a session token only with its login and endpoint', () => {
  const temporary = withBackups(before, { sessionToken: 'brief' });
  expect(temporary).toEqual({ ...before, secrets: { ...before.secrets, 'backups/s3-token': 'brief' } });
  expect(withBackups(temporary, { store, secretKey: 'hush' })).toEqual(temporary);
  const elsewhere = { store: { ...store, url: 'https://other.test/bucket' }, secretKey: 'hush' };
  for (const change of [{ secretKey: 'other' }, elsewhere, { store: null }])
    expect(JSON.stringify(withBackups(temporary, change))).not.toContain('brief');
});

it('leaves what a change does not name', () => {
  const keep = { hours: 0, days: 3, weeks: 1 };
  expect(withBackups(before, { keep, store: undefined })).toEqual({ ...before, duties: { backups: { store, keep } } });
});

it('reads what to keep', () => {
  expect(readKeep('48h, 2W')).toEqual({ hours: 48, days: 0, weeks: 2 });
  expect(['', ',', '7', '3m', '1001d', '1d,1d'].map(readKeep)).toEqual([null, null, null, null, null, null]);
});
