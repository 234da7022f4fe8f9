import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { StoredCluster } from '../store/records.ts';
import { alertSteps } from './alert-steps.ts';
import { backupSteps } from './backup-steps.ts';
import { namedFiles } from './named-files.ts';
import type { FileParts } from './parts.ts';
import { readClusterFile } from './read-file.ts';

const dir = mkdtempSync(join(tmpdir(), 'synod-duty-steps-'));
afterAll(() => rmSync(dir, { recursive: true }));
writeFileSync(join(dir, 'secrets.json'), JSON.stringify({ 'alerts/mail': 'hush', 'backups/s3': 'hush' }));
writeFileSync(join(dir, 'secret'), 'hush\r\n');

const server = { host: 'mail.test', port: 587, tls: 'starttls', user: 'ops' };
const duties = {
  alerts: { receivers: [{ name: 'mail', kind: 'mail', to: ['a@b'], from: 'a@b', ...server }] },
  backups: {
    recipients: [`age1${'q'.repeat(58)}`],
    store: { kind: 's3', url: 'https://s3.test/bucket', accessKey: 'id', region: 'us-east-1' },
  },
};
const cluster = { duties } as StoredCluster;
const parts = { store: { cluster: () => cluster }, keysOf: () => ({ dir }), world: {} } as unknown as FileParts;

async function plan(sections: string) {
  const read = readClusterFile(`name: orders\nhosts: db1\n${sections}`, 'f.yaml');
  const given = { read, cluster, files: namedFiles(parts, read, dir) };
  const steps = [...(await alertSteps(parts, given)), ...(await backupSteps(parts, given))];
  return { titles: steps.map(({ title }) => title), secretFiles: given.files.secretFiles };
}
const mail = (entries: string) => `alerts: {receivers: [{mail: a@b, ${entries}}]}\n`;
const s3 = (entries: string) => `backups: {encrypt-to: [], s3-access-key: id, ${entries}}\n`;

it.each(['alerts:\n#  after: 1m\nbackups:', 'alerts: ~\nbackups: null', mail('smtp: smtp://mail.test, user: ops')])(
  'changes nothing for %j',
  async (sections) => expect((await plan(sections)).titles).toEqual([]),
);

it.each([
  ['alerts: {}', 'write "receivers: []"'],
  ['alerts:\n  after: 1m', 'write "receivers: []"'],
  ['alerts:\n  receivers:', '"receivers" has no value'],
  ['alerts:\n  receivers:\n  -', '"receivers" has no value'],
  ['backups: {}', 'write "encrypt-to: []"'],
  ['backups: {to: off, encrypt-to: }', '"encrypt-to" has no value'],
  ['backups: {encrypt-to: []}', 'write "to: off"'],
])('takes no protection away for %j', (sections, says) => expect(plan(sections)).rejects.toThrow(says));

it('takes it away when the file says so', async () => {
  const { titles } = await plan('alerts: {receivers: []}\nbackups: {encrypt-to: [], to: off}');
  expect(titles).toEqual(['Alerts: remove mail', expect.stringContaining('not encrypted, on the hosts only')]);
});

it.each([
  mail('smtp: smtp://other.test, user: ops'),
  mail('smtp: smtp://mail.test:25, user: ops'),
  mail('smtp: smtp://mail.test, user: other'),
  s3('to: https://other.test/bucket'),
  s3('to: http://s3.test/bucket'),
])('keeps a stored secret from %j', (sections) => expect(plan(sections)).rejects.toThrow('secret-file"'));

it('names each secret file with its server, also if nothing changes', async () => {
  const { secretFiles } = await plan(
    mail('smtp: smtp://mail.test, user: ops, secret-file: secret') +
      s3('to: https://other.test/bucket, s3-secret-file: secret'),
  );
  expect(secretFiles).toEqual(
    ['smtp://mail.test:587 as ops', 'https://other.test/bucket'].map((goesTo) => ({
      path: join(dir, 'secret'),
      goesTo,
    })),
  );
});

it.each(['secret-file', 'ca'])('refuses a large file as %s', async (entry) => {
  writeFileSync(join(dir, 'large'), '');
  truncateSync(join(dir, 'large'), 200_001);
  await expect(plan(mail(`smtp: smtp://mail.test, user: ops, ${entry}: large`))).rejects.toThrow('too large');
});
